import { getUint32, putUint32 } from "../lib/bytes.ts";
import { crc32c } from "../lib/crc32c.ts";
import { type Crc32cRanges, combineCrc32c } from "../lib/crc32c-ranges.ts";
import { findFlippedBit } from "../lib/flipped-bit.ts";
import { isZero, alignTo8, RECORD_HEADER_BYTES } from "./record.ts";
import { SECTOR_BYTES } from "./segment-header.ts";

/**
 * Reports whether one flipped bit explains the checksum mismatch of the record at `[offset, end)`. Returns false if the
 * bit's sector is all zeros, because a lost sector is then more likely.
 */
export function isSingleBitFlip(
  bytes: Uint8Array,
  offset: number,
  end: number,
  parts: Crc32cRanges,
): boolean {
  const difference = (parts.checksum(offset + 4, end) ^ getUint32(bytes, offset)) >>> 0;
  // Either no bit differs, or the flipped bit is in the checksum itself.
  if ((difference & (difference - 1)) === 0) return true;
  const distance = findFlippedBit(difference, end - offset - 4)?.distance;
  if (distance === undefined) return isFlipInLength(bytes, offset, parts);
  const sector = end - distance - ((end - distance) % SECTOR_BYTES);
  return !isZero(bytes, sector, Math.min(sector + SECTOR_BYTES, bytes.length));
}

/** Reports whether the flipped bit is in the length field, which moves the record's end. */
function isFlipInLength(bytes: Uint8Array, offset: number, parts: Crc32cRanges): boolean {
  const dataStart = offset + RECORD_HEADER_BYTES;
  const header = bytes.slice(offset, dataStart);
  const length = getUint32(header, 8);
  for (let bit = 0; bit < 32; bit++) {
    const flippedLength = (length ^ (1 << bit)) >>> 0;
    const size = alignTo8(flippedLength);
    if (dataStart + size > bytes.length) continue;
    putUint32(header, 8, flippedLength);
    const crc = combineCrc32c(
      crc32c(header, 0, 4),
      parts.checksum(dataStart, dataStart + size),
      size,
    );
    if (crc === getUint32(bytes, offset)) return true;
  }
  return false;
}
