/**
 * Classifies the bytes after the last good record of the last segment.
 *
 * Unwritten space is zero, each group starts in a new sector, and a group is written only after the previous
 * one is durable. A crash can therefore only leave some sectors of the *last* group zero; it cannot affect
 * earlier groups or flip bits. Anything else is corruption: acknowledged records may be affected, and
 * truncating the log would lose them silently.
 */
import { getUint32, isZero, putUint32 } from "../../base/lib/bytes.ts";
import { combineCrc32c, Crc32cRanges } from "../../base/lib/crc32c-ranges.ts";
import { crc32c } from "../../base/lib/crc32c.ts";
import { findFlippedBit } from "../../base/lib/flipped-bit.ts";
import { countZeroSectors, nextSector, readSeal, type Seal, SEALED_BYTES } from "./header-seal.ts";
import { alignTo8, PAYLOAD_BYTES_MIN, RECORD_HEADER_BYTES, recordKinds } from "./record.ts";
import { SECTOR_BYTES } from "./segment-header.ts";

export type Tail =
  /** Only zeros. */
  | { readonly kind: "clean" }
  /** A partial write that was interrupted by a crash and never reported as durable. */
  | { readonly kind: "torn" }
  | { readonly kind: "corrupt"; readonly reason: string };

/** The offset at which reading stopped, and the last good record before it. */
export interface ReadStop {
  /** The first offset that holds no good record; a multiple of 8. */
  readonly offset: number;
  readonly reason: string;
  /** End of the last good record, without the padding of its group; `chain` is its checksum. */
  readonly goodEnd: number;
  readonly chain: number;
}

/**
 * Classifies the bytes after `stop`. The total number of bytes passed to `crc` is at most a small multiple of the input
 * size.
 */
export function classifyTail(bytes: Uint8Array, stop: ReadStop, crc: typeof crc32c = crc32c): Tail {
  const { offset, reason } = stop;
  const records = new TailRecords(bytes, offset, crc);
  // A file has its full size, in whole sectors, before a group is written. So no crash cuts off a sector or a record.
  if (records.isCutOff(offset)) return { kind: "corrupt", reason: "the file ends within a record" };
  if (bytes.length % SECTOR_BYTES !== 0 && nextSector(offset) > bytes.length) {
    return { kind: "corrupt", reason: "the file ends within a sector" };
  }
  if (isZero(bytes, offset, bytes.length)) return { kind: "clean" };
  // Every record has a payload, so a header with only zeros after it was never a complete record.
  if (
    nextSector(offset + SEALED_BYTES) <= bytes.length &&
    isZero(bytes, offset + SEALED_BYTES, bytes.length)
  ) {
    return { kind: "torn" };
  }
  const laterGroupOffset = records.findLaterGroup();
  if (laterGroupOffset !== undefined) {
    return { kind: "corrupt", reason: `${reason}, but the log continues at ${laterGroupOffset}` };
  }
  return isFirstSectorLost(bytes, stop, records) || isAnySectorLost(bytes, offset, records)
    ? { kind: "torn" }
    : { kind: "corrupt", reason };
}

/**
 * Detects a lost sector that looks like padding. If the last good record ends with zeros in a lost sector, it still
 * matches its checksum, and the rest of the sector looks like the padding that ends a group. After real padding,
 * however, the next sector would start a new group.
 */
function isFirstSectorLost(bytes: Uint8Array, stop: ReadStop, records: TailRecords): boolean {
  const sector = stop.offset - SECTOR_BYTES;
  return (
    stop.offset % SECTOR_BYTES === 0 &&
    stop.goodEnd > sector &&
    stop.goodEnd < stop.offset &&
    isZero(bytes, sector, stop.offset) &&
    !records.isGroupStart(stop.offset, stop.chain)
  );
}

/** Reports whether a sector of the bad record at `offset` reads as zeros but was written with other data. */
function isAnySectorLost(bytes: Uint8Array, offset: number, records: TailRecords): boolean {
  const isLost = (start: number): boolean =>
    isZero(bytes, start, Math.min(start + SECTOR_BYTES, bytes.length));
  // A record's first sector is never all zeros, and neither is a sector that its header extends into.
  if (offset % SECTOR_BYTES === 0 && isLost(offset)) return true;
  const next = nextSector(offset);
  if (offset + SEALED_BYTES > next && isLost(next)) return true;
  // At this point the whole header was written, though it may be corrupt.
  const end = records.recordEnd(offset);
  if (end === undefined) return false;
  const seal = records.sealAt(offset);
  const zeroSectors = countZeroSectors(bytes, offset, end);
  return seal.kind === "none"
    ? zeroSectors > 0 && !records.matchesWithinOneBit(offset, end)
    : seal.kind === "intact" && zeroSectors > seal.zeroSectors;
}

/** Examines the records after the offset at which reading stopped, independently of the earlier records. */
class TailRecords {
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

  isCutOff(offset: number): boolean {
    const hasHeader = offset + SEALED_BYTES <= this.#bytes.length;
    return (
      hasHeader && this.recordEnd(offset) === undefined && this.sealAt(offset).kind === "intact"
    );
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

/**
 * Reports whether one flipped bit explains the checksum mismatch of the record at `[offset, end)`. Returns false if the
 * bit's sector is all zeros, because a lost sector is then more likely.
 */
function isSingleBitFlip(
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
