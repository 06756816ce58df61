/** Helpers for byte strings: ordering, fixed-width integers, and conversion to `Map` keys. */
import { toBuffer } from "@kvorum/proto";
import { fail } from "./assert.ts";

export const EMPTY: Uint8Array = new Uint8Array(0);

const TWO_32 = 0x1_0000_0000;

/**
 * Compares two byte strings lexicographically by unsigned byte. Returns a negative number, zero or a positive number.
 */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const common = Math.min(a.length, b.length);
  for (let offset = 0; offset < common; offset++) {
    const difference = a[offset]! - b[offset]!;
    if (difference !== 0) return difference;
  }
  return a.length - b.length;
}

/** Compares `bytes[start, start + length)` with `key`. The first `from` bytes are known to match. */
export function compareAt(
  bytes: Uint8Array,
  start: number,
  length: number,
  key: Uint8Array,
  from: number,
): number {
  const common = Math.min(length, key.length);
  for (let offset = from; offset < common; offset++) {
    const difference = bytes[start + offset]! - key[offset]!;
    if (difference !== 0) return difference;
  }
  return length - key.length;
}

/** Writes the low 32 bits, big-endian. */
export function putUint32(bytes: Uint8Array, offset: number, value: number): void {
  bytes[offset] = value >>> 24;
  bytes[offset + 1] = value >>> 16;
  bytes[offset + 2] = value >>> 8;
  bytes[offset + 3] = value;
}

export function getUint32(bytes: Uint8Array, offset: number): number {
  return (
    bytes[offset]! * 0x100_0000 +
    ((bytes[offset + 1]! << 16) | (bytes[offset + 2]! << 8) | bytes[offset + 3]!)
  );
}

/** Writes eight big-endian bytes, so that byte order matches numeric order. */
export function putUint64(bytes: Uint8Array, offset: number, value: number): void {
  if (!Number.isSafeInteger(value) || value < 0) fail(`not an unsigned safe integer: ${value}`);
  putUint32(bytes, offset, Math.floor(value / TWO_32));
  putUint32(bytes, offset + 4, value | 0);
}

export function encodeUint64(value: number): Buffer {
  const bytes = Buffer.alloc(8);
  putUint64(bytes, 0, value);
  return bytes;
}

/** The inverse of `putUint64`. Returns `undefined` for a value above 2^53 - 1, which only corruption can cause. */
export function tryGetUint64(bytes: Uint8Array, offset: number): number | undefined {
  const high = getUint32(bytes, offset);
  const low = getUint32(bytes, offset + 4);
  // The multiplication would make even a small result a floating-point number.
  if (high === 0) return low;
  const value = high * TWO_32 + low;
  return value <= Number.MAX_SAFE_INTEGER ? value : undefined;
}

/** Like `tryGetUint64`, for bytes that are known to be valid. */
export function getUint64(bytes: Uint8Array, offset: number): number {
  return tryGetUint64(bytes, offset) ?? fail(`not a safe integer at offset ${offset}`);
}

/** Splits a bigint without allocating others. */
const uint64 = new DataView(new ArrayBuffer(8));

export function putBigUint64(bytes: Uint8Array, offset: number, value: bigint): void {
  uint64.setBigUint64(0, value);
  putUint32(bytes, offset, uint64.getInt32(0));
  putUint32(bytes, offset + 4, uint64.getInt32(4));
}

export function getBigUint64(bytes: Uint8Array, offset: number): bigint {
  return (BigInt(getUint32(bytes, offset)) << 32n) | BigInt(getUint32(bytes, offset + 4));
}

/** Converts bytes to a latin1 string for use as a `Map` key. The strings compare in the same order as the bytes. */
export function bytesToKey(bytes: Uint8Array): string {
  return toBuffer(bytes).toString("latin1");
}

/** The inverse of `bytesToKey`. */
export function keyToBytes(key: string): Uint8Array {
  return Buffer.from(key, "latin1");
}

/** Returns a short-lived copy that does not retain the original's buffer. See `unpooled` for one that is kept. */
export function copyBytes(bytes: Uint8Array): Uint8Array {
  const copy = Buffer.allocUnsafe(bytes.length);
  copy.set(bytes);
  return copy;
}

export { prefixEnd, toBuffer } from "@kvorum/proto";

const ZEROS = Buffer.alloc(64 * 1024);
/** Up to this length, a loop is faster than a native call. */
const LOOP_BYTES_MAX = 64;

/** Reports whether all of `bytes[start, end)` is zero. */
export function isZero(bytes: Uint8Array, start: number, end: number): boolean {
  let offset = start;
  for (; end - offset > LOOP_BYTES_MAX; offset += ZEROS.length) {
    const length = Math.min(ZEROS.length, end - offset);
    if (ZEROS.compare(bytes, offset, offset + length, 0, length) !== 0) return false;
  }
  for (; offset < end; offset++) {
    if (bytes[offset] !== 0) return false;
  }
  return true;
}

/** Copies `source[start, end)`, which is usually short, to `target` at `offset`. Returns the end offset. */
export function copyRange(
  source: Uint8Array,
  start: number,
  end: number,
  target: Uint8Array,
  offset: number,
): number {
  if (end - start > LOOP_BYTES_MAX) target.set(source.subarray(start, end), offset);
  else for (let i = 0; i < end - start; i++) target[offset + i] = source[start + i]!;
  return offset + end - start;
}
