/** Merges versions, sorted by key, with the leaves of an index. */
import { KeyMetaReader } from "../records/key-meta.ts";
import type { SortedVersions } from "./version-sorter.ts";
import { KeyIndex } from "./key-index.ts";
import { type IndexLeaf, LeafWriter } from "./leaf-writer.ts";
import { BaseKeyCursor } from "./base-key-cursor.ts";
import type { KeySpan } from "./packed-entry.ts";

/** Maximum versions of one key per step, so that a long history does not block the event loop. */
const STEP_VERSIONS = 64;

export interface LoadedIndex {
  /** Sorted by key, without duplicates. */
  readonly leaves: readonly IndexLeaf[];
  readonly live: number;
  readonly size: number;
}

export class Merge {
  readonly #old: BaseKeyCursor;
  readonly #versions: VersionReader;
  readonly #addVersion: AddVersion;
  readonly #merged = new LeafWriter();
  /** The key whose versions have been only partly merged. */
  #unfinished: UnfinishedKey | undefined = undefined;

  constructor(old: readonly IndexLeaf[], versions: SortedVersions, addVersion: AddVersion) {
    this.#old = new BaseKeyCursor(old, this.#merged);
    this.#versions = new VersionReader(versions);
    this.#addVersion = addVersion;
  }

  /** Merges some versions of one key, or the existing keys of one leaf. Returns false when done. */
  step(): boolean {
    const versions = this.#versions;
    if (this.#unfinished !== undefined) {
      this.#addMore(this.#unfinished);
      return true;
    }
    if (versions.isAtEnd) return this.#old.skipLeaf();
    const key = versions.key;
    if (!this.#old.seek(key)) return true;
    const meta = versions.take();
    if (!this.#old.isAtKey && !versions.isSameKey) {
      // A new key with one version, the usual case, needs no object.
      this.#merged.addSingleVersion(key, meta);
      return true;
    }
    const keyIndex = this.#old.isAtKey ? this.#old.take() : new KeyIndex();
    this.#addVersion(keyIndex, meta);
    this.#addMore({ key: meta.key, keyIndex });
    return true;
  }

  finish(): LoadedIndex {
    const leaves = this.#merged.finish();
    const { live, size } = this.#merged;
    return { leaves, live, size };
  }

  #addMore(unfinished: UnfinishedKey): void {
    const { key, keyIndex } = unfinished;
    const versions = this.#versions;
    for (let left = STEP_VERSIONS; left > 0 && versions.isSameKey; left--) {
      this.#addVersion(keyIndex, versions.take());
    }
    this.#unfinished = versions.isSameKey ? unfinished : undefined;
    if (!versions.isSameKey) this.#merged.add(key, keyIndex);
  }
}

interface UnfinishedKey {
  readonly key: string;
  readonly keyIndex: KeyIndex;
}

/**
 * Reads sorted versions with one entry of lookahead. Entries are scattered in memory and cache misses
 * dominate the cost, so each entry is read only once.
 */
class VersionReader {
  readonly #versions: SortedVersions;
  /** Index of the next version in the sort order. */
  #at = 0;
  #next = new KeyMetaReader();
  #taken = new KeyMetaReader();
  #isSameKey = false;

  constructor(versions: SortedVersions) {
    this.#versions = versions;
    this.#next.open(versions.bytes);
    this.#taken.open(versions.bytes);
    this.#read();
  }

  get isAtEnd(): boolean {
    return this.#at === this.#versions.order.length;
  }

  get key(): KeySpan {
    const { end, keyLength } = this.#next;
    return { bytes: this.#versions.bytes, start: end - keyLength, end };
  }

  /** True if the next version has the same key as the last one taken. */
  get isSameKey(): boolean {
    return this.#isSameKey;
  }

  /** Returns the next version, which is valid until the next call. */
  take(): KeyMetaReader {
    const taken = this.#next;
    this.#next = this.#taken;
    this.#taken = taken;
    this.#at++;
    this.#read();
    this.#isSameKey = !this.isAtEnd && haveSameKey(this.#versions.bytes, taken, this.#next);
    return taken;
  }

  #read(): void {
    if (this.isAtEnd) return;
    const { entries, order } = this.#versions;
    this.#next.seek(entries[order[this.#at]!]!);
    this.#next.next();
  }
}

export type AddVersion = (keyIndex: KeyIndex, meta: KeyMetaReader) => void;

/**
 * Adds the next stored version of a key. A corrupt version may be missing before it, which must not discard
 * the key's earlier history.
 */
export function addVersion(keyIndex: KeyIndex, meta: KeyMetaReader): void {
  const { main, sub, created, version } = meta;
  if (keyIndex.length === 0) {
    keyIndex.restore(main, sub, created, version);
  } else if (version === 0) {
    keyIndex.tombstone(main, sub);
  } else {
    keyIndex.put(main, sub);
  }
  keyIndex.lease = meta.lease;
}

/**
 * Adds a version to a key of a base index, which may contain it already. A compaction may have removed versions since
 * the base was written. See `KeyIndex.appendStored`.
 */
export function addLaterVersion(keyIndex: KeyIndex, meta: KeyMetaReader): void {
  const { main, sub } = meta;
  if (main < keyIndex.main || (main === keyIndex.main && sub <= keyIndex.sub)) return;
  keyIndex.appendStored(meta);
  keyIndex.lease = meta.lease;
}

function haveSameKey(bytes: Uint8Array, left: KeyMetaReader, right: KeyMetaReader): boolean {
  if (left.keyLength !== right.keyLength) return false;
  const distance = right.end - left.end;
  for (let at = left.end - left.keyLength; at < left.end; at++) {
    if (bytes[at] !== bytes[at + distance]) return false;
  }
  return true;
}
