/**
 * Classifies the bytes after the last good record of the last segment.
 *
 * Unwritten space is zero, each group starts in a new sector, and a group is written only after the previous
 * one is durable. A crash can therefore only leave some sectors of the *last* group zero; it cannot affect
 * earlier groups or flip bits. Anything else is corruption: acknowledged records may be affected, and
 * truncating the log would lose them silently.
 */
import { crc32c } from "../lib/crc32c.ts";
import { countZeroSectors, nextSector, SEALED_BYTES } from "./header-seal.ts";
import { isZero } from "../lib/bytes.ts";
import { SECTOR_BYTES } from "./segment-header.ts";
import { TailRecords } from "./tail-records.ts";

export type Tail =
  /** Only zeros. */
  | { readonly kind: "clean" }
  /** A partial write that was interrupted by a crash and never reported as durable. */
  | { readonly kind: "torn" }
  | { readonly kind: "corrupt"; readonly reason: string };

/** The offset at which reading stopped, and the last good record before it. */
export interface ReadStop {
  /** The first offset that holds no good record; a multiple of 8. */
  readonly offset: number;
  readonly reason: string;
  /** End of the last good record, without the padding of its group; `chain` is its checksum. */
  readonly goodEnd: number;
  readonly chain: number;
}

/**
 * Classifies the bytes after `stop`. The total number of bytes passed to `crc` is at most a small multiple of the input
 * size.
 */
export function classifyTail(bytes: Uint8Array, stop: ReadStop, crc: typeof crc32c = crc32c): Tail {
  const { offset, reason } = stop;
  if (isZero(bytes, offset, bytes.length)) return { kind: "clean" };
  // Every record has a payload, so a header with only zeros after it was never a complete record.
  if (
    nextSector(offset + SEALED_BYTES) <= bytes.length &&
    isZero(bytes, offset + SEALED_BYTES, bytes.length)
  ) {
    return { kind: "torn" };
  }
  const records = new TailRecords(bytes, offset, crc);
  const laterGroupOffset = records.findLaterGroup();
  if (laterGroupOffset !== undefined) {
    return { kind: "corrupt", reason: `${reason}, but the log continues at ${laterGroupOffset}` };
  }
  return isFirstSectorLost(bytes, stop, records) || isAnySectorLost(bytes, offset, records)
    ? { kind: "torn" }
    : { kind: "corrupt", reason };
}

/**
 * Detects a lost sector that looks like padding. If the last good record ends with zeros in a lost sector, it still
 * matches its checksum, and the rest of the sector looks like the padding that ends a group. After real padding,
 * however, the next sector would start a new group.
 */
function isFirstSectorLost(bytes: Uint8Array, stop: ReadStop, records: TailRecords): boolean {
  const sector = stop.offset - SECTOR_BYTES;
  return (
    stop.offset % SECTOR_BYTES === 0 &&
    stop.goodEnd > sector &&
    stop.goodEnd < stop.offset &&
    isZero(bytes, sector, stop.offset) &&
    !records.isGroupStart(stop.offset, stop.chain)
  );
}

/** Reports whether a sector of the bad record at `offset` reads as zeros but was written with other data. */
function isAnySectorLost(bytes: Uint8Array, offset: number, records: TailRecords): boolean {
  const isLost = (start: number): boolean =>
    isZero(bytes, start, Math.min(start + SECTOR_BYTES, bytes.length));
  // A record's first sector is never all zeros, and neither is a sector that its header extends into.
  if (offset % SECTOR_BYTES === 0 && isLost(offset)) return true;
  const next = nextSector(offset);
  if (offset + SEALED_BYTES > next && isLost(next)) return true;
  // At this point the whole header was written, though it may be corrupt.
  const end = records.recordEnd(offset);
  if (end === undefined) return false;
  const seal = records.sealAt(offset);
  const zeroSectors = countZeroSectors(bytes, offset, end);
  return seal.kind === "none"
    ? zeroSectors > 0 && !records.matchesWithinOneBit(offset, end)
    : seal.kind === "intact" && zeroSectors > seal.zeroSectors;
}
