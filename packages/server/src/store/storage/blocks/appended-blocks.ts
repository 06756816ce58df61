/**
 * Records with increasing keys, laid out as engine blocks in a few large buffers. Hundreds of thousands may
 * be waiting for a checkpoint, and separate objects would put pressure on the garbage collector. Checksums
 * are computed when the blocks are passed to the engine.
 */
import { assert } from "../../../base/lib/assert.ts";
import { SlabPool } from "../../../base/lib/slab-pool.ts";
import { engineKey } from "../bucket-iterator.ts";
import { buckets } from "../buckets.ts";
import type { EngineBatch } from "../engine.ts";
import {
  BLOCK_BYTES,
  compareRecord,
  RECORD_OVERHEAD_BYTES,
  recordEnd,
  recordKey,
  recordValue,
  sealRecords,
  writeRecord,
} from "./record-block.ts";

/** A larger record gets its own slab. */
const SLAB_BYTES = 256 * 1024;
const POOLED_SLABS_MAX = 64;

/** Creates a pool for the blocks and pages that are waiting for a store's checkpoints. */
export function blockSlabs(): SlabPool {
  return new SlabPool(SLAB_BYTES, POOLED_SLABS_MAX);
}

export class AppendedBlocks implements EngineBatch {
  readonly #pool: SlabPool;
  readonly #slabs: Buffer[] = [];
  /** Per record: slab index × SLAB_BYTES + offset in the slab. */
  readonly #starts: number[] = [];
  /** Per block: the index of its first record. */
  readonly #blocks: number[] = [];
  /** Used bytes of the last slab. */
  #used = 0;
  /** Offset of the open block in the last slab. */
  #blockStart = 0;

  constructor(pool: SlabPool) {
    this.#pool = pool;
  }

  get size(): number {
    return this.#blocks.length;
  }

  /** Copies a record whose key must be greater than all others. Returns true if it started a new block. */
  add(key: Uint8Array, value: Uint8Array): boolean {
    const records = this.#starts.length;
    assert(records === 0 || this.#compare(records - 1, key) < 0, "appended keys must increase");
    const startsBlock = this.#reserve(key.length + value.length);
    this.#used = writeRecord(this.#slabs.at(-1)!, this.#used, key, value);
    return startsBlock;
  }

  has(key: Uint8Array): boolean {
    return this.#findRecord(key) !== undefined;
  }

  /** Returns a copy of the value of `key`, or undefined if it is absent. */
  find(key: Uint8Array): Uint8Array | undefined {
    const record = this.#findRecord(key);
    return record === undefined ? undefined : recordValue(this.#slab(record), this.#offset(record));
  }

  /** Returns the stored size of a record, or undefined if it is absent. */
  findBytes(key: Uint8Array): number | undefined {
    const record = this.#findRecord(key);
    if (record === undefined) return undefined;
    return recordEnd(this.#slab(record), this.#offset(record)) - this.#offset(record);
  }

  /** Returns the block's engine key. */
  keyAt(block: number): Uint8Array {
    const first = this.#blocks[block]!;
    return engineKey(buckets.keyValue, recordKey(this.#slab(first), this.#offset(first)));
  }

  /** Returns the block with its checksums. The last block is valid until a record is added. */
  valueAt(block: number): Uint8Array {
    const first = this.#blocks[block]!;
    const last = (this.#blocks[block + 1] ?? this.#starts.length) - 1;
    const slab = this.#slab(first);
    const start = this.#offset(first);
    const end = recordEnd(slab, this.#offset(last));
    sealRecords(slab, start, end);
    return slab.subarray(start, end);
  }

  /** Releases the memory. Neither this object nor its blocks may be used afterward. */
  release(): void {
    this.#pool.releaseAll(this.#slabs);
  }

  /** Returns the index of the record with this key. */
  #findRecord(key: Uint8Array): number | undefined {
    let low = 0;
    let high = this.#starts.length;
    if (high === 0 || this.#compare(0, key) > 0) {
      // Fast path: most lookups come from compactions, which delete many records older than those held here.
      return undefined;
    }
    while (low < high) {
      const middle = (low + high) >>> 1;
      const order = this.#compare(middle, key);
      if (order === 0) return middle;
      if (order < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return undefined;
  }

  /** Reserves space for a record. Returns true if it starts a new block. */
  #reserve(contentBytes: number): boolean {
    const bytes = RECORD_OVERHEAD_BYTES + contentBytes;
    const startsBlock = this.size === 0 || this.#used + bytes - this.#blockStart > BLOCK_BYTES;
    if (startsBlock) this.#startBlock(bytes);
    this.#starts.push((this.#slabs.length - 1) * SLAB_BYTES + this.#used);
    return startsBlock;
  }

  #startBlock(firstBytes: number): void {
    const slab = this.#slabs.at(-1);
    // A block never spans slabs.
    if (slab === undefined || this.#used + Math.max(firstBytes, BLOCK_BYTES) > slab.length) {
      this.#slabs.push(this.#pool.acquire(firstBytes));
      this.#used = 0;
    }
    this.#blockStart = this.#used;
    this.#blocks.push(this.#starts.length);
  }

  #compare(record: number, key: Uint8Array): number {
    return compareRecord(this.#slab(record), this.#offset(record), key);
  }

  #slab(record: number): Buffer {
    return this.#slabs[Math.floor(this.#starts[record]! / SLAB_BYTES)]!;
  }

  #offset(record: number): number {
    return this.#starts[record]! % SLAB_BYTES;
  }
}
