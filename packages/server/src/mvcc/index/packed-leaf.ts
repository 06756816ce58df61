/**
 * An index leaf: up to 64 sorted keys and their histories in one memory region.
 *
 *     table     per key: the offset of its entry; its cache handle, or −1 − the index of its loaded history
 *     entries   concatenated (see `packed-entry.ts`)
 *
 * The history of a key that is in use is loaded into a `KeyIndex`, and its entry is then only a placeholder.
 * The leaf also references these objects, so that scanning it needs no key lookups. A leaf that comes from an
 * image stays frozen, without a table, until one of its keys is looked up.
 */
import {
  BLOCK_KEYS_MAX,
  type BlockFacts,
  type BlockWriter,
  type FrozenBlock,
  REVISIONS_MAX,
} from "./frozen-block.ts";
import { ImageError } from "./image-error.ts";
import { KeyIndex } from "./key-index.ts";
import type { Area, LeafMemory } from "./leaf-memory.ts";
import { EntryReader, entryBytesMax, writeEntry } from "./packed-entry.ts";

const TABLE_BYTES = 2 * 4 * BLOCK_KEYS_MAX;
/** A larger leaf is split, because inserting a key moves half of its bytes on average. */
const LEAF_BYTES_MAX = 16 * 1024;

/** A group of keys that can be counted without visiting them. */
export interface KeyGroup {
  /** Number of live keys. */
  readonly live: number;
  /** An upper bound on the keys' revisions. */
  readonly newest: number;
}

/** A key with a longer history stays loaded, because unpacking it is too slow. */
export const PACKED_REVISIONS_MAX = 64;

/** Shared by all leaves, which is safe because they are only used synchronously. */
const reader = new EntryReader();
let scratch = Buffer.allocUnsafeSlow(4096);

export class PackedLeaf implements BlockFacts {
  /** The inclusive lower bound of this leaf's keys. All keys of the previous leaf are below it. */
  readonly bound: string;
  /** Number of keys. */
  size = 0;
  /** Number of live keys, excluding loaded ones. */
  live = 0;
  /** Number of loaded keys. */
  loaded = 0;
  hasLeases = false;
  /** An upper bound on the revisions in the leaf, excluding those of loaded keys. */
  newest = 0;
  readonly #memory: LeafMemory;
  #frozen: FrozenBlock | undefined;
  #area: Area;
  /** Total size of the entries. */
  #used = 0;
  /** The loaded histories. Free slots are undefined. */
  #histories: (KeyIndex | undefined)[] = NONE;

  constructor(bound: string, memory: LeafMemory, area: Area = NO_AREA) {
    this.bound = bound;
    this.#memory = memory;
    this.#area = area;
  }

  static of(bound: string, memory: LeafMemory, block: FrozenBlock, newest: number): PackedLeaf {
    const leaf = new PackedLeaf(bound, memory);
    leaf.#frozen = block;
    leaf.size = block.size;
    leaf.live = block.live;
    leaf.hasLeases = block.hasLeases;
    leaf.newest = newest;
    return leaf;
  }

  get frozen(): FrozenBlock | undefined {
    return this.#frozen;
  }

  /** True if the leaf must be split before another key is added. */
  get isFull(): boolean {
    return this.size === BLOCK_KEYS_MAX || (this.#used > LEAF_BYTES_MAX && this.size > 1);
  }

  /** Returns the key's slot, or −1 − its insertion point if it is absent. */
  find(key: string): number {
    this.#open();
    const { bytes, words, start } = this.#area;
    const table = start >>> 2;
    const entries = start + TABLE_BYTES;
    let low = 0;
    let high = this.size;
    // All keys between `low` and `high` share a prefix with `key` of at least the smaller of these lengths.
    let lowCommon = 0;
    let highCommon = 0;
    while (low < high) {
      const middle = (low + high) >>> 1;
      let at = entries + words[table + middle]!;
      let length = bytes[at++]!;
      if (length > 127) {
        reader.open(bytes, at - 1);
        length = reader.number();
        at = reader.at;
      }
      const end = length < key.length ? length : key.length;
      let common = lowCommon < highCommon ? lowCommon : highCommon;
      while (common < end && bytes[at + common] === key.charCodeAt(common)) common++;
      const order =
        common < end ? bytes[at + common]! - key.charCodeAt(common) : length - key.length;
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

  keyAt(place: number): string {
    this.#seek(place);
    return reader.key();
  }

  /** Summarizes all keys, including loaded ones. Valid until the next change. */
  get group(): KeyGroup {
    if (this.loaded === 0) return this;
    let { live, newest } = this;
    for (const keyIndex of this.#histories) {
      if (keyIndex === undefined) continue;
      if (!keyIndex.isDeleted) live++;
      if (keyIndex.main > newest) newest = keyIndex.main;
    }
    return { live, newest };
  }

  /** Returns a key's history. Changes to the object are lost unless the key is loaded. */
  historyAt(place: number): KeyIndex {
    const recordPlace = this.#area.words[this.#placeWord(place)]!;
    if (recordPlace < 0) return this.#histories[-1 - recordPlace]!;
    this.#seek(place);
    reader.skipKey();
    const keyIndex = reader.keyIndex();
    keyIndex.recordPlace = recordPlace;
    return keyIndex;
  }

  /** True if the key in `slot` has the revision. */
  hasRevision(place: number, main: number, sub: number): boolean {
    if (this.isLoadedAt(place)) return this.historyAt(place).has(main, sub);
    this.#seek(place);
    reader.skipKey();
    return reader.hasRevision(main, sub);
  }

  isLoadedAt(place: number): boolean {
    return this.#area.words[this.#placeWord(place)]! < 0;
  }

  /** Loads a key's history. The caller owns it until it calls `store`. */
  load(place: number): KeyIndex {
    const keyIndex = this.historyAt(place);
    this.live -= keyIndex.isDeleted ? 0 : 1;
    this.#keep(place, keyIndex);
    if (keyIndex.length > PACKED_REVISIONS_MAX) {
      const key = this.keyAt(place);
      this.#replace(place, this.#lengthAt(place), pack(key, PLACEHOLDER));
    }
    return keyIndex;
  }

  /** Packs a loaded key's history back into the leaf. */
  store(place: number, key: string, keyIndex: KeyIndex): void {
    const length = pack(key, keyIndex);
    this.#replace(place, this.#lengthAt(place), length);
    this.#forget(place);
    this.#count(place, keyIndex);
  }

  /** Replaces the history of a key that is not loaded. `wasLive` is true if the key existed before. */
  rewrite(place: number, key: string, keyIndex: KeyIndex, wasLive: boolean): void {
    this.live -= wasLive ? 1 : 0;
    this.#replace(place, this.#lengthAt(place), pack(key, keyIndex));
    this.#count(place, keyIndex);
  }

  /** Adds a key. The leaf must not be full. */
  insert(place: number, key: string, keyIndex: KeyIndex): void {
    const length = pack(key, keyIndex);
    this.#reserve(length);
    const { words, start } = this.#area;
    const table = start >>> 2;
    const offset = place === this.size ? this.#used : words[table + place]!;
    for (let at = this.size; at > place; at--) {
      words[table + at] = words[table + at - 1]!;
      words[table + BLOCK_KEYS_MAX + at] = words[table + BLOCK_KEYS_MAX + at - 1]!;
    }
    words[table + place] = offset;
    this.size++;
    this.#replace(place, 0, length);
    this.#count(place, keyIndex);
  }

  /** Adds a key whose history stays loaded. The leaf must not be full. */
  insertLoaded(place: number, key: string, keyIndex: KeyIndex): void {
    this.insert(place, key, PLACEHOLDER);
    this.live--;
    this.#keep(place, keyIndex);
  }

  remove(place: number): void {
    const { words, start } = this.#area;
    if (this.isLoadedAt(place)) this.#forget(place);
    else this.live -= this.#isLiveAt(place) ? 1 : 0;
    this.#replace(place, this.#lengthAt(place), 0);
    const table = start >>> 2;
    this.size--;
    for (let at = place; at < this.size; at++) {
      words[table + at] = words[table + at + 1]!;
      words[table + BLOCK_KEYS_MAX + at] = words[table + BLOCK_KEYS_MAX + at + 1]!;
    }
  }

  /** Moves the upper half of the keys to a new leaf. */
  split(): PackedLeaf {
    const half = this.size >>> 1;
    const right = new PackedLeaf(this.keyAt(half), this.#memory);
    right.take(this, half);
    for (let place = half; place < this.size; place++) {
      if (this.isLoadedAt(place)) this.#forget(place);
    }
    this.size = half;
    this.#used = this.#area.words[(this.#area.start >>> 2) + half]!;
    this.live -= right.live;
    this.#shrink();
    return right;
  }

  /**
   * Appends copies of another leaf's keys, starting at slot `first`. They must sort after all keys of this
   * leaf.
   */
  take(other: PackedLeaf, first: number): void {
    other.#open();
    this.#open();
    const { bytes, words, start } = other.#area;
    const table = start >>> 2;
    const from = first === other.size ? other.#used : words[table + first]!;
    this.#reserve(other.#used - from);
    const own = this.#area;
    const entries = own.start + TABLE_BYTES;
    const origin = start + TABLE_BYTES;
    bytes.copy(own.bytes, entries + this.#used, origin + from, origin + other.#used);
    for (let place = first; place < other.size; place++) {
      const at = (own.start >>> 2) + this.size++;
      const recordPlace = words[table + BLOCK_KEYS_MAX + place]!;
      own.words[at] = words[table + place]! - from + this.#used;
      own.words[at + BLOCK_KEYS_MAX] = recordPlace;
      if (recordPlace < 0) this.#keep(this.size - 1, other.#histories[-1 - recordPlace]!);
      else if (other.#isLiveAt(place)) this.live++;
    }
    this.#used += other.#used - from;
    this.hasLeases ||= other.hasLeases;
    this.newest = Math.max(this.newest, other.newest);
  }

  /** Releases the leaf's memory. The leaf must not be used afterward. */
  release(): void {
    this.#memory.give(this.#area);
    this.#area = NO_AREA;
  }

  /** Writes all keys starting at slot `first`. */
  writeTo(writer: BlockWriter, first: number): void {
    if (this.#frozen !== undefined) {
      writer.addPacked(this.#frozen.packed);
      return;
    }
    const { bytes, start } = this.#area;
    if (this.loaded === 0 && first === 0 && this.size > 0) {
      const { size, live, hasLeases } = this;
      const entries = start + TABLE_BYTES;
      writer.addPacked({ bytes, start: entries, end: entries + this.#used, size, live, hasLeases });
      return;
    }
    for (let place = first; place < this.size; place++) {
      const keyIndex = this.historyAt(place);
      if (keyIndex.length > REVISIONS_MAX) {
        throw new ImageError(`a key has ${keyIndex.length} revisions`);
      }
      writer.add(this.keyAt(place), keyIndex);
    }
  }

  /** Builds the table of a frozen leaf. */
  #open(): void {
    const frozen = this.#frozen;
    if (frozen === undefined) return;
    this.#frozen = undefined;
    this.#used = 0;
    this.#reserve(frozen.bytes.length);
    const { bytes, words, start } = this.#area;
    const entries = start + TABLE_BYTES;
    frozen.bytes.copy(bytes, entries);
    this.#used = frozen.bytes.length;
    reader.open(bytes, entries);
    for (let place = 0; place < this.size; place++) {
      words[(start >>> 2) + place] = reader.at - entries;
      words[this.#placeWord(place)] = 0;
      reader.skipKey();
      reader.skipHistory();
    }
  }

  #placeWord(place: number): number {
    return (this.#area.start >>> 2) + BLOCK_KEYS_MAX + place;
  }

  #seek(place: number): void {
    const { bytes, words, start } = this.#area;
    reader.open(bytes, start + TABLE_BYTES + words[(start >>> 2) + place]!);
  }

  #isLiveAt(place: number): boolean {
    this.#seek(place);
    reader.skipKey();
    reader.skipHistory();
    return reader.isLive;
  }

  #lengthAt(place: number): number {
    const { words, start } = this.#area;
    const at = (start >>> 2) + place;
    return (place + 1 === this.size ? this.#used : words[at + 1]!) - words[at]!;
  }

  #keep(place: number, keyIndex: KeyIndex): void {
    if (this.loaded === 0) this.#histories = [];
    const { length } = this.#histories;
    const at = this.loaded === length ? length : this.#histories.indexOf(undefined);
    this.#histories[at] = keyIndex;
    this.#area.words[this.#placeWord(place)] = -1 - at;
    this.loaded++;
  }

  #forget(place: number): void {
    this.#histories[-1 - this.#area.words[this.#placeWord(place)]!] = undefined;
    this.loaded--;
    if (this.loaded === 0) this.#histories = NONE;
  }

  /** Updates the table and counters for an entry that was just written. */
  #count(place: number, keyIndex: KeyIndex): void {
    this.#area.words[this.#placeWord(place)] = keyIndex.recordPlace;
    this.live += keyIndex.isDeleted ? 0 : 1;
    this.hasLeases ||= keyIndex.lease !== 0n;
    if (keyIndex.main > this.newest) this.newest = keyIndex.main;
  }

  /** Replaces `old` bytes at the start of the entry with `length` bytes from the scratch buffer. */
  #replace(place: number, old: number, length: number): void {
    this.#reserve(length - old);
    const { bytes, words, start } = this.#area;
    const table = start >>> 2;
    const offset = words[table + place]!;
    const at = start + TABLE_BYTES + offset;
    if (length !== old) {
      const end = start + TABLE_BYTES + this.#used;
      if (at + old < end) bytes.copyWithin(at + length, at + old, end);
      for (let next = place + 1; next < this.size; next++) {
        words[table + next] = words[table + next]! + length - old;
      }
      this.#used += length - old;
    }
    for (let i = 0; i < length; i++) bytes[at + i] = scratch[i]!;
  }

  /** Ensures capacity for `count` more bytes of entries. */
  #reserve(count: number): void {
    const needed = TABLE_BYTES + this.#used + count;
    if (needed > this.#area.length) this.#move(needed);
  }

  /** Releases the memory freed by a split. */
  #shrink(): void {
    this.#move(TABLE_BYTES + this.#used);
  }

  #move(needed: number): void {
    const old = this.#area;
    const area = this.#memory.take(needed);
    if (old !== NO_AREA) {
      old.bytes.copy(area.bytes, area.start, old.start, old.start + TABLE_BYTES + this.#used);
      this.#memory.give(old);
    }
    this.#area = area;
  }
}

/** Shared by all leaves without loaded keys. */
const NONE: (KeyIndex | undefined)[] = [];
const NO_AREA: Area = { bytes: Buffer.alloc(0), words: new Int32Array(0), start: 0, length: 0 };

/** The dummy history stored in the entries of loaded keys. */
const PLACEHOLDER = new KeyIndex();
PLACEHOLDER.put(1, 0);

/** Encodes an entry into the scratch buffer and returns its length. */
function pack(key: string, keyIndex: KeyIndex): number {
  const needed = entryBytesMax(key.length, keyIndex.length);
  if (scratch.length < needed) scratch = Buffer.allocUnsafeSlow(needed);
  return writeEntry(scratch, 0, key, keyIndex);
}
