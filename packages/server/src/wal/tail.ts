/**
 * Judges the bytes after the last good record of the last segment.
 *
 * Space is zero before it is written, a group starts on a sector of its own, and a group is written
 * only after the one before is durable. So a crash can only leave some sectors of the *last* group
 * zero; it can neither touch earlier groups nor change bits. Everything else is damage: then records
 * that were acknowledged may be gone, and cutting them off would lose them silently.
 */
import { crc32c } from "../lib/crc32c.ts";
import { countZeroSectors, nextSector, SEALED_BYTES } from "./header-seal.ts";
import { isZero } from "./record.ts";
import { SECTOR_BYTES } from "./segment-header.ts";
import { TailRecords } from "./tail-records.ts";

export type Tail =
  /** Nothing but zeros. */
  | { readonly kind: "clean" }
  /** The trace of a write that a crash interrupted, and that was never reported as durable. */
  | { readonly kind: "torn" }
  | { readonly kind: "damaged"; readonly reason: string };

/** Where reading ended, and the last good record before it. */
export interface Stop {
  /** A multiple of 8 that holds no good record. */
  readonly at: number;
  readonly reason: string;
  /** End of the last good record, without the padding of its group; `chain` is its checksum. */
  readonly goodEnd: number;
  readonly chain: number;
}

/** Judges `bytes` after `stop`. `crc` computes the checksums, over at most a few times the bytes there are. */
export function classifyTail(bytes: Uint8Array, stop: Stop, crc: typeof crc32c = crc32c): Tail {
  const { at, reason } = stop;
  if (isZero(bytes, at, bytes.length)) return { kind: "clean" };
  // Every record has a payload, so a header with only zeros after it was never a complete record.
  if (
    nextSector(at + SEALED_BYTES) <= bytes.length &&
    isZero(bytes, at + SEALED_BYTES, bytes.length)
  )
    return { kind: "torn" };
  const records = new TailRecords(bytes, at, crc);
  const later = records.findLaterGroup();
  if (later !== undefined) {
    return { kind: "damaged", reason: `${reason}, but the log goes on at ${later}` };
  }
  return lacksBeginning(bytes, stop, records) || lacksSector(bytes, at, records)
    ? { kind: "torn" }
    : { kind: "damaged", reason };
}

/**
 * True if the sector in which the next record began is lost, and the last good record only survived because it
 * ended there with zeros. It looks as if the group had ended in that sector, but then another group would
 * follow.
 */
function lacksBeginning(bytes: Uint8Array, stop: Stop, records: TailRecords): boolean {
  const sector = stop.at - SECTOR_BYTES;
  return (
    stop.at % SECTOR_BYTES === 0 &&
    stop.goodEnd > sector &&
    stop.goodEnd < stop.at &&
    isZero(bytes, sector, stop.at) &&
    !records.isGroupStart(stop.at, stop.chain)
  );
}

/** True if a sector under the bad record at `at` is zero but was not written as zeros. */
function lacksSector(bytes: Uint8Array, at: number, records: TailRecords): boolean {
  const isLost = (start: number): boolean =>
    isZero(bytes, start, Math.min(start + SECTOR_BYTES, bytes.length));
  // No record begins with a sector of zeros, and no header continues with one.
  if (at % SECTOR_BYTES === 0 && isLost(at)) return true;
  const next = nextSector(at);
  if (at + SEALED_BYTES > next && isLost(next)) return true;
  // So the whole header was written, though it may be damaged.
  const end = records.endOf(at);
  if (end === undefined) return false;
  const seal = records.sealOf(at);
  const zeroSectors = countZeroSectors(bytes, at, end);
  return seal.kind === "none"
    ? zeroSectors > 0 && !records.oneBitMends(at, end)
    : seal.kind === "intact" && zeroSectors > seal.zeroSectors;
}
