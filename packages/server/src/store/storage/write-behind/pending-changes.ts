import { assert } from "../../../base/lib/assert.ts";
import { bytesToKey } from "../../../base/lib/bytes.ts";
import { SlabArena } from "../../../base/lib/slab-arena.ts";
import type { SlabPool } from "../../../base/lib/slab-pool.ts";
import { AppendedBlocks } from "../blocks/appended-blocks.ts";
import { directoryEntry } from "../blocks/block-directory.ts";
import { DeletedRanges, type RecordRange } from "../blocks/deleted-ranges.ts";
import type { PackedPages } from "../blocks/packed-pages.ts";
import { BLOCK_BYTES, RECORD_OVERHEAD_BYTES, withoutRecords } from "../blocks/record-block.ts";
import { type Bucket, buckets, bucketsEnd } from "../buckets.ts";
import { type EngineBatch, ListBatch } from "../engine.ts";
import { PendingBucket, type PendingChange } from "./pending-bucket.ts";

/** Approximate memory overhead per change. */
const OVERHEAD_BYTES = 64;

/** The changes of all buckets between two checkpoints. */
export class PendingChanges {
  readonly #buckets: readonly PendingBucket[];
  readonly #blocks: PendingBlocks;
  /** The block of the last deleted record. The records of a block are usually deleted together. */
  #lastBlock: string | undefined = undefined;
  /** Approximate memory held. */
  bytes = 0;
  /** Bytes that the appended records and packed entries will occupy in the engine. */
  appendedBytes = 0;

  constructor(pool: SlabPool) {
    this.#buckets = Array.from(
      { length: bucketsEnd },
      (_none, bucket) => new PendingBucket(bucket, pool),
    );
    this.#blocks = new PendingBlocks(pool);
  }

  put(bucket: Bucket, key: Uint8Array, value: Uint8Array): void {
    assert(bucket !== buckets.keyValue, "records are only ever appended");
    this.bytes += key.length + value.length + OVERHEAD_BYTES;
    this.#buckets[bucket]!.set(key, value);
  }

  delete(bucket: Bucket, key: Uint8Array): void {
    assert(bucket !== buckets.keyValue, "records must be deleted with deleteRecords");
    this.bytes += key.length + OVERHEAD_BYTES;
    this.#buckets[bucket]!.set(key, undefined);
  }

  /** `blocks` identifies the records' blocks. A block is rewritten once, no matter how many of its records are deleted. */
  deleteRecords(range: RecordRange, last: Uint8Array, blocks: readonly string[]): void {
    const newBlocks = blocks.length - (blocks.length > 0 && blocks[0] === this.#lastBlock ? 1 : 0);
    this.bytes += last.length + OVERHEAD_BYTES + newBlocks * BLOCK_BYTES;
    this.#lastBlock = blocks.at(-1);
    this.#blocks.delete(range, last);
  }

  /** Appends a record. If it starts a new block, calls `onBlock`, passing whether it also starts a directory page. */
  append(
    key: Uint8Array,
    value: Uint8Array,
    onBlock: (key: Uint8Array, startsPage: boolean) => void,
  ): void {
    this.bytes += key.length + value.length + OVERHEAD_BYTES;
    this.appendedBytes += key.length + value.length + RECORD_OVERHEAD_BYTES;
    if (this.#blocks.append(key, value)) {
      onBlock(key, this.pack(buckets.keyValueBlocks, key, directoryEntry(key)));
    }
  }

  /** Returns true if the entry started a new page. */
  pack(bucket: Bucket, key: Uint8Array, entry: Uint8Array): boolean {
    const startsPage = this.#buckets[bucket]!.pack(key, entry);
    this.bytes += entry.length + (startsPage ? key.length + OVERHEAD_BYTES : 0);
    this.appendedBytes += entry.length + (startsPage ? key.length : 0);
    return startsPage;
  }

  find(bucket: Bucket, key: Uint8Array): PendingChange | undefined {
    return bucket === buckets.keyValue ? this.#blocks.find(key) : this.#buckets[bucket]!.find(key);
  }

  pagesOf(bucket: Bucket): PackedPages {
    return this.#buckets[bucket]!.pages;
  }

  findRecordBytes(key: Uint8Array): number | undefined {
    return this.#blocks.findBytes(key);
  }

  /** Returns the new blocks, and all other changes except `deletedRecords`. No changes may be added afterward. */
  batches(): { readonly blocks: EngineBatch; readonly others: readonly EngineBatch[] } {
    const others = this.#buckets.flatMap((bucket) => bucket.batches());
    return { blocks: this.#blocks.buildBatch(), others };
  }

  /**
   * Returns the changes so far, which are valid until the next one. Deleted records stay in their blocks, where scans skip
   * them because no page lists them.
   */
  peek(): EngineBatch[] {
    return [this.#blocks.appended, ...this.#buckets.flatMap((bucket) => bucket.batches())];
  }

  /** Keys of the records to delete from the engine. */
  get deletedRecords(): DeletedRanges {
    return this.#blocks.deleted;
  }

  /** Keys of the new blocks that have become empty. Complete only after `batches` has been called. */
  get emptiedBlocks(): ReadonlySet<string> {
    return this.#blocks.emptied;
  }

  /** Releases the memory. Neither this object nor its batches may be used afterward. */
  release(): void {
    this.#blocks.release();
    for (const bucket of this.#buckets) bucket.release();
  }
}

const DELETED: PendingChange = { value: undefined };

/** The changes to the key-value bucket that have not been checkpointed yet. */
class PendingBlocks {
  readonly #appended: AppendedBlocks;
  /** Holds the blocks that were rewritten without their deleted records. */
  readonly #arena: SlabArena;
  readonly #deleted = new DeletedRanges();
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

  get appended(): EngineBatch {
    return this.#appended;
  }

  /** Copies a record whose key must be greater than all others. Returns true if it started a new block. */
  append(key: Uint8Array, value: Uint8Array): boolean {
    return this.#appended.add(key, value);
  }

  /** A record that is not durable must be deleted on its own. */
  delete(range: RecordRange, last: Uint8Array): void {
    if (this.#appended.has(last)) this.#deletedPending.add(range.last);
    else this.#deleted.add(range);
  }

  /** Returns the pending change to `key`, if any. */
  find(key: Uint8Array): PendingChange | undefined {
    if (this.#isDeleted(key)) return DELETED;
    const value = this.#appended.find(key);
    return value === undefined ? undefined : { value };
  }

  findBytes(key: Uint8Array): number | undefined {
    return this.#appended.findBytes(key);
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
  get deleted(): DeletedRanges {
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
    if (this.#deleted.all.length + this.#deletedPending.size === 0) return false;
    const keyString = bytesToKey(key);
    return this.#deleted.has(keyString) || this.#deletedPending.has(keyString);
  }
}
