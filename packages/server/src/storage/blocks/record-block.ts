/**
 * A block packs adjacent records of the key-value bucket into one engine value, because the engine's cost
 * grows with the number of entries. Each record has its own checksum, which covers the bucket, the lengths,
 * the key and the value.
 *
 *     block    record …          in key order; stored under the first record's key, or a lower one
 *     record   u16 key bytes · u32 value bytes · key · value · u32 CRC-32C
 */
import { asBuffer, compareBytes, copyBytes, getUint32, putUint32 } from "../../lib/bytes.ts";
import { crc32c } from "../../lib/crc32c.ts";
import { EntrySlice } from "../../lib/entry-slice.ts";
import type { SlabArena } from "../../lib/slab-arena.ts";
import { buckets } from "../buckets.ts";

const HEADER_BYTES = 6;
const CHECKSUM_BYTES = 4;
/** Bytes per record in addition to its key and value. */
export const RECORD_OVERHEAD_BYTES: number = HEADER_BYTES + CHECKSUM_BYTES;
/**
 * The block size limit. A larger record gets its own block. With LevelDB's overhead, a block stays within the
 * 4096 bytes that LevelDB writes at a time.
 */
export const BLOCK_BYTES = 4032;

const SEED = crc32c(Uint8Array.of(buckets.keyValue));

/** Writes a record without its checksum and returns the end offset. */
export function writeRecord(
  into: Uint8Array,
  start: number,
  key: Uint8Array,
  value: Uint8Array,
): number {
  const keyAt = writeHeader(into, start, key.length, value.length);
  into.set(key, keyAt);
  into.set(value, keyAt + key.length);
  return start + RECORD_OVERHEAD_BYTES + key.length + value.length;
}

/** Writes a record's header and returns the offset of its key. */
export function writeHeader(
  into: Uint8Array,
  start: number,
  keyBytes: number,
  valueBytes: number,
): number {
  into[start] = keyBytes >>> 8;
  into[start + 1] = keyBytes;
  putUint32(into, start + 2, valueBytes);
  return start + HEADER_BYTES;
}

/** Writes the checksums of the records in [start, end). */
export function sealRecords(bytes: Uint8Array, start: number, end: number): void {
  for (let at = start; at < end; ) {
    at = sealRecord(bytes, at);
  }
}

/** Writes the checksum of the record at `start` and returns the record's end offset. */
export function sealRecord(bytes: Uint8Array, start: number): number {
  const end = recordEnd(bytes, start);
  const checksumAt = end - CHECKSUM_BYTES;
  putUint32(bytes, checksumAt, crc32c(bytes, SEED, start, checksumAt));
  return end;
}

export function recordEnd(bytes: Uint8Array, start: number): number {
  const valueLength = getUint32(bytes, start + 2);
  return start + RECORD_OVERHEAD_BYTES + keyLengthAt(bytes, start) + valueLength;
}

/** Compares the record's key with `key`. Returns a negative number, zero or a positive number. */
export function compareRecord(bytes: Uint8Array, start: number, key: Uint8Array): number {
  const keyStart = start + HEADER_BYTES;
  const keyLength = keyLengthAt(bytes, start);
  const common = Math.min(keyLength, key.length);
  for (let at = 0; at < common; at++) {
    const difference = bytes[keyStart + at]! - key[at]!;
    if (difference !== 0) return difference;
  }
  return keyLength - key.length;
}

/** A copy of the record's key. */
export function recordKey(bytes: Uint8Array, start: number): Uint8Array {
  const keyStart = start + HEADER_BYTES;
  return copyBytes(bytes.subarray(keyStart, keyStart + keyLengthAt(bytes, start)));
}

/** A copy of the record's value. */
export function recordValue(bytes: Uint8Array, start: number): Uint8Array {
  const end = recordEnd(bytes, start) - CHECKSUM_BYTES;
  return copyBytes(bytes.subarray(start + HEADER_BYTES + keyLengthAt(bytes, start), end));
}

/**
 * Returns a view of the value of `key`, or undefined if the record is missing or corrupt. In an intact block,
 * only that record's checksum is verified.
 */
export function findInBlock(block: Uint8Array, key: Uint8Array): Uint8Array | undefined {
  for (let at = 0; at + RECORD_OVERHEAD_BYTES <= block.length; at = recordEnd(block, at)) {
    if (isKey(block, at, key) && intactEnd(block, at) > 0) {
      const valueStart = at + HEADER_BYTES + keyLengthAt(block, at);
      return block.subarray(valueStart, recordEnd(block, at) - CHECKSUM_BYTES);
    }
  }
  // A corrupt length in an earlier record may have made the search skip this one.
  const reader = new BlockReader(block);
  for (let record = reader.next(); record !== undefined; record = reader.next()) {
    if (compareBytes(record.key, key) === 0) return record.value;
  }
  return undefined;
}

export function isIntactBlock(block: Uint8Array): boolean {
  let at = 0;
  for (let end = intactEnd(block, at); end > 0; end = intactEnd(block, at)) at = end;
  return at === block.length;
}

/** Iterates over the intact records of a block. */
export class BlockReader {
  /** True if any corrupt record has been skipped. */
  hasCorrupt = false;
  readonly #bytes: Buffer;
  #at = 0;

  constructor(block: Uint8Array) {
    this.#bytes = asBuffer(block);
  }

  /** Returns the next intact record as a view into the block, or undefined at the end. */
  next(): EntrySlice | undefined {
    const bytes = this.#bytes;
    let start = this.#at;
    let end = intactEnd(bytes, start);
    while (end === 0) {
      if (start === bytes.length) return undefined;
      this.hasCorrupt = true;
      start = corruptEnd(bytes, start);
      end = intactEnd(bytes, start);
    }
    this.#at = end;
    const keyStart = start + HEADER_BYTES;
    const valueStart = keyStart + keyLengthAt(bytes, start);
    return new EntrySlice(bytes, keyStart, valueStart, end - CHECKSUM_BYTES);
  }
}

/**
 * Returns a copy of the block, allocated in `arena`, without the records whose latin1 keys are in `dropped`.
 * The other records keep their checksums, so corrupt ones remain detectably corrupt.
 */
export function withoutRecords(
  block: Uint8Array,
  dropped: ReadonlySet<string>,
  arena: SlabArena,
): Uint8Array {
  const bytes = asBuffer(block);
  /** Start and end offsets of each run of surviving records. */
  const kept: number[] = [];
  let keptBytes = 0;
  for (let at = 0; at < bytes.length; ) {
    const end = intactEnd(bytes, at) || corruptEnd(bytes, at);
    const keyStart = at + HEADER_BYTES;
    if (!dropped.has(bytes.toString("latin1", keyStart, keyStart + keyLengthAt(bytes, at)))) {
      if (kept.at(-1) === at) {
        kept[kept.length - 1] = end;
      } else {
        kept.push(at, end);
      }
      keptBytes += end - at;
    }
    at = end;
  }
  const rewritten = arena.allocate(keptBytes);
  for (let run = 0, at = 0; run < kept.length; run += 2) {
    at += bytes.copy(rewritten, at, kept[run], kept[run + 1]);
  }
  return rewritten;
}

function keyLengthAt(bytes: Uint8Array, start: number): number {
  return (bytes[start]! << 8) | bytes[start + 1]!;
}

/** Returns the end offset of the record at `start`, or 0 if it is corrupt or absent. */
function intactEnd(block: Uint8Array, start: number): number {
  if (start + RECORD_OVERHEAD_BYTES > block.length) return 0;
  const end = recordEnd(block, start);
  if (end > block.length) return 0;
  const checksumAt = end - CHECKSUM_BYTES;
  return crc32c(block, SEED, start, checksumAt) === getUint32(block, checksumAt) ? end : 0;
}

/** Returns the end of a corrupt record: the start of the next intact one, or the end of the block. */
function corruptEnd(block: Uint8Array, start: number): number {
  // A block this large has only one record.
  if (block.length > BLOCK_BYTES) return block.length;
  // The lengths in a corrupt record are usually still correct.
  const end = start + RECORD_OVERHEAD_BYTES > block.length ? 0 : recordEnd(block, start);
  if (end > 0 && (end === block.length || intactEnd(block, end) > 0)) return end;
  let at = start + 1;
  while (at < block.length && (keyLengthAt(block, at) === 0 || intactEnd(block, at) === 0)) {
    at++;
  }
  return at;
}

/** Compares backward, because the revisions in a block differ in their last bytes. */
function isKey(block: Uint8Array, start: number, key: Uint8Array): boolean {
  let at = keyLengthAt(block, start) - 1;
  if (at !== key.length - 1) return false;
  const keyStart = start + HEADER_BYTES;
  while (at >= 0 && block[keyStart + at] === key[at]) {
    at--;
  }
  return at < 0;
}
