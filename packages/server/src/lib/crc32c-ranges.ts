/**
 * Computes the checksums of many subranges of one buffer while hashing the buffer only once.
 *
 * Appending `n` bytes to data multiplies its checksum, as a polynomial, by x^8n, and adds the checksum of the
 * new bytes. The checksum of a subrange can therefore be derived from the checksums of the prefixes that end
 * at its start and at its end.
 */
import { CRC32C_POLYNOMIAL, crc32c } from "./crc32c.ts";

/** The distance between two stored prefix checksums. */
const STEP_BYTES = 64;
const ONE = 0x8000_0000;

/** x^(2^k) for every k up to the largest supported bit length. Bit order is reversed, as usual in CRC-32C. */
const squares: readonly number[] = buildSquares();

function buildSquares(): number[] {
  const result = [ONE >>> 1];
  while (result.length < 48) {
    const last = result.at(-1)!;
    result.push(multiply(last, last));
  }
  return result;
}

function multiply(a: number, b: number): number {
  let product = 0;
  let shifted = b;
  for (let bit = ONE; bit !== 0; bit >>>= 1) {
    if ((a & bit) !== 0) product ^= shifted;
    shifted = (shifted & 1) === 1 ? (shifted >>> 1) ^ CRC32C_POLYNOMIAL : shifted >>> 1;
  }
  return product >>> 0;
}

/**
 * Returns the checksum of A followed by B, given the checksums of A (`first`) and B (`second`) and the length of B
 * (`bytes`).
 */
export function combineCrc32c(first: number, second: number, bytes: number): number {
  let power = ONE;
  for (
    let remaining = bytes, exponent = 3;
    remaining > 0;
    remaining = Math.floor(remaining / 2), exponent++
  ) {
    if (remaining % 2 === 1) power = multiply(power, squares[exponent]!);
  }
  return (multiply(first, power) ^ second) >>> 0;
}

export class Crc32cRanges {
  readonly #bytes: Uint8Array;
  readonly #start: number;
  readonly #crc: typeof crc32c;
  /** Checksums of the bytes from `#start` to each step. */
  readonly #sums: Uint32Array;

  /** Covers subranges of `bytes` at or after `start`. Tests pass a `crc` that counts the bytes hashed. */
  constructor(bytes: Uint8Array, start: number, crc: typeof crc32c = crc32c) {
    this.#bytes = bytes;
    this.#start = start;
    this.#crc = crc;
    this.#sums = new Uint32Array(Math.floor((bytes.length - start) / STEP_BYTES) + 1);
    for (let step = 1; step < this.#sums.length; step++) {
      const end = start + step * STEP_BYTES;
      this.#sums[step] = crc(bytes, this.#sums[step - 1], end - STEP_BYTES, end);
    }
  }

  /** Like `crc32c(bytes, 0, start, end)`. */
  checksum(start: number, end: number): number {
    return combineCrc32c(this.#prefixChecksum(start), this.#prefixChecksum(end), end - start);
  }

  #prefixChecksum(end: number): number {
    const step = Math.floor((end - this.#start) / STEP_BYTES);
    return this.#crc(this.#bytes, this.#sums[step], this.#start + step * STEP_BYTES, end);
  }
}
