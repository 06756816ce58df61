/** Merges the leaves that deletions have left sparse. */
import type { BPlusTree } from "../../../base/lib/b-plus-tree.ts";
import type { Steps } from "../../../base/lib/steps.ts";
import type { IndexUsage } from "./index-usage.ts";
import type { LeafAllocator } from "./leaf-allocator.ts";
import type { PackedLeaf } from "./packed-leaf.ts";

/** A leaf with at most this many keys may be merged with the next one. */
const SMALL_LEAF_KEYS = 16;
const MERGED_KEYS_MAX = 32;
/** Repacking visits every leaf, so it must be able to free this much. */
const GAIN_FRACTION = 1 / 16;
const GAIN_BYTES_MIN = 4 * 1024;

export class LeafMerger {
  readonly #leaves: BPlusTree<PackedLeaf>;
  readonly #allocator: LeafAllocator;
  readonly #usage: IndexUsage;
  /** The excess that the last repacking could not free, and that therefore does not justify another. */
  #remainingExcessBytes = 0;
  #hasDeletedSinceRepack = false;

  constructor(leaves: BPlusTree<PackedLeaf>, allocator: LeafAllocator, usage: IndexUsage) {
    this.#leaves = leaves;
    this.#allocator = allocator;
    this.#usage = usage;
  }

  /** Call after removing a key from a leaf. */
  onDelete(leaf: PackedLeaf): void {
    this.#hasDeletedSinceRepack = true;
    const { size } = leaf;
    if (size === 0 && leaf.lowerBound !== "") return this.#remove(leaf);
    if (size > SMALL_LEAF_KEYS || (size & (size - 1)) !== 0) return;
    const next = this.#leaves.higher(leaf.lowerBound);
    if (next === undefined || size + next.size > MERGED_KEYS_MAX) return;
    if (leaf.countFitting(next) === next.size) this.#merge(leaf, next);
  }

  /** Fills all leaves, one per step, unless there is little to gain. The tree may change between steps. */
  *repack(): Steps<void> {
    // An index that only grows would at once allocate its free regions again.
    if (this.#hasDeletedSinceRepack) this.#allocator.trim();
    this.#hasDeletedSinceRepack = false;
    this.#remainingExcessBytes = Math.min(this.#remainingExcessBytes, this.#excessBytes);
    const gainMin = Math.max(GAIN_BYTES_MIN, this.#usage.dataBytes * GAIN_FRACTION);
    if (this.#excessBytes - this.#remainingExcessBytes < gainMin) return;
    for (let next: string | undefined = ""; next !== undefined;) {
      next = this.#fill(this.#leaves.floor(next)!);
      yield;
    }
    this.#allocator.trim();
    // Deletions behind the scan leave an excess that another one can free.
    if (!this.#hasDeletedSinceRepack) this.#remainingExcessBytes = this.#excessBytes;
  }

  get #excessBytes(): number {
    return Math.max(0, this.#allocator.usedBytes - this.#usage.leafBytes);
  }

  /** Fills a leaf with keys of the next one. Returns the key to resume from, or undefined at the end. */
  #fill(leaf: PackedLeaf): string | undefined {
    const next = this.#leaves.higher(leaf.lowerBound);
    const count = next === undefined ? 0 : leaf.countFitting(next);
    if (next === undefined || count === 0) {
      leaf.shrink();
      return next?.lowerBound;
    }
    if (count < next.size) {
      const rest = next.split(count);
      this.#leaves.set(rest.lowerBound, rest);
    }
    this.#merge(leaf, next);
    return leaf.lowerBound;
  }

  #merge(leaf: PackedLeaf, next: PackedLeaf): void {
    leaf.appendFrom(next, 0);
    this.#remove(next);
  }

  #remove(leaf: PackedLeaf): void {
    this.#leaves.delete(leaf.lowerBound);
    leaf.release();
  }
}
