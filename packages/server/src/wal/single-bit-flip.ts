import { getUint32, putUint32 } from "../lib/bytes.ts";
import { crc32c } from "../lib/crc32c.ts";
import { type Crc32cParts, combineCrc32c } from "../lib/crc32c-parts.ts";
import { findFlippedBit } from "../lib/flipped-bit.ts";
import { isZero, padded, RECORD_HEADER_BYTES } from "./record.ts";
import { SECTOR_BYTES } from "./segment-header.ts";

/**
 * Reports whether one flipped bit explains the checksum mismatch of the record at `[offset, end)`. Returns false if the
 * bit's sector is all zeros, because a lost sector is then more likely.
 */
export function isSingleBitFlip(
  bytes: Uint8Array,
  at: number,
  end: number,
  parts: Crc32cParts,
): boolean {
  const difference = (parts.of(at + 4, end) ^ getUint32(bytes, at)) >>> 0;
  // Either no bit differs, or the flipped bit is in the checksum itself.
  if ((difference & (difference - 1)) === 0) return true;
  const distance = findFlippedBit(difference, end - at - 4)?.distance;
  if (distance === undefined) return isLengthBit(bytes, at, parts);
  const sector = end - distance - ((end - distance) % SECTOR_BYTES);
  return !isZero(bytes, sector, Math.min(sector + SECTOR_BYTES, bytes.length));
}

/** Reports whether the flipped bit is in the length field, which moves the record's end. */
function isLengthBit(bytes: Uint8Array, at: number, parts: Crc32cParts): boolean {
  const dataStart = at + RECORD_HEADER_BYTES;
  const header = bytes.slice(at, dataStart);
  const length = getUint32(header, 8);
  for (let bit = 0; bit < 32; bit++) {
    const other = (length ^ (1 << bit)) >>> 0;
    const size = padded(other);
    if (dataStart + size > bytes.length) continue;
    putUint32(header, 8, other);
    const crc = combineCrc32c(crc32c(header, 0, 4), parts.of(dataStart, dataStart + size), size);
    if (crc === getUint32(bytes, at)) return true;
  }
  return false;
}
