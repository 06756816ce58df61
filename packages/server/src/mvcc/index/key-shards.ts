/**
 * The loaded (decoded) key histories, by key. It is sharded into many small maps, because growing one large
 * map blocks the event loop.
 */
import type { KeyIndex } from "./key-index.ts";

const SHARDS = 1024;
/** About 130,000 keys across all shards. */
const SHARD_KEYS_MAX = 128;

export class KeyShards {
  readonly #shards: Map<string, KeyIndex>[] = Array.from({ length: SHARDS }, () => new Map());

  get(key: string): KeyIndex | undefined {
    return this.#shards[shardIndex(key)]!.get(key);
  }

  /** The key must not be present yet. */
  add(key: string, keyIndex: KeyIndex): void {
    this.#shards[shardIndex(key)]!.set(key, keyIndex);
  }

  delete(key: string): void {
    this.#shards[shardIndex(key)]!.delete(key);
  }

  /** If the shard of `key` is over capacity, evicts and returns its oldest entry. */
  evictOldest(key: string): readonly [string, KeyIndex] | undefined {
    const shard = this.#shards[shardIndex(key)]!;
    if (shard.size <= SHARD_KEYS_MAX) return undefined;
    for (const entry of shard) {
      shard.delete(entry[0]);
      return entry;
    }
    return undefined;
  }
}

/** Hashes the whole key, because keys may differ at the start, at the end or only in the middle. */
function shardIndex(key: string): number {
  let hash = key.length;
  for (let i = 0; i < key.length; i++) {
    hash = (Math.imul(hash, 31) + key.charCodeAt(i)) | 0;
  }
  // Mix in the high bits, because the first characters of a long key barely affect the low ones.
  return (hash ^ (hash >>> 15)) & (SHARDS - 1);
}
