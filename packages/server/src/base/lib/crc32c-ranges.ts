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

/** A length is split into digits of this size, so that a short record takes one multiplication. */
const DIGIT_BITS = 13;
const DIGITS = 1 << DIGIT_BITS;
/** Caches `computePower`, whose result is never 0. */
const powers = new Int32Array(4 * DIGITS);

function buildSquares(): number[] {
  const result = [ONE >>> 1];
  while (result.length < 48) {
    const last = result.at(-1)!;
    result.push(multiply(last, last));
  }
  return result;
}

/** Branches on the bits would be mispredicted half of the time, so this uses masks. The result is signed. */
function multiply(a: number, b: number): number {
  let product = 0;
  let shifted = b | 0;
  for (let bits = a | 0; bits !== 0; bits <<= 1) {
    product ^= shifted & (bits >> 31);
    shifted = (shifted >>> 1) ^ (CRC32C_POLYNOMIAL & -(shifted & 1));
  }
  return product;
}

/** Returns x^8n for the length n that has only the given digit, at the given place. */
function computePower(place: number, digit: number): number {
  let power = ONE;
  for (let bit = 0; bit < DIGIT_BITS; bit++) {
    if ((digit >> bit) & 1) power = multiply(power, squares[3 + place * DIGIT_BITS + bit]!);
  }
  return power;
}

/**
 * Returns the checksum of A followed by B, given the checksums of A (`first`) and B (`second`) and the length of B
 * (`bytes`).
 */
export function combineCrc32c(first: number, second: number, bytes: number): number {
  let product = first | 0;
  for (let rest = bytes, place = 0; rest > 0; rest = Math.floor(rest / DIGITS), place++) {
    const digit = rest & (DIGITS - 1);
    const position = place * DIGITS + digit;
    powers[position] ||= computePower(place, digit);
    product = multiply(product, powers[position]);
  }
  return (product ^ second) >>> 0;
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
