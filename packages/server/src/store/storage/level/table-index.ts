/**
 * Locates the blocks of a LevelDB table. The index is searched in its encoded form, so that a large store
 * needs no object per block.
 */
import { unpooled } from "@kvorum/proto";
import { readFully } from "../../../base/env/file-io.ts";
import type { File } from "../../../base/env/file-system.ts";
import { compareAt, compareBytes } from "../../../base/lib/bytes.ts";
import { VarintReader } from "../../../base/lib/varint.ts";
import { maskedCrc32c } from "../lsm/masked-crc.ts";
import { decodeBlockEntries } from "./entries.ts";
import { FOOTER_BYTES } from "./table-builder.ts";
import { parseFooter } from "./table-check.ts";

/** Size of the trailer of an internal key: kind and sequence number. */
const KEY_TRAILER_BYTES = 8;
const RESTART_BYTES = 4;
/** Size of a block trailer: compression type and checksum. */
export const TRAILER_BYTES = 5;

export interface BlockHandle {
  readonly offset: number;
  /** Excludes the trailer. */
  readonly bytes: number;
}

export class TableIndex {
  /** The lowest key that may be looked up. */
  readonly first: Uint8Array;
  readonly #index: Buffer;
  readonly #count: number;
  /** The index entry that covers `first`. */
  #firstEntry = 0;
  /** Length of the prefix shared by `first` and the keys of all later entries. */
  #commonPrefixLength = 0;

  private constructor(index: Buffer, first: Uint8Array) {
    this.#index = index;
    this.#count = index.readUInt32LE(index.length - RESTART_BYTES);
    this.first = first;
    this.#firstEntry = this.#findEntry(first);
    this.#commonPrefixLength = this.#computeCommonPrefix();
  }

  get bytes(): number {
    return this.#index.length;
  }

  /**
   * Resolves to "incomplete" if the table is still being written, and to undefined if it is corrupt or has no
   * usable block with keys ≥ `from`.
   */
  static async read(file: File, from: Uint8Array): Promise<TableIndex | "incomplete" | undefined> {
    const { size } = await file.stat();
    const footerStart = size - FOOTER_BYTES;
    if (footerStart < 0) return "incomplete";
    const footer = parseFooter(await readAt(file, footerStart, FOOTER_BYTES), footerStart);
    if (footer === undefined) return "incomplete";
    const { offset, bytes } = footer.index;
    const index = await readAt(file, offset, bytes + TRAILER_BYTES);
    if (maskedCrc32c(index, 0, bytes + 1) !== index.readUInt32LE(bytes + 1)) return undefined;
    const table = new TableIndex(index.subarray(0, bytes), from);
    const handle = table.find(from);
    if (handle === undefined) return undefined;
    const entries = decodeBlockEntries(await readAt(file, handle.offset, handle.bytes)) ?? [];
    const first = entries.find(({ key }) => compareBytes(key, from) >= 0);
    return first === undefined ? undefined : new TableIndex(table.#index, unpooled(first.key));
  }

  /** Returns the only block that can contain the key, or undefined if all keys are below it. */
  find(key: Uint8Array): BlockHandle | undefined {
    const entry = this.#findEntry(key);
    if (entry === this.#count) return undefined;
    const reader = new VarintReader(this.#index, this.#entryOffset(entry));
    reader.next();
    const unshared = reader.next();
    reader.next();
    reader.pos += unshared;
    return { offset: reader.next(), bytes: reader.next() };
  }

  /** Returns the position of the first entry ≥ `key`. `key` must not be below `first`. */
  #findEntry(key: Uint8Array): number {
    // Rule out keys above the last entry. All other keys start with the common prefix, so the search can skip those
    // bytes.
    if (this.#compare(this.#count - 1, key, 0) < 0) return this.#count;
    const from = this.#commonPrefixLength;
    let low = this.#firstEntry;
    let high = this.#count - 1;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#compare(middle, key, from) < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** Compares an entry's key, an upper bound of its block, with `key`. The first `from` bytes are known to match. */
  #compare(entry: number, key: Uint8Array, from: number): number {
    const offset = this.#entryOffset(entry);
    const unshared = this.#index[offset + 1]!;
    // The three lengths are one byte each, unless the key is long.
    if (unshared < 128) {
      return compareAt(this.#index, offset + 3, unshared - KEY_TRAILER_BYTES, key, from);
    }
    const reader = new VarintReader(this.#index, offset + 1);
    const length = reader.next() - KEY_TRAILER_BYTES;
    reader.next();
    return compareAt(this.#index, reader.pos, length, key, from);
  }

  #computeCommonPrefix(): number {
    const offset = this.#entryOffset(this.#count - 1);
    // Skip this optimization for long keys.
    if (this.#index[offset + 1]! >= 128) return 0;
    return commonPrefixLength(
      this.#index,
      offset + 3,
      this.#index[offset + 1]! - KEY_TRAILER_BYTES,
      this.first,
      0,
    );
  }

  /** Returns an entry's offset. In an index block every entry is a restart point, so its key is stored in full. */
  #entryOffset(entry: number): number {
    const restarts = this.#index.length - RESTART_BYTES * (this.#count + 1);
    return this.#index.readUInt32LE(restarts + RESTART_BYTES * entry);
  }
}

/**
 * Finds the newest value of a key in a table block. Returns undefined if the key is absent or deleted, or if
 * the block is corrupt.
 */
export function findValueInBlock(
  bytes: Buffer,
  { offset: start, bytes: length }: BlockHandle,
  key: Uint8Array,
): Uint8Array | undefined {
  const end = start + length;
  // Kvorum never writes compressed blocks.
  if (end >= bytes.length || bytes[end] !== 0) return undefined;
  const reader = new VarintReader(bytes, start);
  /** Length of the common prefix of the previous key and `key`. */
  let matched = 0;
  const entriesEnd = end - RESTART_BYTES * (bytes.readUInt32LE(end - RESTART_BYTES) + 1);
  while (reader.pos < entriesEnd) {
    const [shared, unshared, valueBytes] = [reader.next(), reader.next(), reader.next()];
    const valueStart = reader.pos + unshared;
    if (Math.min(shared, unshared, valueBytes) < 0 || valueStart + valueBytes > entriesEnd) break;
    if (shared <= matched) {
      matched = shared + commonPrefixLength(bytes, reader.pos, unshared, key, shared);
      const isKey = matched === key.length && shared + unshared === key.length + KEY_TRAILER_BYTES;
      if (isKey) {
        const isValue = bytes[valueStart - KEY_TRAILER_BYTES] === 1;
        return isValue ? bytes.subarray(valueStart, valueStart + valueBytes) : undefined;
      }
    }
    reader.pos = valueStart + valueBytes;
  }
  return undefined;
}

/** Returns the length of the common prefix of `bytes` from `start` and `key` from `offset`. */
function commonPrefixLength(
  bytes: Uint8Array,
  start: number,
  length: number,
  key: Uint8Array,
  offset: number,
): number {
  const limit = Math.min(length, key.length - offset);
  let count = 0;
  while (count < limit && bytes[start + count] === key[offset + count]) {
    count++;
  }
  return count;
}

async function readAt(file: File, offset: number, length: number): Promise<Buffer> {
  const bytes = Buffer.alloc(length);
  await readFully(file, bytes, offset);
  return bytes;
}
