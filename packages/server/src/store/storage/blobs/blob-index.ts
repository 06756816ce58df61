/**
 * Locates the record blocks that are stored in blob files. The index is held in memory in the same pages that the
 * `blobIndex` bucket stores, so that a block costs no heap object and a read needs no engine lookup:
 *
 *     page     entry …                                             in key order; stored under the first key
 *     entry    engine key (18 bytes) · u32 file number · u32 offset · u32 length
 *
 * An index is immutable. An edit returns a new one that shares the unchanged pages, so a snapshot costs nothing.
 */
import { compareAt, getUint32, putUint32 } from "../../../base/lib/bytes.ts";
import { engineKey } from "../bucket-iterator.ts";
import { buckets } from "../buckets.ts";
import { sealValue } from "../checked-value.ts";
import type { KeyBounds, ListBatch } from "../engine.ts";

/** A bucket number and a revision. */
const KEY_BYTES = 18;
const ENTRY_BYTES = KEY_BYTES + 12;
/** A full page is about the size of a record block. */
const PAGE_BYTES_MAX = 128 * ENTRY_BYTES;
const INTERPOLATED_PROBES_MAX = 4;
/** The default of `--max-txn-ops`. */
const TYPICAL_TXN_OPS_MAX = 128;
const EXCESS_MISSES_MAX = 8;

/** Entries to visit per event-loop iteration, about a millisecond of work. */
export const ENTRIES_PER_SLICE = 8192;

export interface BlobHandle {
  readonly file: number;
  readonly offset: number;
  readonly length: number;
}

export interface BlobEntry extends BlobHandle {
  readonly key: Uint8Array;
}

/** Sets the location of a block, or removes it if `handle` is undefined. */
export interface BlobChange {
  readonly key: Uint8Array;
  readonly handle: BlobHandle | undefined;
}

/** True for the keys that an index can hold. */
export function isBlobKey(key: Uint8Array): boolean {
  return key[0] === buckets.keyValue && key.length === KEY_BYTES;
}

export class BlobIndex {
  readonly #pages: readonly Buffer[];
  /** The first key of each page. Searching these avoids a cache miss for every page. */
  readonly #firstKeys: Buffer;
  /** Their ranks. Each is 0 until a search has decoded it. */
  #firstRanks: Float64Array | undefined = undefined;

  /** The pages must be sorted and not empty. */
  constructor(pages: readonly Buffer[], firstKeys: Buffer = Buffer.concat(pages.map(firstKey))) {
    this.#pages = pages;
    this.#firstKeys = firstKeys;
  }

  get isEmpty(): boolean {
    return this.#pages.length === 0;
  }

  /** True if `key` is greater than every key in the index. */
  endsBefore(key: Uint8Array): boolean {
    const page = this.#pages.at(-1);
    return page === undefined || compareAt(page, page.length - ENTRY_BYTES, KEY_BYTES, key, 0) < 0;
  }

  find(key: Uint8Array): BlobHandle | undefined {
    return isBlobKey(key) ? this.#findRevision(key, 1) : undefined;
  }

  /** Like `find`, for keys without the bucket. It stops early if most of them are absent. */
  findBlocks(keys: readonly Uint8Array[]): (BlobHandle | undefined)[] {
    const handles: (BlobHandle | undefined)[] = [];
    let missesLeft = EXCESS_MISSES_MAX;
    for (const key of keys) {
      const handle = key.length === KEY_BYTES - 1 ? this.#findRevision(key, 0) : undefined;
      missesLeft += handle === undefined ? -1 : 1;
      if (missesLeft === 0) break;
      handles.push(handle);
    }
    return handles;
  }

  /** Starts at an interpolated position in the page, because each probe of a binary search would miss the CPU's cache. */
  #findRevision(key: Uint8Array, keyStart: number): BlobHandle | undefined {
    const firstKeys = this.#firstKeys;
    const ranks = (this.#firstRanks ??= new Float64Array(this.#pages.length));
    const rank = rankAt(key, keyStart);
    let count = 0;
    for (let high = ranks.length; count < high;) {
      const middle = (count + high) >>> 1;
      const start = middle * KEY_BYTES;
      const middleRank = (ranks[middle] ||= rankAt(firstKeys, start + 1));
      const order = middleRank - rank;
      if ((order || compareRevision(firstKeys, start, rank, key, keyStart)) <= 0)
        count = middle + 1;
      else high = middle;
    }
    if (count === 0) return undefined;
    const page = this.#pages[count - 1]!;
    const first = ranks[count - 1]!;
    const last = count < ranks.length ? ranks[count]! : first;
    let low = 0;
    let high = page.length / ENTRY_BYTES;
    const density = last > first ? high / (last - first) : 0;
    let guess = Math.round((rank - first) * density);
    for (let probes = 0; low < high; probes++) {
      const isGuessed = probes < INTERPOLATED_PROBES_MAX && density > 0;
      const entry = isGuessed ? Math.max(low, Math.min(guess, high - 1)) : (low + high) >>> 1;
      const order = compareRevision(page, entry * ENTRY_BYTES, rank, key, keyStart);
      if (order === 0) return decodeHandle(page, entry * ENTRY_BYTES);
      if (order < 0) low = entry + 1;
      else high = entry;
      guess = entry - Math.round(order * density);
    }
    return undefined;
  }

  /** Yields the entries in a key range, in order. */
  *entries({ gte, lt }: KeyBounds = {}): Generator<BlobEntry, undefined> {
    const first = gte === undefined ? 0 : this.#findPage(gte);
    for (let position = first; position < this.#pages.length; position++) {
      const page = this.#pages[position]!;
      const from = gte !== undefined && position === first ? seek(page, gte) : 0;
      for (let start = from; start < page.length; start += ENTRY_BYTES) {
        if (lt !== undefined && compareAt(page, start, KEY_BYTES, lt, 0) >= 0) return;
        const { file, offset, length } = decodeHandle(page, start);
        yield { key: page.subarray(start, start + KEY_BYTES), file, offset, length };
      }
    }
  }

  /** Yields the entries of one file, whose keys are from `first` up to and including `last`, a page at a time. */
  *entriesOfFile(file: number, first: Uint8Array, last: Uint8Array): Generator<BlobEntry[]> {
    for (const page of this.#pages.slice(this.#findPage(first), this.#findPage(last) + 1)) {
      yield filterByFile(page, file);
    }
  }

  /**
   * Returns the index after `changes`, whose keys must be increasing. Adds the page writes to `batch`, and the former
   * locations of the changed blocks to `replaced`.
   */
  edit(changes: readonly BlobChange[], batch: ListBatch, replaced: BlobHandle[] = []): BlobIndex {
    const pages: Buffer[] = [];
    // Unchanged pages are not touched, because a large index has thousands.
    const firstKeys: Buffer[] = [];
    const added = new Set<Buffer>();
    let position = 0;
    const keepUpTo = (end: number): void => {
      if (position >= end) return;
      firstKeys.push(this.#firstKeys.subarray(position * KEY_BYTES, end * KEY_BYTES));
      while (position < end) pages.push(this.#pages[position++]!);
    };
    for (const [target, group] of this.#groupByPage(changes)) {
      keepUpTo(target);
      const page = this.#pages[position++] ?? Buffer.alloc(0);
      if (page.length > 0) batch.delete(pageKey(page));
      let entries = applyChanges(page, group, replaced);
      const previous = pages.at(-1);
      if (previous !== undefined && previous.length + entries.length <= PAGE_BYTES_MAX) {
        // The merged page has the first key of `previous`, and so overwrites it.
        added.delete(previous);
        entries = Buffer.concat([pages.pop()!, entries]);
        const keys = firstKeys.pop()!;
        if (keys.length > KEY_BYTES) firstKeys.push(keys.subarray(0, -KEY_BYTES));
      }
      for (const piece of splitIntoPages(entries)) {
        pages.push(piece);
        firstKeys.push(firstKey(piece));
        added.add(piece);
      }
    }
    keepUpTo(this.#pages.length);
    // The puts follow the deletes, because a new page usually has the key of the page that it replaces.
    for (const page of added) batch.put(pageKey(page), sealValue(pageKey(page), page));
    return new BlobIndex(pages, Buffer.concat(firstKeys));
  }

  #groupByPage(changes: readonly BlobChange[]): Map<number, BlobChange[]> {
    const groups = new Map<number, BlobChange[]>();
    let position = 0;
    for (const change of changes) {
      // The keys increase, so a search is needed only for one that has reached the next page.
      const next = (position + 1) * KEY_BYTES;
      if (
        next < this.#firstKeys.length &&
        compareAt(this.#firstKeys, next, KEY_BYTES, change.key, 0) <= 0
      ) {
        position = this.#findPage(change.key);
      }
      groups.getOrInsert(position, []).push(change);
    }
    return groups;
  }

  /** Returns the position of the only page that can hold `key`. */
  #findPage(key: Uint8Array): number {
    const start = seek(this.#firstKeys, key, KEY_BYTES);
    return Math.max(0, start / KEY_BYTES - (isEntryOf(this.#firstKeys, start, key) ? 0 : 1));
  }
}

/** Maps revisions to numbers that never decrease, and are about evenly spaced within a transaction too. */
function rankAt(bytes: Uint8Array, start: number): number {
  const main = getUint32(bytes, start) * 2 ** 32 + getUint32(bytes, start + 4);
  return main + Math.min(getUint32(bytes, start + 13) / TYPICAL_TXN_OPS_MAX, 1);
}

/** Compares the entry at `start` with a revision. Returns the difference of their ranks unless that is 0. */
function compareRevision(
  bytes: Buffer,
  start: number,
  rank: number,
  key: Uint8Array,
  keyStart: number,
): number {
  let order = rankAt(bytes, start + 1) - rank;
  for (let i = 1; order === 0 && i < KEY_BYTES; i++)
    order = bytes[start + i]! - key[keyStart + i - 1]!;
  return order;
}

function filterByFile(page: Buffer, file: number): BlobEntry[] {
  const entries: BlobEntry[] = [];
  for (let start = 0; start < page.length; start += ENTRY_BYTES) {
    if (getUint32(page, start + KEY_BYTES) !== file) continue;
    const { offset, length } = decodeHandle(page, start);
    entries.push({ key: page.subarray(start, start + KEY_BYTES), file, offset, length });
  }
  return entries;
}

function applyChanges(
  page: Buffer,
  changes: readonly BlobChange[],
  replaced: BlobHandle[],
): Buffer {
  const result = Buffer.allocUnsafe(page.length + changes.length * ENTRY_BYTES);
  let copied = 0;
  let length = 0;
  for (const { key, handle } of changes) {
    const start = copied === page.length || isEntryOf(page, copied, key) ? copied : seek(page, key);
    if (start > copied) length += page.copy(result, length, copied, start);
    copied = isEntryOf(page, start, key) ? start + ENTRY_BYTES : start;
    if (copied > start) replaced.push(decodeHandle(page, start));
    if (handle === undefined) continue;
    result.set(key, length);
    putUint32(result, length + KEY_BYTES, handle.file);
    putUint32(result, length + KEY_BYTES + 4, handle.offset);
    putUint32(result, length + KEY_BYTES + 8, handle.length);
    length += ENTRY_BYTES;
  }
  return result.subarray(0, length + page.copy(result, length, copied));
}

/** Each page gets its own memory, because it may live long and must not retain a larger buffer. */
function* splitIntoPages(entries: Buffer): Generator<Buffer> {
  for (let start = 0; start < entries.length; start += PAGE_BYTES_MAX) {
    const page = Buffer.allocUnsafeSlow(Math.min(PAGE_BYTES_MAX, entries.length - start));
    entries.copy(page, 0, start);
    yield page;
  }
}

function firstKey(page: Buffer): Buffer {
  return page.subarray(0, KEY_BYTES);
}

function pageKey(page: Buffer): Uint8Array {
  return engineKey(buckets.blobIndex, page.subarray(1, KEY_BYTES));
}

/** Returns the offset of the first entry at or above `key`, or the end of the page. */
function seek(page: Buffer, key: Uint8Array, entryBytes = ENTRY_BYTES): number {
  let low = 0;
  let high = page.length / entryBytes;
  // The bytes that the key shares with the first and the last entry are shared by all, and are most of a revision.
  const last = page.length - entryBytes;
  const limit = high === 0 ? 0 : Math.min(KEY_BYTES, key.length);
  let shared = 0;
  while (shared < limit && page[shared] === key[shared] && page[last + shared] === key[shared]) {
    shared++;
  }
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (compareAt(page, middle * entryBytes, KEY_BYTES, key, shared) < 0) low = middle + 1;
    else high = middle;
  }
  return low * entryBytes;
}

function isEntryOf(page: Buffer, start: number, key: Uint8Array): boolean {
  return start < page.length && compareAt(page, start, KEY_BYTES, key, 0) === 0;
}

function decodeHandle(page: Buffer, start: number): BlobHandle {
  return {
    file: getUint32(page, start + KEY_BYTES),
    offset: getUint32(page, start + KEY_BYTES + 4),
    length: getUint32(page, start + KEY_BYTES + 8),
  };
}
