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
    return this.#shards[shardOf(key)]!.get(key);
  }

  /** The key must not be present yet. */
  add(key: string, keyIndex: KeyIndex): void {
    this.#shards[shardOf(key)]!.set(key, keyIndex);
  }

  delete(key: string): void {
    this.#shards[shardOf(key)]!.delete(key);
  }

  /** If the shard of `key` is over capacity, evicts and returns its oldest entry. */
  evictOldest(key: string): readonly [string, KeyIndex] | undefined {
    const shard = this.#shards[shardOf(key)]!;
    if (shard.size <= SHARD_KEYS_MAX) return undefined;
    for (const entry of shard) {
      shard.delete(entry[0]);
      return entry;
    }
    return undefined;
  }
}

/** Hashes the whole key, because keys may differ at the start, at the end or only in the middle. */
function shardOf(key: string): number {
  let hash = key.length;
  for (let at = 0; at < key.length; at++) {
    hash = (Math.imul(hash, 31) + key.charCodeAt(at)) | 0;
  }
  // Mix in the high bits, because the first characters of a long key barely affect the low ones.
  return (hash ^ (hash >>> 15)) & (SHARDS - 1);
}
