/**
 * Writes the protobuf wire format. Messages are written consecutively into slabs, so most need no allocation or copy. A
 * large message is written into a growing scratch buffer and then copied out. The scratch buffer is reused, because
 * frequent large allocations cause long garbage collections.
 *
 * A nested message is prefixed with its length, which is not known in advance. `fork` reserves space for an estimated
 * length. `join` writes the real length, and moves the content if the estimate needed a different number of bytes.
 * Generated code estimates from the `bytes` fields, which is nearly always close enough. Lengths use the minimal
 * encoding, so the output matches Go's byte for byte.
 */
import { highHalf, lowHalf, splitBigint } from "./long-bits.ts";
import { varintLength, writeVarint } from "./varint.ts";

const TWO_POW_32 = 4294967296;
const TWO_POW_63 = 2 ** 63;
const TWO_POW_64 = 2 ** 64;
const SLAB_BYTES = 16 * 1024;
/** The largest scratch buffer that is kept for reuse. */
const SCRATCH_BYTES_MAX = 256 * 1024;
/** A slab with less free space than this is replaced before the next message. */
const SLAB_FREE_MIN = 512;
/** Up to this size, a byte loop is faster than a native copy. */
const LOOP_COPY_BYTES_MAX = 64;
const SHORT_STRING_LENGTH_MAX = 32;
const VARINT64_BYTES_MAX = 10;

export class BinaryWriter {
  /** Position of the next byte. The difference between two positions is the number of bytes written. */
  pos = 0;
  /** Start of the current message. */
  #start = 0;
  readonly #slabBytes: number;
  #slab: Buffer;
  /** The buffer in use: the slab, until a message outgrows it. */
  #buffer: Buffer;
  /** Kept for messages that outgrow the slab. */
  #scratch: Buffer | undefined = undefined;

  constructor(slabBytes: number = SLAB_BYTES) {
    this.#slabBytes = slabBytes;
    this.#slab = Buffer.allocUnsafeSlow(slabBytes);
    this.#buffer = this.#slab;
  }

  /** Discards the bytes written since the last `finish`. */
  reset(): void {
    this.#buffer = this.#slab;
    this.pos = this.#start;
  }

  /** The bytes written since the last `finish`, valid until the next write or reset. */
  view(): Buffer {
    return this.#buffer.subarray(this.#start, this.pos);
  }

  /**
   * Returns the bytes written since the last `finish`. The caller owns them; the writer never modifies them again.
   * Small results share a slab, like Node's pooled buffers.
   */
  finish(): Buffer {
    const result = this.view();
    if (this.#buffer !== this.#slab) return this.#finishLarge(result);
    this.#start = this.pos;
    if (this.#slab.length - this.pos < SLAB_FREE_MIN) this.#newSlab();
    return result;
  }

  /** Returns a message that has outgrown the slab, and switches back to the slab. */
  #finishLarge(result: Buffer): Buffer {
    const { length } = this.#buffer;
    const canHandOff = this.#buffer !== this.#scratch && result.length > length * 0.75;
    this.reset();
    return canHandOff ? result : Buffer.from(result);
  }

  /** Ensures that `count` more bytes fit. */
  reserve(count: number): void {
    if (this.#buffer.length - this.pos < count) this.#grow(count);
  }

  byte(value: number): void {
    this.reserve(1);
    this.#buffer[this.pos++] = value;
  }

  /** Writes an unsigned 32-bit varint. Also used for field tags. */
  uint32(value: number): void {
    this.reserve(VARINT64_BYTES_MAX);
    this.#uint32(value);
  }

  bool(value: boolean): void {
    this.byte(value ? 1 : 0);
  }

  /** Writes an int32 or an enum. A negative value takes ten bytes. */
  int32(value: number): void {
    this.int64Number(value | 0);
  }

  /** Writes a number as an int64, clamping it to the int64 range. */
  int64Number(value: number): void {
    this.reserve(VARINT64_BYTES_MAX);
    if (value >= 0 && value < TWO_POW_32) {
      this.#uint32(value);
    } else if (value >= TWO_POW_63) {
      this.#writeHalves(0xffffffff, 0x7fffffff);
    } else if (value < -TWO_POW_63) {
      this.#writeHalves(0, 0x80000000);
    } else {
      this.#writeHalves(value >>> 0, Math.floor(value / TWO_POW_32) >>> 0);
    }
  }

  /** Writes a non-negative number as a uint64, clamping it to the uint64 range. */
  uint64Number(value: number): void {
    this.reserve(VARINT64_BYTES_MAX);
    if (value >= 0 && value < TWO_POW_32) {
      this.#uint32(value);
    } else if (value >= TWO_POW_64) {
      this.#writeHalves(0xffffffff, 0xffffffff);
    } else {
      this.#writeHalves(value >>> 0, Math.floor(value / TWO_POW_32) >>> 0);
    }
  }

  /** Writes an int64 or a uint64, modulo 2^64. */
  bigint(value: bigint): void {
    this.reserve(VARINT64_BYTES_MAX);
    splitBigint(value);
    this.#writeHalves(lowHalf(), highHalf());
  }

  /** Writes the bytes with a length prefix. */
  bytes(value: Uint8Array): void {
    // JavaScript callers can pass a string, whose characters the loop below would write as zeros.
    if (typeof value === "string") return this.string(value);
    const length = value.length;
    this.reserve(length + VARINT64_BYTES_MAX);
    this.#uint32(length);
    if (length <= LOOP_COPY_BYTES_MAX) {
      const buffer = this.#buffer;
      const { pos } = this;
      for (let i = 0; i < length; i++) buffer[pos + i] = value[i] as number;
    } else {
      this.#buffer.set(value, this.pos);
    }
    this.pos += length;
  }

  /** Writes the bytes without a length prefix. */
  raw(value: Uint8Array): void {
    this.reserve(value.length);
    this.#buffer.set(value, this.pos);
    this.pos += value.length;
  }

  /** Writes the string as UTF-8 with a length prefix. */
  string(value: string): void {
    const length = value.length;
    this.reserve(length * 3 + VARINT64_BYTES_MAX);
    if (length <= SHORT_STRING_LENGTH_MAX && this.#shortAscii(value)) return;
    const mark = this.fork(length);
    this.pos += this.#buffer.write(value, this.pos, "utf8");
    this.join(mark);
  }

  /** Begins a length-prefixed value whose estimated size is `expectedBytes`. Returns a mark to pass to `join`. */
  fork(expectedBytes: number): number {
    this.reserve(VARINT64_BYTES_MAX);
    const mark = this.pos;
    const reserved = varintLength(expectedBytes);
    this.#buffer[mark] = reserved;
    this.pos = mark + reserved;
    return mark;
  }

  join(mark: number): void {
    const reserved = this.#buffer[mark] as number;
    const start = mark + reserved;
    const length = this.pos - start;
    const needed = varintLength(length);
    if (needed !== reserved) {
      this.reserve(needed);
      this.#buffer.copyWithin(mark + needed, start, this.pos);
    }
    this.pos = mark;
    this.#uint32(length);
    this.pos += length;
  }

  #shortAscii(value: string): boolean {
    const length = value.length;
    const start = this.pos + 1;
    for (let i = 0; i < length; i++) {
      const code = value.charCodeAt(i);
      if (code > 127) return false;
      this.#buffer[start + i] = code;
    }
    this.#buffer[this.pos] = length;
    this.pos = start + length;
    return true;
  }

  #uint32(value: number): void {
    this.pos = writeVarint(this.#buffer, this.pos, value >>> 0);
  }

  #writeHalves(low: number, high: number): void {
    let lowRest = low >>> 0;
    let highRest = high >>> 0;
    while (highRest > 0) {
      this.#buffer[this.pos++] = (lowRest & 127) | 128;
      lowRest = ((lowRest >>> 7) | (highRest << 25)) >>> 0;
      highRest >>>= 7;
    }
    this.#uint32(lowRest);
  }

  #newSlab(): void {
    this.#slab = Buffer.allocUnsafeSlow(this.#slabBytes);
    this.#buffer = this.#slab;
    this.#start = 0;
    this.pos = 0;
  }

  // Keeps every byte at its position in the buffer, because marks are positions.
  #grow(count: number): void {
    const grown = this.#getLargerBuffer(this.pos + count);
    this.#buffer.copy(grown, this.#start, this.#start, this.pos);
    this.#buffer = grown;
  }

  #getLargerBuffer(bytes: number): Buffer {
    if (this.#scratch !== undefined && this.#scratch.length >= bytes) return this.#scratch;
    const larger = Buffer.allocUnsafeSlow(Math.max(this.#buffer.length * 2, bytes));
    if (larger.length <= SCRATCH_BYTES_MAX) this.#scratch = larger;
    return larger;
  }
}

const shared = new BinaryWriter();

/** Encodes one message. Not re-entrant: `write` must not encode another one. */
export function encodeWith<T>(message: T, write: (m: T, w: BinaryWriter) => void): Buffer {
  shared.reset();
  write(message, shared);
  // A value without a length makes the position NaN, after which every later message would be empty.
  if (!Number.isInteger(shared.pos))
    throw new TypeError("a bytes field must be a string or a Uint8Array");
  return shared.finish();
}
