/** Examines the records after the offset at which reading stopped, independently of the earlier records. */
import { getUint32, putUint32 } from "../lib/bytes.ts";
import type { crc32c } from "../lib/crc32c.ts";
import { Crc32cRanges, combineCrc32c } from "../lib/crc32c-ranges.ts";
import { readSeal, type Seal, SEALED_BYTES } from "./header-seal.ts";
import { isSingleBitFlip } from "./single-bit-flip.ts";
import { alignTo8, PAYLOAD_BYTES_MIN, RECORD_HEADER_BYTES, recordKinds } from "./record.ts";
import { SECTOR_BYTES } from "./segment-header.ts";

export class TailRecords {
  readonly #bytes: Uint8Array;
  readonly #start: number;
  readonly #crc: typeof crc32c;
  #parts: Crc32cRanges | undefined;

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
    for (let offset = this.#searchStart(); offset + SEALED_BYTES <= bytes.length; offset += 8) {
      const kind = bytes[offset + RECORD_HEADER_BYTES]!;
      if (kind === 0 || kind > recordKinds.snapshot) continue;
      const group = offset - getUint32(bytes, offset + 12);
      if (group > this.#start && group % SECTOR_BYTES === 0 && this.#isRecord(offset)) {
        return offset;
      }
    }
    return undefined;
  }

  /**
   * Reports whether the record at `offset` directly follows a record with checksum `chain`, and so starts a group.
   * Tolerates one flipped bit in the record.
   */
  isGroupStart(offset: number, chain: number): boolean {
    if (getUint32(this.#bytes, offset + 4) === chain) return true;
    const end = this.recordEnd(offset);
    if (end === undefined) return false;
    const header = this.#bytes.slice(offset, offset + SEALED_BYTES);
    putUint32(header, 4, chain);
    const seal = readSeal(header, 0, this.#crc);
    if (seal.kind !== "none") return seal.kind === "intact";
    const data = this.#checksums().checksum(offset + SEALED_BYTES, end);
    const crc = combineCrc32c(this.#crc(header, 0, 4), data, end - offset - SEALED_BYTES);
    return crc === getUint32(header, 0);
  }

  /** Returns the end of the record at `offset`, or undefined if its length is invalid. */
  recordEnd(offset: number): number | undefined {
    if (offset + SEALED_BYTES > this.#bytes.length) return undefined;
    const length = getUint32(this.#bytes, offset + 8);
    const end = offset + RECORD_HEADER_BYTES + alignTo8(length);
    return length < PAYLOAD_BYTES_MIN || end > this.#bytes.length ? undefined : end;
  }

  sealAt(offset: number): Seal {
    return readSeal(this.#bytes, offset, this.#crc);
  }

  /** Reports whether the record at `[offset, end)` matches its checksum, or would with one bit flipped. */
  matchesWithinOneBit(offset: number, end: number): boolean {
    return isSingleBitFlip(this.#bytes, offset, end, this.#checksums());
  }

  /** Skips the first record if its length can be trusted, because its data may look like records. */
  #searchStart(): number {
    const end = this.recordEnd(this.#start);
    return end !== undefined && this.sealAt(this.#start).kind === "intact" ? end : this.#start + 8;
  }

  /** Reports whether a record was written at `offset`. A sealed record qualifies even if its data is corrupt. */
  #isRecord(offset: number): boolean {
    const end = this.recordEnd(offset);
    if (end === undefined) return false;
    const seal = this.sealAt(offset);
    return seal.kind === "none"
      ? this.#checksums().checksum(offset + 4, end) === getUint32(this.#bytes, offset)
      : seal.kind === "intact";
  }

  #checksums(): Crc32cRanges {
    this.#parts ??= new Crc32cRanges(this.#bytes, this.#start, this.#crc);
    return this.#parts;
  }
}
