/** Unsigned varints (LEB128) for safe integers: seven bits per byte, least significant first. */

/** Enough for any number below 2^56. */
export const VARINT_BYTES_MAX = 8;

const INT_MAX = 0x7fff_ffff;

export function varintLength(value: number): number {
  if (value < 1 << 7) return 1;
  if (value < 1 << 14) return 2;
  if (value < 1 << 21) return 3;
  if (value < 1 << 28) return 4;
  if (value < 2 ** 35) return 5;
  if (value < 2 ** 42) return 6;
  return value < 2 ** 49 ? 7 : VARINT_BYTES_MAX;
}

/** Writes `value` at `start` and returns the offset after it. The caller ensures that it fits. */
export function writeVarint(bytes: Uint8Array, start: number, value: number): number {
  if (value < 128) {
    bytes[start] = value;
    return start + 1;
  }
  if (value > INT_MAX) return writeLarge(bytes, start, value);
  let pos = start;
  let rest = value | 0;
  for (; rest >= 128; rest >>= 7) {
    bytes[pos++] = (rest & 127) | 128;
  }
  bytes[pos++] = rest;
  return pos;
}

/**
 * Shifts work on only 32 bits, so large values need floating-point arithmetic. A separate function keeps it off the
 * common path.
 */
function writeLarge(bytes: Uint8Array, start: number, value: number): number {
  let pos = start;
  let rest = value;
  while (rest > INT_MAX) {
    bytes[pos++] = (rest % 128) | 128;
    rest = Math.floor(rest / 128);
  }
  return writeVarint(bytes, pos, rest);
}

/**
 * The end offset of the last `readVarint`. It is stored here so that a read need not allocate an object for two
 * results.
 */
const lastRead = { end: 0 };

/** Reads the varint at `start`. Returns -1 if it is truncated or longer than `VARINT_BYTES_MAX`. */
export function readVarint(bytes: Uint8Array, start: number): number {
  let pos = start;
  let value = 0;
  for (let scale = 1; pos - start < VARINT_BYTES_MAX; scale *= 128) {
    const byte = bytes[pos++];
    if (byte === undefined) break;
    value += (byte & 127) * scale;
    if (byte < 128) {
      lastRead.end = pos;
      return value;
    }
  }
  lastRead.end = pos;
  return -1;
}

/**
 * Returns the offset after the varint that `readVarint` last read. It exceeds the buffer's length if the varint was
 * truncated.
 */
export function varintEnd(): number {
  return lastRead.end;
}

export class VarintReader {
  bytes: Uint8Array;
  /** Position of the next byte; callers may change it. */
  pos = 0;

  constructor(bytes: Uint8Array, pos: number = 0) {
    this.bytes = bytes;
    this.pos = pos;
  }

  /** Returns -1 if the varint is truncated or too long. */
  next(): number {
    const first = this.bytes[this.pos];
    if (first !== undefined && first < 128) {
      this.pos++;
      return first;
    }
    const value = readVarint(this.bytes, this.pos);
    this.pos = lastRead.end;
    return value;
  }
}
