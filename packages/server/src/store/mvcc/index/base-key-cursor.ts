/**
 * A cursor over the existing keys that new versions are merged into. Entries of keys without a new version
 * are copied in bulk, and a leaf with only such keys is reused unchanged where possible.
 */
import { toBuffer } from "../../../base/lib/bytes.ts";
import { FrozenBlock } from "./frozen-block.ts";
import type { KeyIndex } from "./key-index.ts";
import { decodeLeaf, getFirstKey, type IndexLeaf, type LeafWriter } from "./leaf-writer.ts";
import { EntryReader, type KeySpan } from "./packed-entry.ts";

export class BaseKeyCursor {
  /** The remaining leaves, last first. Passed ones are dropped, so that the index is never in memory twice. */
  readonly #leaves: IndexLeaf[];
  /** Receives the keys that the cursor skips. */
  readonly #merged: LeafWriter;
  /** Reads the open leaf's entries. `#remaining` counts the unread ones. */
  readonly #entries = new EntryReader();
  #remaining = 0;
  #hasLeases = false;
  /** Entries that have been skipped but not yet copied: start offset, count and live count. */
  #start = 0;
  #skipped = 0;
  #live = 0;
  #isAtKey = false;

  constructor(leaves: readonly IndexLeaf[], merged: LeafWriter) {
    this.#leaves = leaves.toReversed();
    this.#merged = merged;
  }

  /** True if the last `seek` found an exact match. */
  get isAtKey(): boolean {
    return this.#isAtKey;
  }

  /** Skips the keys below `key`, at most one leaf at a time. Returns false if there may be more to skip. */
  seek(key: KeySpan): boolean {
    this.#isAtKey = false;
    if (this.#remaining > 0) return this.#seekInLeaf(key);
    const leaf = this.#leaves.at(-1);
    if (leaf === undefined) return true;
    const keyString = toBuffer(key.bytes).toString("latin1", key.start, key.end);
    if (this.#isNextBelow(keyString)) {
      this.skipLeaf();
      return false;
    }
    if (leaf instanceof FrozenBlock) {
      this.#open(leaf);
      return this.#seekInLeaf(key);
    }
    this.#isAtKey = leaf.keys[0] === keyString;
    return true;
  }

  /** Skips the rest of a leaf. Returns false if no keys are left. */
  skipLeaf(): boolean {
    if (this.#remaining === 0) {
      const leaf = this.#leaves.pop();
      if (leaf === undefined) return false;
      this.#merged.addLeaf(leaf);
      return true;
    }
    while (this.#remaining > 0) {
      this.#entries.skipKey();
      this.#skipHistory();
    }
    this.#copySkipped();
    return true;
  }

  /** Returns the history of the key that `seek` found, and omits that key from the output. */
  take(): KeyIndex {
    if (this.#remaining === 0) return decodeLeaf(this.#leaves.pop()!).values[0]!;
    this.#entries.skipKey();
    const keyIndex = this.#entries.keyIndex();
    this.#start = this.#entries.offset;
    this.#remaining--;
    return keyIndex;
  }

  /** True if all keys of the next leaf are known to be below `key`. Does not scan the leaf. */
  #isNextBelow(key: string): boolean {
    const leaf = this.#leaves.at(-1)!;
    if (!(leaf instanceof FrozenBlock)) return leaf.keys[0]! < key;
    const following = this.#leaves.at(-2);
    return following !== undefined && getFirstKey(following) <= key;
  }

  #open({ bytes, size, hasLeases }: FrozenBlock): void {
    this.#leaves.pop();
    this.#entries.open(bytes, 0);
    this.#start = 0;
    this.#remaining = size;
    this.#hasLeases = hasLeases;
  }

  #seekInLeaf(key: KeySpan): boolean {
    while (this.#remaining > 0) {
      const { offset: pos } = this.#entries;
      const order = compareNextKey(this.#entries, key);
      if (order >= 0) {
        this.#entries.offset = pos;
        this.#isAtKey = order === 0;
        break;
      }
      this.#skipHistory();
    }
    this.#copySkipped();
    return this.#remaining > 0;
  }

  #skipHistory(): void {
    this.#entries.skipHistory();
    this.#remaining--;
    this.#skipped++;
    if (this.#entries.isLive) this.#live++;
  }

  #copySkipped(): void {
    const { bytes, offset: end } = this.#entries;
    if (this.#skipped > 0) {
      const stats = { size: this.#skipped, live: this.#live, hasLeases: this.#hasLeases };
      this.#merged.addPacked({ bytes, start: this.#start, end, ...stats });
    }
    this.#start = end;
    this.#skipped = 0;
    this.#live = 0;
  }
}

/** Reads the next entry's key and compares it with the given key. Negative if it is smaller, 0 if equal. */
function compareNextKey(entries: EntryReader, { bytes, start, end }: KeySpan): number {
  const length = entries.varint();
  const entryBytes = entries.bytes;
  const from = entries.offset;
  entries.offset += length;
  const common = Math.min(length, end - start);
  for (let pos = 0; pos < common; pos++) {
    const order = entryBytes[from + pos]! - bytes[start + pos]!;
    if (order !== 0) return order;
  }
  return length - (end - start);
}
