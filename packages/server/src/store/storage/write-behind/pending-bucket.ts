import { bytesToKey, keyToBytes } from "../../../base/lib/bytes.ts";
import type { SlabPool } from "../../../base/lib/slab-pool.ts";
import { PackedPages } from "../blocks/packed-pages.ts";
import { engineKey } from "../bucket-iterator.ts";
import { sealValue } from "../checked-value.ts";
import { type EngineBatch, ListBatch } from "../engine.ts";

/** A buffered write: the new value, or `undefined` for a delete. */
export interface PendingChange {
  readonly value: Uint8Array | undefined;
}

/**
 * The changes to one bucket that have not been checkpointed yet. Packed entries are stored in pages, and all
 * other changes in a map, which takes precedence.
 */
export class PendingBucket {
  readonly #bucket: number;
  readonly #pages: PackedPages;
  readonly #changes = new Map<string, PendingChange>();

  constructor(bucket: number, pool: SlabPool) {
    this.#bucket = bucket;
    this.#pages = new PackedPages(bucket, pool);
  }

  get pages(): PackedPages {
    return this.#pages;
  }

  set(key: Uint8Array, value: Uint8Array | undefined): void {
    this.#changes.set(bytesToKey(key), { value });
  }

  /** Appends an entry to the current page. Returns true if it started a new page under `key`. */
  pack(key: Uint8Array, entry: Uint8Array): boolean {
    return this.#pages.pack(key, entry);
  }

  /** Returns the pending change to `key`, if any. */
  find(key: Uint8Array): PendingChange | undefined {
    const change = this.#changes.size > 0 ? this.#changes.get(bytesToKey(key)) : undefined;
    if (change !== undefined) return change;
    const value = this.#pages.find(key);
    return value === undefined ? undefined : { value };
  }

  /** Returns the changes in write order. They are valid until the next change. */
  batches(): EngineBatch[] {
    const others = new ListBatch();
    for (const [keyString, { value }] of this.#changes) {
      const key = engineKey(this.#bucket, keyToBytes(keyString));
      if (value === undefined) others.delete(key);
      else others.put(key, sealValue(key, value));
    }
    return [this.#pages, others];
  }

  /** Releases the memory. Neither this object nor its batches may be used afterward. */
  release(): void {
    this.#pages.release();
  }
}
