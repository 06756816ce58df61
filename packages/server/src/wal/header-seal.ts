/**
 * The seal is six bytes in a record's header. If the record fails its checksum, the seal distinguishes a sector that
 * was never written from corrupted bytes:
 *
 *   offset 18  number of sectors after the first in which the record has only zeros (u16, at most 65535)
 *          20  CRC-32C of the preceding sixteen bytes: the header without the record's checksum (u32)
 *
 * A sector counts as lost only if the record has more zero sectors than its seal says. Builds without seals write zeros
 * here and ignore these bytes, so they can read sealed records.
 */
import { getUint32, putUint32 } from "../lib/bytes.ts";
import { crc32c } from "../lib/crc32c.ts";
import { isZero } from "./record.ts";
import { SECTOR_BYTES } from "./segment-header.ts";

/** The distance from a record's start to the end of its seal. */
export const SEALED_BYTES = 24;

const COUNT_MAX = 0xffff;

/** Fills in the seal of the record at `offset`, which must be complete except for its checksum. */
export function sealHeader(bytes: Uint8Array, at: number, end: number): void {
  const count = countZeroSectors(bytes, at, end);
  bytes[at + 18] = count >>> 8;
  bytes[at + 19] = count;
  putUint32(bytes, at + 20, crc32c(bytes, 0, at + 4, at + 20));
}

export type Seal =
  | { readonly kind: "intact"; readonly zeroSectors: number }
  /** The record was written by a build without seals. */
  | { readonly kind: "none" }
  | { readonly kind: "corrupt" };

export function readSeal(bytes: Uint8Array, at: number, crc: typeof crc32c = crc32c): Seal {
  if (isZero(bytes, at + 18, at + SEALED_BYTES)) return { kind: "none" };
  return crc(bytes, 0, at + 4, at + 20) === getUint32(bytes, at + 20)
    ? { kind: "intact", zeroSectors: bytes[at + 18]! * 256 + bytes[at + 19]! }
    : { kind: "corrupt" };
}

/** Counts the sectors after the first in which the range `[offset, end)` holds only zeros. */
export function countZeroSectors(bytes: Uint8Array, at: number, end: number): number {
  let count = 0;
  for (let start = nextSector(at); start < end; start += SECTOR_BYTES) {
    // Fast path: the first byte rules out nearly all sectors.
    if (bytes[start] === 0 && isZero(bytes, start, Math.min(start + SECTOR_BYTES, end))) count++;
  }
  return Math.min(count, COUNT_MAX);
}

/** Returns the start of the sector after the one that contains `offset`. */
export function nextSector(at: number): number {
  return at - (at % SECTOR_BYTES) + SECTOR_BYTES;
}
