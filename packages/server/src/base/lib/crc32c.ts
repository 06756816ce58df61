/**
 * Incremental CRC-32C (Castagnoli). Short inputs take sixteen bytes per step ("slicing-by-16"). Table `k` holds the effect
 * of a byte followed by `k` zero bytes, so the lookups of one step are independent.
 */
import zlib from "node:zlib";

export const CRC32C_POLYNOMIAL = 0x82f63b78;
const SLICES = 16;
/** For shorter inputs, the native call gains little, and its view of the bytes is garbage for every record. */
const NATIVE_BYTES_MIN = 1024;

/** @types/node lacks this function. */
const { crc32c: nativeCrc32c } = zlib as unknown as { crc32c: typeof zlib.crc32 };
const table: Int32Array = buildTable();

function buildTable(): Int32Array {
  const result = new Int32Array(SLICES * 256);
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) {
      crc = (crc & 1) === 1 ? (crc >>> 1) ^ CRC32C_POLYNOMIAL : crc >>> 1;
    }
    result[byte] = crc;
  }
  for (let index = 256; index < result.length; index++) {
    const shorter = result[index - 256]!;
    result[index] = (shorter >>> 8) ^ result[shorter & 255]!;
  }
  return result;
}

/**
 * The checksum of `bytes[start, end)` appended to data whose checksum is `seed`:
 * `crc32c(b, crc32c(a))` is the checksum of `a` followed by `b`. An unsigned 32-bit number.
 */
export function crc32c(
  bytes: Uint8Array,
  seed: number = 0,
  start: number = 0,
  end: number = bytes.length,
): number {
  if (end - start >= NATIVE_BYTES_MIN) {
    return nativeCrc32c(
      end - start === bytes.length ? bytes : bytes.subarray(start, end),
      seed >>> 0,
    );
  }
  const t = table;
  let crc = ~seed;
  let offset = start;
  for (const stepsEnd = end - 15; offset < stepsEnd; offset += 16) {
    crc =
      t[3840 + ((crc ^ bytes[offset]!) & 255)]! ^
      t[3584 + (((crc >>> 8) ^ bytes[offset + 1]!) & 255)]! ^
      t[3328 + (((crc >>> 16) ^ bytes[offset + 2]!) & 255)]! ^
      t[3072 + ((crc >>> 24) ^ bytes[offset + 3]!)]! ^
      t[2816 + bytes[offset + 4]!]! ^
      t[2560 + bytes[offset + 5]!]! ^
      t[2304 + bytes[offset + 6]!]! ^
      t[2048 + bytes[offset + 7]!]! ^
      t[1792 + bytes[offset + 8]!]! ^
      t[1536 + bytes[offset + 9]!]! ^
      t[1280 + bytes[offset + 10]!]! ^
      t[1024 + bytes[offset + 11]!]! ^
      t[768 + bytes[offset + 12]!]! ^
      t[512 + bytes[offset + 13]!]! ^
      t[256 + bytes[offset + 14]!]! ^
      t[bytes[offset + 15]!]!;
  }
  for (; offset < end; offset++) {
    crc = (crc >>> 8) ^ t[(crc ^ bytes[offset]!) & 255]!;
  }
  return ~crc >>> 0;
}
