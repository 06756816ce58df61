/**
 * Tracks the purges whose versions may still be in the store. A purge at revision P removes every version of its keys
 * that was overwritten or deleted up to P. Segments are rewritten immediately. Versions in the store must remain for
 * the etcd API, so history readers skip them until a compaction drops them and records a gap in its segment. Until
 * then, the purge is stored in the `meta` bucket so that it survives restarts and is included in peer snapshots.
 */
import { type Backend, readJson } from "../../storage/backend.ts";
import { buckets } from "../../storage/buckets.ts";
import { contains, hasKey, isSingleKey, type KeyInterval, singleKey } from "./key-ranges.ts";

const PURGES_KEY = Buffer.from("purges");
const PURGED_KEYS_KEY = Buffer.from("purgedKeys");
/** The most recent purges, which outlive compactions and live restores, so that a restore can warn about them. */
export const purgeLogKey: Uint8Array = Buffer.from("purgeLog");
/** Limits on the list of individually purged keys, and on the purge log. The oldest entries are evicted first. */
const NAMES_MAX = 1000;
const NAMES_BYTES_MAX = 128 * 1024;

export interface Purge extends KeyInterval {
  readonly revision: number;
}

/** Returns the purges that cover a key. This is a linear scan, so call it once per key, not per version. */
export function purgesForKey(purges: readonly Purge[], key: string): readonly Purge[] {
  return purges.length === 0 ? purges : purges.filter((purge) => hasKey(purge, key));
}

/**
 * Returns the purge that removes a version overwritten or deleted at `endedAt`, if any. For a tombstone,
 * `endedAt` is its own revision.
 */
export function findPurge(keyPurges: readonly Purge[], endedAt: number): Purge | undefined {
  return keyPurges.find((purge) => endedAt <= purge.revision);
}

export class Purges {
  readonly #backend: Backend;
  #all: readonly Purge[];
  #names: readonly string[];

  constructor(backend: Backend) {
    this.#backend = backend;
    this.#all = readList(backend, PURGES_KEY) as Purge[];
    this.#names = readList(backend, PURGED_KEYS_KEY) as string[];
  }

  /** Oldest first. The array is never mutated. */
  get all(): readonly Purge[] {
    return this.#all;
  }

  /** Adds a purge, which supersedes earlier purges inside its range. */
  add(purge: Purge): void {
    this.#set([...this.#all.filter((earlier) => !contains(purge, earlier)), purge]);
    if (isSingleKey(purge)) this.#addName(purge.start);
    const earlier = this.#log.filter((other) => !contains(purge, other));
    const log = keepNewest([purge, ...earlier], ({ start, end = "" }) => start.length + end.length);
    this.#backend.put(buckets.meta, purgeLogKey, Buffer.from(JSON.stringify(log)));
  }

  /**
   * Returns all purges that are still known, compacted or not. Releases before 0.4.0 kept only the key of a compacted
   * purge, whose revision is then given as `revisionMax`.
   */
  known(revisionMax: number): Purge[] {
    const known = this.#log;
    for (const purge of this.#all) {
      const isLogged = known.some((log) => log.revision >= purge.revision && contains(log, purge));
      if (!isLogged) known.push(purge);
    }
    const names = this.#names.filter((name) => !known.some((purge) => hasKey(purge, name)));
    return [...known, ...names.map((name) => ({ ...singleKey(name), revision: revisionMax }))];
  }

  get #log(): Purge[] {
    return readList(this.#backend, purgeLogKey) as Purge[];
  }

  /** True if the key was purged individually. Repeating such a purge must not treat the key as a prefix. */
  wasPurged(key: string): boolean {
    // Release 0.2.0 does not store key names, so also check the purges that are still tracked.
    const isPending = this.#all.some((purge) => purge.start === key && isSingleKey(purge));
    return isPending || this.#names.includes(key);
  }

  /**
   * Removes the `applied` purges, which a compaction to `revision` has applied in full. A purge at or after that
   * revision remains, because the store retains tombstones at the compacted revision.
   */
  removeCompacted(revision: number, applied: readonly Purge[]): void {
    const remaining = this.#all.filter(
      (purge) => purge.revision >= revision || !applied.includes(purge),
    );
    if (remaining.length < this.#all.length) this.#set(remaining);
  }

  #addName(key: string): void {
    const names = [key, ...this.#names.filter((name) => name !== key)];
    this.#names = keepNewest(names, (name) => name.length);
    this.#backend.put(buckets.meta, PURGED_KEYS_KEY, Buffer.from(JSON.stringify(this.#names)));
  }

  #set(all: readonly Purge[]): void {
    this.#all = all;
    if (all.length === 0) this.#backend.delete(buckets.meta, PURGES_KEY);
    else this.#backend.put(buckets.meta, PURGES_KEY, Buffer.from(JSON.stringify(all)));
  }
}

function keepNewest<T>(newestFirst: readonly T[], bytesOf: (item: T) => number): T[] {
  let bytes = 0;
  return newestFirst.slice(0, NAMES_MAX).filter((item, index) => {
    bytes += bytesOf(item);
    return bytes <= NAMES_BYTES_MAX || index === 0;
  });
}

function readList(backend: Backend, key: Uint8Array): unknown[] {
  return (readJson(backend, buckets.meta, key) ?? []) as unknown[];
}
