/** Unsigned LEB128 encoding of safe integers: seven bits per byte, least significant first. */

/** Enough for any number below 2^56. */
export const VARINT_BYTES_MAX = 8;

const INT_MAX = 0x7fff_ffff;

/** Writes at `start` and returns the offset after the number. The buffer must be large enough. */
export function writeVarint(bytes: Uint8Array, start: number, value: number): number {
  let at = start;
  let rest = value;
  while (rest > INT_MAX) {
    bytes[at++] = (rest % 128) | 128;
    rest = Math.floor(rest / 128);
  }
  // Most numbers are small, and a shift is faster than a division.
  for (; rest >= 128; rest >>= 7) {
    bytes[at++] = (rest & 127) | 128;
  }
  bytes[at++] = rest;
  return at;
}

/** Reads consecutive varints. */
export class VarintReader {
  readonly bytes: Uint8Array;
  /** Position of the next byte; callers may change it. */
  at: number;

  constructor(bytes: Uint8Array, at: number = 0) {
    this.bytes = bytes;
    this.at = at;
  }

  /** Returns −1 if there is no valid varint at the current position. */
  next(): number {
    const first = this.bytes[this.at];
    if (first !== undefined && first < 128) {
      this.at++;
      return first;
    }
    return this.#nextLong();
  }

  #nextLong(): number {
    let value = 0;
    let scale = 1;
    for (let i = 0; i < VARINT_BYTES_MAX; i++) {
      const byte = this.bytes[this.at++];
      if (byte === undefined) break;
      value += (byte & 127) * scale;
      if (byte < 128) return value;
      scale *= 128;
    }
    return -1;
  }
}
