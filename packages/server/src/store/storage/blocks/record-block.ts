/**
 * A block packs adjacent records of the key-value bucket into one engine value, because the engine's cost grows with
 * the number of entries. Each record has its own checksum, which covers the bucket, the lengths, the key and the value.
 *
 *     block    record …          in key order; stored under the first record's key, or a lower one
 *     record   u16 key bytes · u32 value bytes · key · value · u32 CRC-32C
 */
import {
  toBuffer,
  compareAt,
  compareBytes,
  copyBytes,
  getUint32,
  putUint32,
} from "../../../base/lib/bytes.ts";
import { crc32c } from "../../../base/lib/crc32c.ts";
import { combineCrc32c } from "../../../base/lib/crc32c-ranges.ts";
import { EntrySlice } from "../../../base/lib/entry-slice.ts";
import type { SlabArena } from "../../../base/lib/slab-arena.ts";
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
/** Deriving a checksum takes as long as computing one over this many bytes. */
const DERIVED_CRC_BYTES_MIN = 128;

const SEED = crc32c(Uint8Array.of(buckets.keyValue));

/** Writes a record without its checksum and returns the end offset. */
export function writeRecord(
  target: Uint8Array,
  start: number,
  key: Uint8Array,
  value: Uint8Array,
): number {
  const keyOffset = writeHeader(target, start, key.length, value.length);
  target.set(key, keyOffset);
  target.set(value, keyOffset + key.length);
  return start + RECORD_OVERHEAD_BYTES + key.length + value.length;
}

/** Writes a record's header and returns the offset of its key. */
export function writeHeader(
  target: Uint8Array,
  start: number,
  keyBytes: number,
  valueBytes: number,
): number {
  target[start] = keyBytes >>> 8;
  target[start + 1] = keyBytes;
  putUint32(target, start + 2, valueBytes);
  return start + HEADER_BYTES;
}

/** Writes the checksums of the records in [start, end). */
export function sealRecords(bytes: Uint8Array, start: number, end: number): void {
  for (let pos = start; pos < end;) {
    pos = sealRecord(bytes, pos);
  }
}

/** Writes the checksum of the record at `start` and returns the record's end offset. */
export function sealRecord(bytes: Uint8Array, start: number): number {
  const end = recordEnd(bytes, start);
  const checksumOffset = end - CHECKSUM_BYTES;
  putUint32(bytes, checksumOffset, crc32c(bytes, SEED, start, checksumOffset));
  return end;
}

export function recordEnd(bytes: Uint8Array, start: number): number {
  const valueLength = getUint32(bytes, start + 2);
  return start + RECORD_OVERHEAD_BYTES + keyLengthAt(bytes, start) + valueLength;
}

/** Compares the record's key with `key`. Returns a negative number, zero or a positive number. */
export function compareRecord(bytes: Uint8Array, start: number, key: Uint8Array): number {
  return compareAt(bytes, start + HEADER_BYTES, keyLengthAt(bytes, start), key, 0);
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
  return new BlockCursor(block).find(key);
}

/** Looks up records in one block. Keys in ascending order take a single pass over it. */
export class BlockCursor {
  readonly #block: Uint8Array;
  /** The end of the last record found. */
  #pos = 0;

  constructor(block: Uint8Array) {
    this.#block = block;
  }

  /** Like `findInBlock`, but searches only after the last record found, and may miss one after a corrupt record. */
  findNext(key: Uint8Array): Uint8Array | undefined {
    const block = this.#block;
    const lastStart = block.length - RECORD_OVERHEAD_BYTES;
    for (let pos = this.#pos; pos <= lastStart; pos = recordEnd(block, pos)) {
      const end = hasKey(block, pos, key) ? intactRecordEnd(block, pos) : 0;
      if (end === 0) continue;
      this.#pos = end;
      return block.subarray(pos + HEADER_BYTES + key.length, end - CHECKSUM_BYTES);
    }
    return undefined;
  }

  /** Like `findInBlock`. */
  find(key: Uint8Array): Uint8Array | undefined {
    this.#pos = 0;
    const value = this.findNext(key);
    if (value !== undefined) return value;
    // A corrupt length in an earlier record may have made the search skip this one.
    const reader = new BlockReader(this.#block);
    for (let record = reader.next(); record !== undefined; record = reader.next()) {
      if (compareBytes(record.key, key) === 0) return record.value;
    }
    return undefined;
  }
}

export function isIntactBlock(block: Uint8Array): boolean {
  let pos = 0;
  for (let end = intactRecordEnd(block, pos); end > 0; end = intactRecordEnd(block, pos)) pos = end;
  return pos === block.length;
}

/** Iterates over the intact records of a block. */
export class BlockReader {
  /** True if any corrupt record has been skipped. */
  hasCorrupt = false;
  readonly #bytes: Buffer;
  #pos = 0;

  constructor(block: Uint8Array) {
    this.#bytes = toBuffer(block);
  }

  /** Returns the next intact record as a view into the block, or undefined at the end. */
  next(): EntrySlice | undefined {
    const bytes = this.#bytes;
    let start = this.#pos;
    let end = intactRecordEnd(bytes, start);
    while (end === 0) {
      if (start === bytes.length) return undefined;
      this.hasCorrupt = true;
      start = corruptRecordEnd(bytes, start);
      end = intactRecordEnd(bytes, start);
    }
    this.#pos = end;
    const keyStart = start + HEADER_BYTES;
    const valueStart = keyStart + keyLengthAt(bytes, start);
    return new EntrySlice(bytes, keyStart, valueStart, end - CHECKSUM_BYTES);
  }
}

/**
 * Extends `crc` with the key and value of a record that `BlockReader` has returned. For all but a short one, the result follows
 * from the checksum that the reader has verified, without a second pass over the value.
 */
export function extendCrcWithRecord(crc: number, { bytes, start, end }: EntrySlice): number {
  if (end - start < DERIVED_CRC_BYTES_MIN) return crc32c(bytes, crc, start, end);
  const headerCrc = crc32c(bytes, SEED, start - HEADER_BYTES, start);
  return combineCrc32c((crc ^ headerCrc) >>> 0, getUint32(bytes, end), end - start);
}

/**
 * Returns a copy of the block, allocated in `arena`, without the records whose latin1 keys are in `dropped`.
 * The other records keep their checksums, so corrupt ones remain detectably corrupt.
 */
export function withoutRecords(
  block: Uint8Array,
  dropped: { has(key: string): boolean },
  arena: SlabArena,
): Uint8Array {
  const bytes = toBuffer(block);
  /** Start and end offsets of each run of surviving records. */
  const keptRuns: number[] = [];
  let keptBytes = 0;
  for (let pos = 0; pos < bytes.length;) {
    const end = intactRecordEnd(bytes, pos) || corruptRecordEnd(bytes, pos);
    const keyStart = pos + HEADER_BYTES;
    if (!dropped.has(bytes.toString("latin1", keyStart, keyStart + keyLengthAt(bytes, pos)))) {
      if (keptRuns.at(-1) === pos) {
        keptRuns[keptRuns.length - 1] = end;
      } else {
        keptRuns.push(pos, end);
      }
      keptBytes += end - pos;
    }
    pos = end;
  }
  const rewritten = arena.allocate(keptBytes);
  for (let run = 0, pos = 0; run < keptRuns.length; run += 2) {
    pos += bytes.copy(rewritten, pos, keptRuns[run], keptRuns[run + 1]);
  }
  return rewritten;
}

function keyLengthAt(bytes: Uint8Array, start: number): number {
  return (bytes[start]! << 8) | bytes[start + 1]!;
}

/** Returns the end offset of the record at `start`, or 0 if it is corrupt or absent. */
function intactRecordEnd(block: Uint8Array, start: number): number {
  if (start + RECORD_OVERHEAD_BYTES > block.length) return 0;
  const end = recordEnd(block, start);
  if (end > block.length) return 0;
  const checksumOffset = end - CHECKSUM_BYTES;
  return crc32c(block, SEED, start, checksumOffset) === getUint32(block, checksumOffset) ? end : 0;
}

/** Returns the end of a corrupt record: the start of the next intact one, or the end of the block. */
function corruptRecordEnd(block: Uint8Array, start: number): number {
  // A block this large has only one record.
  if (block.length > BLOCK_BYTES) return block.length;
  // The lengths in a corrupt record are usually still correct.
  const end = start + RECORD_OVERHEAD_BYTES > block.length ? 0 : recordEnd(block, start);
  if (end > 0 && (end === block.length || intactRecordEnd(block, end) > 0)) return end;
  let pos = start + 1;
  while (
    pos < block.length &&
    (keyLengthAt(block, pos) === 0 || intactRecordEnd(block, pos) === 0)
  ) {
    pos++;
  }
  return pos;
}

/** Compares backward, because the revisions in a block differ in their last bytes. */
function hasKey(block: Uint8Array, start: number, key: Uint8Array): boolean {
  let pos = keyLengthAt(block, start) - 1;
  if (pos !== key.length - 1) return false;
  const keyStart = start + HEADER_BYTES;
  while (pos >= 0 && block[keyStart + pos] === key[pos]) {
    pos--;
  }
  return pos < 0;
}
