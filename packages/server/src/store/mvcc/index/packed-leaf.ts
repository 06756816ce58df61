/**
 * An index leaf: up to 64 sorted keys and their histories in one memory region.
 *
 *     table     per key: the entry's offset, and its cache handle (if loaded: −1 − its history index)
 *     entries   concatenated (see `packed-entry.ts`)
 *
 * The history of a key that is in use is loaded into a `KeyIndex`, and its entry is then only a placeholder. The leaf
 * also references these objects, so that scanning it needs no key lookups.
 */
import { copyRange } from "../../../base/lib/bytes.ts";
import {
  BLOCK_KEYS_MAX,
  type BlockStats,
  type BlockWriter,
  type FrozenBlock,
  REVISIONS_MAX,
} from "./frozen-block.ts";
import { ImageError } from "./image-header.ts";
import type { IndexUsage } from "./index-usage.ts";
import { KeyIndex } from "./key-index.ts";
import { KeyRevisions } from "./key-revisions.ts";
import { type LeafAllocator, type Region, REGION_UNIT_BYTES } from "./leaf-allocator.ts";
import { EntryReader, entryBytesMax, PACKED_REVISIONS_MAX, writeEntry } from "./packed-entry.ts";

const TABLE_BYTES = 2 * 4 * BLOCK_KEYS_MAX;
/** A larger leaf is split, because inserting a key moves half of its bytes on average. */
const LEAF_BYTES_MAX = 16 * 1024;
/** Repacking fills leaves to this fraction, so that the next insertions do not split them all. */
const REPACKED_FRACTION = 7 / 8;

/** A group of keys that can be counted without visiting them. */
export interface KeyGroup {
  readonly live: number;
  /** An upper bound on the keys' revisions. */
  readonly maxRevision: number;
}

/** Shared by all leaves, which is safe because they are only used synchronously. */
const reader = new EntryReader();
const revisions = new KeyRevisions(BLOCK_KEYS_MAX);
let scratch = Buffer.allocUnsafeSlow(4096);

export class PackedLeaf implements BlockStats {
  /** The inclusive lower bound of this leaf's keys. All keys of the previous leaf are below it. */
  readonly lowerBound: string;
  size = 0;
  /** Number of live keys, excluding loaded ones. */
  live = 0;
  loaded = 0;
  hasLeases = false;
  /** An upper bound on the revisions in the leaf, excluding those of loaded keys. */
  maxRevision = 0;
  readonly #allocator: LeafAllocator;
  #region: Region = NO_REGION;
  /** Total size of the entries. */
  #used = 0;
  /** The loaded histories. Free slots are undefined. */
  #histories: (KeyIndex | undefined)[] = NO_HISTORIES;

  constructor(lowerBound: string, allocator: LeafAllocator) {
    this.lowerBound = lowerBound;
    this.#allocator = allocator;
  }

  /** Copies a block into an empty leaf, and adds its keys to `usage`. */
  fill(block: FrozenBlock, maxRevision: number, usage: IndexUsage): void {
    this.#reserve(block.bytes.length);
    this.#used = block.bytes.length;
    this.size = block.size;
    this.live = block.live;
    this.hasLeases = block.hasLeases;
    this.maxRevision = maxRevision;
    const { bytes, words, start } = this.#region;
    const table = start >>> 2;
    const entries = start + TABLE_BYTES;
    bytes.set(block.bytes, entries);
    reader.open(bytes, entries);
    for (let slot = 0; slot < block.size; slot++) {
      words[table + slot] = reader.offset - entries;
      words[table + BLOCK_KEYS_MAX + slot] = 0;
      const keyLength = reader.skipKey();
      reader.skipHistory();
      usage.count(1, keyLength, reader.revisions, reader.historyBytes);
    }
  }

  /** True if the leaf must be split before another key is added. */
  get isFull(): boolean {
    return this.size === BLOCK_KEYS_MAX || (this.#used > LEAF_BYTES_MAX && this.size > 1);
  }

  /** Returns the key's slot, or −1 − its insertion point if it is absent. */
  find(key: string): number {
    const { bytes, words, start } = this.#region;
    const table = start >>> 2;
    const entries = start + TABLE_BYTES;
    let low = 0;
    let high = this.size;
    // Every key between `low` and `high` shares at least min(lowCommon, highCommon) leading bytes with `key`.
    let lowCommon = 0;
    let highCommon = 0;
    while (low < high) {
      const middle = (low + high) >>> 1;
      let pos = entries + words[table + middle]!;
      let length = bytes[pos++]!;
      if (length > 127) {
        reader.open(bytes, pos - 1);
        length = reader.varint();
        pos = reader.offset;
      }
      const end = length < key.length ? length : key.length;
      let common = lowCommon < highCommon ? lowCommon : highCommon;
      while (common < end && bytes[pos + common] === key.charCodeAt(common)) common++;
      const order =
        common < end ? bytes[pos + common]! - key.charCodeAt(common) : length - key.length;
      if (order === 0) return middle;
      if (order < 0) {
        low = middle + 1;
        lowCommon = common;
      } else {
        high = middle;
        highCommon = common;
      }
    }
    return -1 - low;
  }

  keyAt(slot: number): string {
    this.#seek(slot);
    return reader.key();
  }

  /** Summarizes all keys, including loaded ones. Valid until the next change. */
  get group(): KeyGroup {
    if (this.loaded === 0) return this;
    let { live, maxRevision } = this;
    for (const keyIndex of this.#histories) {
      if (keyIndex === undefined) continue;
      if (!keyIndex.isDeleted) live++;
      if (keyIndex.main > maxRevision) maxRevision = keyIndex.main;
    }
    return { live, maxRevision };
  }

  /** Returns a key's history. Changes to the object are lost unless the key is loaded. */
  historyAt(slot: number): KeyIndex {
    const cacheHandle = this.#region.words[this.#handleIndex(slot)]!;
    if (cacheHandle < 0) return this.#histories[-1 - cacheHandle]!;
    this.#seek(slot);
    reader.skipKey();
    const keyIndex = reader.keyIndex();
    keyIndex.cacheHandle = cacheHandle;
    return keyIndex;
  }

  /** Returns the revisions of the keys in the slots [`first`, `end`). Valid until the next call on any leaf. */
  revisionsAt(first: number, end: number): KeyRevisions {
    revisions.size = 0;
    for (let slot = first; slot < end; slot++) {
      if (this.isLoadedAt(slot)) {
        const keyIndex = this.historyAt(slot);
        // Former waiters stay in a lock's range until a compaction, and reading each history costs a cache miss.
        const oldest = keyIndex.isDeleted ? 0 : keyIndex.mainAt(0);
        revisions.push(oldest, keyIndex.main, keyIndex.created);
      } else {
        this.#seek(slot);
        reader.skipKey();
        reader.readInto(revisions);
      }
    }
    return revisions;
  }

  hasRevision(slot: number, main: number, sub: number): boolean {
    if (this.isLoadedAt(slot)) return this.historyAt(slot).has(main, sub);
    this.#seek(slot);
    reader.skipKey();
    return reader.hasRevision(main, sub);
  }

  isLoadedAt(slot: number): boolean {
    return this.#region.words[this.#handleIndex(slot)]! < 0;
  }

  /** Loads a key's history. The caller owns it until it calls `store`. */
  load(slot: number, keyIndex: KeyIndex = this.historyAt(slot)): KeyIndex {
    keyIndex.packHistory();
    this.live -= keyIndex.isDeleted ? 0 : 1;
    this.#markLoaded(slot, keyIndex);
    if (keyIndex.length > PACKED_REVISIONS_MAX) {
      const key = this.keyAt(slot);
      this.#replace(slot, this.#lengthAt(slot), pack(key, PLACEHOLDER));
      this.shrink();
    }
    return keyIndex;
  }

  /** Packs a loaded key's history back into the leaf. */
  store(slot: number, key: string, keyIndex: KeyIndex): void {
    const length = pack(key, keyIndex);
    this.#replace(slot, this.#lengthAt(slot), length);
    this.#markUnloaded(slot);
    this.#updateStats(slot, keyIndex);
  }

  /** Replaces the history of a key that is not loaded. `wasLive` is true if the key was live before the change. */
  rewrite(slot: number, key: string, keyIndex: KeyIndex, wasLive: boolean): void {
    this.live -= wasLive ? 1 : 0;
    this.#replace(slot, this.#lengthAt(slot), pack(key, keyIndex));
    this.#updateStats(slot, keyIndex);
  }

  /** Adds a key. The leaf must not be full. */
  insert(slot: number, key: string, keyIndex: KeyIndex): void {
    const length = pack(key, keyIndex);
    this.#reserve(length);
    const { words, start } = this.#region;
    const table = start >>> 2;
    const offset = slot === this.size ? this.#used : words[table + slot]!;
    for (let pos = this.size; pos > slot; pos--) {
      words[table + pos] = words[table + pos - 1]!;
      words[table + BLOCK_KEYS_MAX + pos] = words[table + BLOCK_KEYS_MAX + pos - 1]!;
    }
    words[table + slot] = offset;
    this.size++;
    this.#replace(slot, 0, length);
    this.#updateStats(slot, keyIndex);
  }

  /** Adds a key whose history stays loaded. The leaf must not be full. */
  insertLoaded(slot: number, key: string, keyIndex: KeyIndex): void {
    this.insert(slot, key, PLACEHOLDER);
    this.live--;
    this.#markLoaded(slot, keyIndex);
  }

  remove(slot: number): void {
    if (this.isLoadedAt(slot)) this.#markUnloaded(slot);
    else this.live -= this.#isLiveAt(slot) ? 1 : 0;
    this.#replace(slot, this.#lengthAt(slot), 0);
    const { words, start } = this.#region;
    const table = start >>> 2;
    this.size--;
    for (let pos = slot; pos < this.size; pos++) {
      words[table + pos] = words[table + pos + 1]!;
      words[table + BLOCK_KEYS_MAX + pos] = words[table + BLOCK_KEYS_MAX + pos + 1]!;
    }
  }

  /** Returns how many of the first keys of the next leaf repacking moves into this one. */
  countFitting(next: PackedLeaf): number {
    const countMax = Math.min(next.size, BLOCK_KEYS_MAX * REPACKED_FRACTION - this.size);
    let count = 0;
    while (
      count < countMax &&
      this.#used + next.#offsetAt(count) < LEAF_BYTES_MAX * REPACKED_FRACTION
    ) {
      count++;
    }
    return count;
  }

  /** Moves the keys from slot `first` onward to a new leaf. */
  split(first: number = this.size >>> 1): PackedLeaf {
    const right = new PackedLeaf(this.keyAt(first), this.#allocator);
    right.appendFrom(this, first);
    for (let slot = first; slot < this.size; slot++) {
      if (this.isLoadedAt(slot)) this.#markUnloaded(slot);
    }
    this.#used = this.#offsetAt(first);
    this.size = first;
    this.live -= right.live;
    this.shrink();
    return right;
  }

  /** Appends copies of another leaf's keys, starting at slot `first`. They must sort after all keys of this leaf. */
  appendFrom(other: PackedLeaf, first: number): void {
    const from = other.#offsetAt(first);
    // This comes first, because it can move the other leaf's region.
    this.#reserve(other.#used - from);
    const { bytes, words, start } = other.#region;
    const table = start >>> 2;
    const target = this.#region;
    const entries = target.start + TABLE_BYTES;
    const origin = start + TABLE_BYTES;
    bytes.copy(target.bytes, entries + this.#used, origin + from, origin + other.#used);
    for (let slot = first; slot < other.size; slot++) {
      const pos = (target.start >>> 2) + this.size++;
      const cacheHandle = words[table + BLOCK_KEYS_MAX + slot]!;
      target.words[pos] = words[table + slot]! - from + this.#used;
      target.words[pos + BLOCK_KEYS_MAX] = cacheHandle;
      if (cacheHandle < 0) this.#markLoaded(this.size - 1, other.#histories[-1 - cacheHandle]!);
      else if (other.#isLiveAt(slot)) this.live++;
    }
    this.#used += other.#used - from;
    this.hasLeases ||= other.hasLeases;
    this.maxRevision = Math.max(this.maxRevision, other.maxRevision);
  }

  /** Moves the leaf to the smallest region that fits it. */
  shrink(): void {
    const needed = TABLE_BYTES + this.#used;
    if (needed + REGION_UNIT_BYTES <= this.#region.length) this.#reallocate(needed);
  }

  /** Releases the leaf's memory. The leaf must not be used afterward. */
  release(): void {
    this.#allocator.release(this.#region);
    this.#region = NO_REGION;
  }

  /** Writes all keys starting at slot `first`. */
  writeTo(writer: BlockWriter, first: number): void {
    const { bytes, start } = this.#region;
    if (this.loaded === 0 && first === 0 && this.size > 0) {
      const { size, live, hasLeases } = this;
      const entries = start + TABLE_BYTES;
      writer.addPacked({ bytes, start: entries, end: entries + this.#used, size, live, hasLeases });
      return;
    }
    for (let slot = first; slot < this.size; slot++) {
      const keyIndex = this.historyAt(slot);
      if (keyIndex.length > REVISIONS_MAX) {
        throw new ImageError(`a key has ${keyIndex.length} revisions`);
      }
      writer.add(this.keyAt(slot), keyIndex);
    }
  }

  #handleIndex(slot: number): number {
    return (this.#region.start >>> 2) + BLOCK_KEYS_MAX + slot;
  }

  #seek(slot: number): void {
    const { bytes, words, start } = this.#region;
    reader.open(bytes, start + TABLE_BYTES + words[(start >>> 2) + slot]!);
  }

  #isLiveAt(slot: number): boolean {
    this.#seek(slot);
    reader.skipKey();
    reader.skipHistory();
    return reader.isLive;
  }

  #offsetAt(slot: number): number {
    const { words, start } = this.#region;
    return slot === this.size ? this.#used : words[(start >>> 2) + slot]!;
  }

  #lengthAt(slot: number): number {
    return this.#offsetAt(slot + 1) - this.#offsetAt(slot);
  }

  #markLoaded(slot: number, keyIndex: KeyIndex): void {
    if (this.loaded === 0) this.#histories = [];
    const { length } = this.#histories;
    const pos = this.loaded === length ? length : this.#histories.indexOf(undefined);
    this.#histories[pos] = keyIndex;
    this.#region.words[this.#handleIndex(slot)] = -1 - pos;
    this.loaded++;
  }

  #markUnloaded(slot: number): void {
    this.#histories[-1 - this.#region.words[this.#handleIndex(slot)]!] = undefined;
    this.loaded--;
    if (this.loaded === 0) this.#histories = NO_HISTORIES;
  }

  /** Updates the table and counters for an entry that was just written. */
  #updateStats(slot: number, keyIndex: KeyIndex): void {
    this.#region.words[this.#handleIndex(slot)] = keyIndex.cacheHandle;
    this.live += keyIndex.isDeleted ? 0 : 1;
    this.hasLeases ||= keyIndex.lease !== 0n;
    if (keyIndex.main > this.maxRevision) this.maxRevision = keyIndex.main;
  }

  /** Replaces the first `old` bytes of the entry with `length` bytes from the scratch buffer. */
  #replace(slot: number, old: number, length: number): void {
    this.#reserve(length - old);
    const { bytes, words, start } = this.#region;
    const table = start >>> 2;
    const offset = words[table + slot]!;
    const pos = start + TABLE_BYTES + offset;
    if (length !== old) {
      const end = start + TABLE_BYTES + this.#used;
      if (pos + old < end) bytes.copyWithin(pos + length, pos + old, end);
      for (let next = slot + 1; next < this.size; next++) {
        words[table + next] = words[table + next]! + length - old;
      }
      this.#used += length - old;
    }
    copyRange(scratch, 0, length, bytes, pos);
    if (length < old && 2 * (TABLE_BYTES + this.#used) < this.#region.length) this.shrink();
  }

  /** Ensures capacity for `count` more bytes of entries. */
  #reserve(count: number): void {
    const needed = TABLE_BYTES + this.#used + count;
    if (needed > this.#region.length) this.#reallocate(needed);
  }

  #reallocate(needed: number): void {
    const old = this.#region;
    const region = this.#allocator.allocate(needed);
    if (old !== NO_REGION) {
      old.bytes.copy(region.bytes, region.start, old.start, old.start + TABLE_BYTES + this.#used);
      this.#allocator.release(old);
    }
    this.#region = region;
  }
}

/** Shared by all leaves without loaded keys. */
const NO_HISTORIES: (KeyIndex | undefined)[] = [];
const NO_REGION: Region = {
  bytes: Buffer.alloc(0),
  words: new Int32Array(0),
  start: 0,
  position: 0,
  length: 0,
};

/** The dummy history stored in the entries of loaded keys. */
const PLACEHOLDER = new KeyIndex();
PLACEHOLDER.put(1, 0);

/** Encodes an entry into the scratch buffer and returns its length. */
function pack(key: string, keyIndex: KeyIndex): number {
  const needed = entryBytesMax(key.length, keyIndex.length);
  if (scratch.length < needed) scratch = Buffer.allocUnsafeSlow(needed);
  return writeEntry(scratch, 0, key, keyIndex);
}
