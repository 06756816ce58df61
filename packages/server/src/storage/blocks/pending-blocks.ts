import { bytesToKey } from "../../lib/bytes.ts";
import { SlabArena } from "../../lib/slab-arena.ts";
import type { SlabPool } from "../../lib/slab-pool.ts";
import { type EngineBatch, ListBatch } from "../engine.ts";
import type { PendingChange } from "../write-behind/pending-bucket.ts";
import { AppendedBlocks } from "./appended-blocks.ts";
import { withoutRecords } from "./record-block.ts";

const DELETED: PendingChange = { value: undefined };

/** The changes to the key-value bucket that have not been checkpointed yet. */
export class PendingBlocks {
  readonly #appended: AppendedBlocks;
  /** Holds the blocks that were rewritten without their deleted records. */
  readonly #arena: SlabArena;
  readonly #deleted = new Set<string>();
  /**
   * Keys that were both appended and deleted since the last checkpoint. In contrast, the records in `#deleted` are in
   * the engine.
   */
  readonly #deletedPending = new Set<string>();
  readonly #emptied = new Set<string>();

  constructor(pool: SlabPool) {
    this.#appended = new AppendedBlocks(pool);
    this.#arena = new SlabArena(pool);
  }

  /** Copies a record whose key must be greater than all others. Returns true if it started a new block. */
  append(key: Uint8Array, value: Uint8Array): boolean {
    return this.#appended.add(key, value);
  }

  /** `keyString` is the key as a latin1 string. */
  delete(key: Uint8Array, keyString: string): void {
    const isPending = this.#appended.has(key);
    (isPending ? this.#deletedPending : this.#deleted).add(keyString);
  }

  /** Returns the pending change to `key`, if any. */
  find(key: Uint8Array): PendingChange | undefined {
    if (this.#isDeleted(key)) return DELETED;
    const value = this.#appended.find(key);
    return value === undefined ? undefined : { value };
  }

  /** Returns the new blocks. No records may be added afterward. */
  buildBatch(): EngineBatch {
    const appended = this.#appended;
    if (this.#deletedPending.size === 0) return appended;
    const rewritten = new ListBatch();
    for (let index = 0; index < appended.size; index++) {
      const rest = withoutRecords(appended.valueAt(index), this.#deletedPending, this.#arena);
      const key = appended.keyAt(index);
      if (rest.length > 0) {
        rewritten.put(key, rest);
      } else {
        this.#emptied.add(bytesToKey(key.subarray(1)));
      }
    }
    return rewritten;
  }

  /** Keys of the records to delete from the engine. */
  get deleted(): ReadonlySet<string> {
    return this.#deleted;
  }

  /** Keys of the new blocks that have become empty. Complete only after `buildBatch` has been called. */
  get emptied(): ReadonlySet<string> {
    return this.#emptied;
  }

  /** Releases the memory. Neither this object nor its batch may be used afterward. */
  release(): void {
    this.#appended.release();
    this.#arena.release();
  }

  #isDeleted(key: Uint8Array): boolean {
    if (this.#deleted.size + this.#deletedPending.size === 0) return false;
    const keyString = bytesToKey(key);
    return this.#deleted.has(keyString) || this.#deletedPending.has(keyString);
  }
}
