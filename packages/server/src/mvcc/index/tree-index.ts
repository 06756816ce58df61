/**
 * All keys of the store and their histories, in key order. Values are stored elsewhere.
 *
 *     B+ tree   →  leaves     64 keys and their histories as bytes, so that a key needs no object
 *     KeyShards →  KeyIndex   the histories of recently requested keys
 *
 * A history is either packed in its leaf or loaded. Loaded histories are eventually packed again, so a `KeyIndex` may
 * be modified only until the next call to the index.
 *
 * Keys are latin1 strings, one character per byte. A range is [key, end), and an undefined `end` means no upper bound.
 */
import { assert } from "../../lib/assert.ts";
import { BPlusTree } from "../../lib/b-plus-tree.ts";
import type { MaybeYield } from "../../lib/key-order.ts";
import { type BlockWriter, FrozenBlock } from "./frozen-block.ts";
import { KeyIndex } from "./key-index.ts";
import type { PickKeys } from "./key-revisions.ts";
import { KeyShards } from "./key-shards.ts";
import { LeafAllocator } from "./leaf-allocator.ts";
import { getFirstKey, type IndexLeaf } from "./leaf-writer.ts";
import { EntryReader, PACKED_REVISIONS_MAX } from "./packed-entry.ts";
import { type KeyGroup, PackedLeaf } from "./packed-leaf.ts";

/** Leaves added to the tree between yields. */
const LEAVES_PER_YIELD = 256;
/** A leaf with at most this many keys may be merged with the next one. */
const SMALL_LEAF_KEYS = 16;
const MERGED_KEYS_MAX = 32;
const KEY_BYTES_PER_WEIGHT = 1024;

type Visit = (key: string, keyIndex: KeyIndex) => boolean;
type UpdateHistory = (key: string, keyIndex: KeyIndex) => void;

export class TreeIndex {
  readonly #allocator = new LeafAllocator();
  /** Keyed by lower bound. The first leaf has the bound "" and always exists. */
  readonly #leaves = new BPlusTree<PackedLeaf>();
  readonly #loaded = new KeyShards();
  #size = 0;
  /** A key created by the last call that has not been inserted into its leaf yet. */
  #pendingKey: PendingKey | undefined = undefined;
  /** Number of visits in progress. Leaves must not change during a visit. */
  #activeVisits = 0;

  constructor() {
    this.#leaves.set("", new PackedLeaf("", this.#allocator));
  }

  /** Number of keys, including deleted keys that still have history. */
  get size(): number {
    this.#insertPendingKey();
    return this.#size;
  }

  get(key: string): KeyIndex | undefined {
    this.#insertPendingKey();
    const loaded = this.#loaded.get(key);
    if (loaded !== undefined) return loaded;
    const leaf = this.#findLeaf(key);
    const slot = leaf.find(key);
    return slot < 0 ? undefined : this.#load(leaf, slot, key);
  }

  /**
   * Like `get`, but loads only a long history. The result is read-only and valid until the next call. Use it
   * for one-off scans of many keys, which would otherwise evict the histories in use.
   */
  peek(key: string): KeyIndex | undefined {
    this.#insertPendingKey();
    const leaf = this.#findLeaf(key);
    const slot = leaf.find(key);
    if (slot < 0) return undefined;
    const keyIndex = leaf.historyAt(slot);
    const isSlowToDecode = keyIndex.length > PACKED_REVISIONS_MAX && !leaf.isLoadedAt(slot);
    return isSlowToDecode ? this.#load(leaf, slot, key) : keyIndex;
  }

  /** The caller must add a revision to a new key before the next call. */
  getOrCreate(key: string): KeyIndex {
    this.#insertPendingKey();
    const loaded = this.#loaded.get(key);
    if (loaded !== undefined) return loaded;
    const leaf = this.#findLeaf(key);
    const slot = leaf.find(key);
    if (slot >= 0) return this.#load(leaf, slot, key);
    const keyIndex = new KeyIndex();
    this.#pendingKey = { key, keyIndex, leaf, slot: -1 - slot };
    return keyIndex;
  }

  /**
   * Fills an empty index with leaves that are in key order and have no revision above `maxRevision`. Takes
   * ownership of the leaves.
   */
  async load(leaves: readonly IndexLeaf[], maxRevision: number, pause: MaybeYield): Promise<void> {
    assert(this.#size === 0, "the index is already loaded");
    for (const [i, content] of leaves.entries()) {
      const lowerBound = i === 0 ? "" : getFirstKey(content);
      if (content instanceof FrozenBlock) {
        this.#leaves.set(
          lowerBound,
          PackedLeaf.fromBlock(lowerBound, this.#allocator, content, maxRevision),
        );
        this.#size += content.size;
      } else {
        const leaf = new PackedLeaf(lowerBound, this.#allocator);
        leaf.insertLoaded(0, content.keys[0]!, content.values[0]!);
        this.#loaded.add(content.keys[0]!, content.values[0]!);
        this.#leaves.set(lowerBound, leaf);
        this.#size++;
      }
      if (i % LEAVES_PER_YIELD === 0) await pause();
    }
  }

  delete(key: string): void {
    this.#insertPendingKey();
    const leaf = this.#findLeaf(key);
    const slot = leaf.find(key);
    if (slot < 0) return;
    this.#loaded.delete(key);
    leaf.remove(slot);
    this.#size--;
    const { size } = leaf;
    if (size === 0 && leaf.lowerBound !== "") {
      this.#leaves.delete(leaf.lowerBound);
      leaf.release();
    } else if (size <= SMALL_LEAF_KEYS && (size & (size - 1)) === 0) {
      this.#mergeWithNext(leaf);
    }
  }

  /**
   * Visits keys in order until `visit` returns false. Neither the index nor any history may change during the
   * visit. A group of keys that is entirely in range is skipped if `trySkip` returns true for it. Of the other groups,
   * only the keys that `pick` returns are visited.
   */
  visit(
    key: string,
    end: string | undefined,
    visit: Visit,
    trySkip?: (keys: KeyGroup) => boolean,
    pick?: PickKeys,
  ): void {
    this.#insertPendingKey();
    this.#activeVisits++;
    try {
      let leaf: PackedLeaf | undefined = this.#findLeaf(key);
      let start = key;
      while (leaf !== undefined && (end === undefined || start < end)) {
        const next: PackedLeaf | undefined = this.#leaves.higher(leaf.lowerBound);
        const isInRange =
          start <= leaf.lowerBound &&
          (end === undefined || (next !== undefined && next.lowerBound <= end));
        const isSkipped = isInRange && leaf.size > 0 && trySkip?.(leaf.group) === true;
        const bounds = { start, end: isInRange ? undefined : end };
        if (!isSkipped && !this.#visitLeaf(leaf, bounds, visit, pick)) return;
        leaf = next;
        start = next?.lowerBound ?? start;
      }
    } finally {
      this.#activeVisits--;
    }
  }

  /**
   * Like `visit`, but stops after `limit` keys. A key with a long history counts as several. Returns the key to resume
   * from, or undefined at the end of the range. The index may change between calls. A skipped group counts as one key.
   */
  visitSlice(
    key: string,
    end: string | undefined,
    limit: number,
    visit: (key: string, keyIndex: KeyIndex) => void,
    trySkip?: (keys: KeyGroup) => boolean,
  ): string | undefined {
    let remaining = limit;
    let next: string | undefined;
    const visitKey = (currentKey: string, keyIndex: KeyIndex): boolean => {
      if (remaining <= 0) {
        next = currentKey;
        return false;
      }
      remaining -= weigh(currentKey, keyIndex);
      visit(currentKey, keyIndex);
      return true;
    };
    // A slice can only end at a key, so the group in which it ends must be visited.
    this.visit(key, end, visitKey, trySkip && ((keys) => remaining-- > 0 && trySkip(keys)));
    return next;
  }

  /** Does not load the history. */
  hasRevision(key: string, main: number, sub: number): boolean {
    this.#insertPendingKey();
    const leaf = this.#findLeaf(key);
    const slot = leaf.find(key);
    return slot >= 0 && leaf.hasRevision(slot, main, sub);
  }

  /** Calls `update` to modify a key's history, which it must not retain. See `peek` for when to use this. */
  update(key: string, update: UpdateHistory): void {
    this.#insertPendingKey();
    const leaf = this.#findLeaf(key);
    const slot = leaf.find(key);
    if (slot >= 0) this.#updateAt(leaf, slot, key, leaf.historyAt(slot), update);
  }

  /**
   * Like `visitSlice`, but for live keys. `update` may add one revision to each history and must not retain
   * it. Histories stay packed, which is much faster than loading each key.
   */
  updateSlice(
    key: string,
    end: string | undefined,
    limit: number,
    update: UpdateHistory,
  ): string | undefined {
    this.#insertPendingKey();
    let remaining = limit;
    let start = key;
    let leaf: PackedLeaf | undefined = this.#findLeaf(key);
    while (leaf !== undefined) {
      if (end !== undefined && start >= end) return undefined;
      // Skipping deleted keys keeps it cheap to delete the same range repeatedly.
      const isSkipped = remaining > 0 && leaf.group.live === 0;
      if (isSkipped) remaining--;
      const first = isSkipped ? leaf.size : leaf.find(start);
      for (let slot = first < 0 ? -1 - first : first; slot < leaf.size; slot++) {
        const currentKey = leaf.keyAt(slot);
        if (end !== undefined && currentKey >= end) return undefined;
        if (remaining <= 0) return currentKey;
        const keyIndex = leaf.historyAt(slot);
        remaining -= weigh(currentKey, keyIndex);
        if (!keyIndex.isDeleted) this.#updateAt(leaf, slot, currentKey, keyIndex, update);
      }
      leaf = this.#leaves.higher(leaf.lowerBound);
      start = leaf?.lowerBound ?? start;
    }
    return undefined;
  }

  /**
   * Writes the keys of one leaf, starting at `start`. Returns the key to resume from, or undefined at the
   * end. The index may change between calls.
   */
  writeLeaf(start: string, writer: BlockWriter): string | undefined {
    this.#insertPendingKey();
    const leaf = this.#findLeaf(start);
    const slot = start <= leaf.lowerBound ? 0 : leaf.find(start);
    leaf.writeTo(writer, slot < 0 ? -1 - slot : slot);
    return this.#leaves.higher(leaf.lowerBound)?.lowerBound;
  }

  #findLeaf(key: string): PackedLeaf {
    return this.#leaves.floor(key)!;
  }

  #load(leaf: PackedLeaf, slot: number, key: string): KeyIndex {
    const keyIndex = leaf.load(slot);
    this.#loaded.add(key, keyIndex);
    if (this.#activeVisits === 0) this.#evictFromShard(key);
    return keyIndex;
  }

  /** Evicts and packs up to two histories from the shard of `key`. */
  #evictFromShard(key: string): void {
    for (let remaining = 2; remaining > 0; remaining--) {
      const evicted = this.#loaded.evictOldest(key);
      if (evicted === undefined) return;
      const [evictedKey, keyIndex] = evicted;
      if (keyIndex.length > PACKED_REVISIONS_MAX) {
        this.#loaded.add(evictedKey, keyIndex);
      } else {
        const leaf = this.#findLeaf(evictedKey);
        leaf.store(leaf.find(evictedKey), evictedKey, keyIndex);
      }
    }
  }

  #insertPendingKey(): void {
    const pendingKey = this.#pendingKey;
    if (pendingKey === undefined) return;
    this.#pendingKey = undefined;
    const { key, keyIndex } = pendingKey;
    if (keyIndex.length === 0) return;
    let { leaf, slot } = pendingKey;
    this.#size++;
    if (leaf.isFull && slot === leaf.size) {
      leaf = new PackedLeaf(key, this.#allocator);
      this.#leaves.set(key, leaf);
      slot = 0;
    } else if (leaf.isFull) {
      const right = leaf.split();
      this.#leaves.set(right.lowerBound, right);
      if (slot > leaf.size) {
        slot -= leaf.size;
        leaf = right;
      }
    }
    leaf.insert(slot, key, keyIndex);
  }

  #mergeWithNext(leaf: PackedLeaf): void {
    const next = this.#leaves.higher(leaf.lowerBound);
    if (next === undefined || leaf.size + next.size > MERGED_KEYS_MAX) return;
    leaf.appendFrom(next, 0);
    this.#leaves.delete(next.lowerBound);
    next.release();
  }

  /** `update` may add one revision. */
  #updateAt(
    leaf: PackedLeaf,
    slot: number,
    key: string,
    keyIndex: KeyIndex,
    update: UpdateHistory,
  ): void {
    if (leaf.isLoadedAt(slot)) {
      update(key, keyIndex);
    } else if (keyIndex.length >= PACKED_REVISIONS_MAX) {
      update(key, this.#load(leaf, slot, key));
    } else {
      const wasLive = !keyIndex.isDeleted;
      update(key, keyIndex);
      leaf.rewrite(slot, key, keyIndex, wasLive);
    }
  }

  #visitLeaf(leaf: PackedLeaf, { start, end }: Bounds, visit: Visit, pick?: PickKeys): boolean {
    if (leaf.frozen !== undefined) return this.#visitFrozen(leaf.frozen, start, end, visit);
    const first = start <= leaf.lowerBound ? 0 : lowerBoundSlot(leaf, start);
    const picked = pick?.(
      leaf.revisionsAt(first, end === undefined ? leaf.size : lowerBoundSlot(leaf, end)),
    );
    const count = picked?.length ?? leaf.size - first;
    for (let i = 0; i < count; i++) {
      const slot = first + (picked === undefined ? i : picked[i]!);
      const key = leaf.keyAt(slot);
      if (end !== undefined && key >= end) return false;
      let keyIndex = leaf.historyAt(slot);
      if (keyIndex.length > PACKED_REVISIONS_MAX) keyIndex = this.get(key)!;
      if (!visit(key, keyIndex)) return false;
    }
    return true;
  }

  /** The leaf stays frozen, unless a key has a long history. */
  #visitFrozen(
    { bytes, size }: FrozenBlock,
    start: string,
    end: string | undefined,
    visit: Visit,
  ): boolean {
    const reader = new EntryReader();
    reader.open(bytes, 0);
    for (let remaining = size; remaining > 0; remaining--) {
      const key = reader.key();
      if (end !== undefined && key >= end) return false;
      if (key < start) {
        reader.skipHistory();
        continue;
      }
      let keyIndex = reader.keyIndex();
      if (keyIndex.length > PACKED_REVISIONS_MAX) keyIndex = this.get(key)!;
      if (!visit(key, keyIndex)) return false;
    }
    return true;
  }
}

/** The slot of the first key that is not below `key`. */
function lowerBoundSlot(leaf: PackedLeaf, key: string): number {
  const slot = leaf.find(key);
  return slot < 0 ? -1 - slot : slot;
}

/** The relative cost of a visit. A long key is copied, so it counts as several. */
function weigh(key: string, keyIndex: KeyIndex): number {
  return keyIndex.weight + Math.floor(key.length / KEY_BYTES_PER_WEIGHT);
}

interface Bounds {
  readonly start: string;
  readonly end: string | undefined;
}

interface PendingKey {
  readonly key: string;
  readonly keyIndex: KeyIndex;
  readonly leaf: PackedLeaf;
  readonly slot: number;
}
