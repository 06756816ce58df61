/** Examines the records after the offset at which reading stopped, independently of the earlier records. */
import { getUint32, putUint32 } from "../lib/bytes.ts";
import type { crc32c } from "../lib/crc32c.ts";
import { Crc32cParts, combineCrc32c } from "../lib/crc32c-parts.ts";
import { readSeal, type Seal, SEALED_BYTES } from "./header-seal.ts";
import { isSingleBitFlip } from "./single-bit-flip.ts";
import { padded, PAYLOAD_BYTES_MIN, RECORD_HEADER_BYTES, recordKinds } from "./record.ts";
import { SECTOR_BYTES } from "./segment-header.ts";

export class TailRecords {
  readonly #bytes: Uint8Array;
  readonly #start: number;
  readonly #crc: typeof crc32c;
  #parts: Crc32cParts | undefined;

  /** `start` is the offset at which reading stopped. */
  constructor(bytes: Uint8Array, start: number, crc: typeof crc32c) {
    this.#bytes = bytes;
    this.#start = start;
    this.#crc = crc;
  }

  /**
   * Returns the offset of a record from a later group, if any. Such a record proves that everything up to
   * `start` was durable.
   */
  findLaterGroup(): number | undefined {
    const bytes = this.#bytes;
    for (let at = this.#searchStart(); at + SEALED_BYTES <= bytes.length; at += 8) {
      const kind = bytes[at + RECORD_HEADER_BYTES]!;
      if (kind === 0 || kind > recordKinds.snapshot) continue;
      const group = at - getUint32(bytes, at + 12);
      if (group > this.#start && group % SECTOR_BYTES === 0 && this.#isRecord(at)) return at;
    }
    return undefined;
  }

  /**
   * Reports whether the record at `offset` directly follows a record with checksum `chain`, and so starts a group.
   * Tolerates one flipped bit in the record.
   */
  isGroupStart(at: number, chain: number): boolean {
    if (getUint32(this.#bytes, at + 4) === chain) return true;
    const end = this.endOf(at);
    if (end === undefined) return false;
    const header = this.#bytes.slice(at, at + SEALED_BYTES);
    putUint32(header, 4, chain);
    const seal = readSeal(header, 0, this.#crc);
    if (seal.kind !== "none") return seal.kind === "intact";
    const data = this.#sums().of(at + SEALED_BYTES, end);
    const crc = combineCrc32c(this.#crc(header, 0, 4), data, end - at - SEALED_BYTES);
    return crc === getUint32(header, 0);
  }

  /** Returns the end of the record at `offset`, or undefined if its length is invalid. */
  endOf(at: number): number | undefined {
    if (at + SEALED_BYTES > this.#bytes.length) return undefined;
    const length = getUint32(this.#bytes, at + 8);
    const end = at + RECORD_HEADER_BYTES + padded(length);
    return length < PAYLOAD_BYTES_MIN || end > this.#bytes.length ? undefined : end;
  }

  sealOf(at: number): Seal {
    return readSeal(this.#bytes, at, this.#crc);
  }

  /** Reports whether the record at `[offset, end)` matches its checksum, or would with one bit flipped. */
  matchesWithinOneBit(at: number, end: number): boolean {
    return isSingleBitFlip(this.#bytes, at, end, this.#sums());
  }

  /** Skips the first record if its length can be trusted, because its data may look like records. */
  #searchStart(): number {
    const end = this.endOf(this.#start);
    return end !== undefined && this.sealOf(this.#start).kind === "intact" ? end : this.#start + 8;
  }

  /** Reports whether a record was written at `offset`. A sealed record qualifies even if its data is corrupt. */
  #isRecord(at: number): boolean {
    const end = this.endOf(at);
    if (end === undefined) return false;
    const seal = this.sealOf(at);
    return seal.kind === "none"
      ? this.#sums().of(at + 4, end) === getUint32(this.#bytes, at)
      : seal.kind === "intact";
  }

  #sums(): Crc32cParts {
    this.#parts ??= new Crc32cParts(this.#bytes, this.#start, this.#crc);
    return this.#parts;
  }
}
