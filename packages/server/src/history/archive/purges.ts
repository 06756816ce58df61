/**
 * Purges whose versions may still be in the store. A purge at revision P removes every version of its keys that was
 * replaced or deleted up to P. Segments are rewritten at once. Versions in the store must stay for etcd's API, so
 * readers of the history skip them, and compactions drop them for good, leaving a gap in their segment. Until then the
 * purge is recorded in bucket `meta`, so that a restart and a snapshot for another member keep it.
 */
import type { Backend } from "../../storage/backend.ts";
import { buckets } from "../../storage/buckets.ts";
import { contains, hasKey, isSingleKey } from "./key-ranges.ts";
import type { Keys } from "./segment-reader.ts";

const KEY = Buffer.from("purges");
const NAMES_KEY = Buffer.from("purgedKeys");
/** Limits of the list of keys that were purged on their own. The oldest are forgotten first. */
const NAMES_MAX = 1000;
const NAMES_BYTES_MAX = 128 * 1024;

export interface Purge extends Keys {
  readonly revision: number;
}

/** The purges that cover a key. The list may be long, so call it once for all versions of the key. */
export function purgesOf(purges: readonly Purge[], key: string): readonly Purge[] {
  return purges.length === 0 ? purges : purges.filter((purge) => hasKey(purge, key));
}

/**
 * The one of a key's purges that removes a version which was replaced or deleted at `endedAt`. A deletion ends at its
 * own revision.
 */
export function purgeOf(ofKey: readonly Purge[], endedAt: number): Purge | undefined {
  return ofKey.find((purge) => endedAt <= purge.revision);
}

export class Purges {
  readonly #backend: Backend;
  #all: readonly Purge[];
  #names: readonly string[];

  constructor(backend: Backend) {
    this.#backend = backend;
    this.#all = readList(backend, KEY) as Purge[];
    this.#names = readList(backend, NAMES_KEY) as string[];
  }

  /** Oldest first. The array never changes. */
  get all(): readonly Purge[] {
    return this.#all;
  }

  /** A purge includes the earlier ones within its range. */
  add(purge: Purge): void {
    this.#set([...this.#all.filter((earlier) => !contains(purge, earlier)), purge]);
    if (isSingleKey(purge)) this.#remember(purge.start);
  }

  /** True if the key was purged on its own. Repeating such a purge must not take the name for a prefix. */
  wasPurged(key: string): boolean {
    // Release 0.2.0 keeps no names, but may have left the purge itself.
    const isPending = this.#all.some((purge) => purge.start === key && isSingleKey(purge));
    return isPending || this.#names.includes(key);
  }

  /**
   * To be called when a compaction to `revision` has heeded these purges from its beginning. A purge at that very
   * revision stays, because the store keeps the deletions of the compacted revision.
   */
  compacted(revision: number, heeded: readonly Purge[]): void {
    const left = this.#all.filter((purge) => purge.revision >= revision || !heeded.includes(purge));
    if (left.length < this.#all.length) this.#set(left);
  }

  #remember(key: string): void {
    const names = [key, ...this.#names.filter((name) => name !== key)].slice(0, NAMES_MAX);
    let bytes = 0;
    this.#names = names.filter((name, at) => (bytes += name.length) <= NAMES_BYTES_MAX || at === 0);
    this.#backend.put(buckets.meta, NAMES_KEY, Buffer.from(JSON.stringify(this.#names)));
  }

  #set(all: readonly Purge[]): void {
    this.#all = all;
    if (all.length === 0) this.#backend.delete(buckets.meta, KEY);
    else this.#backend.put(buckets.meta, KEY, Buffer.from(JSON.stringify(all)));
  }
}

function readList(backend: Backend, key: Uint8Array): unknown[] {
  const stored = backend.get(buckets.meta, key);
  return stored === undefined ? [] : (JSON.parse(Buffer.from(stored).toString()) as unknown[]);
}
