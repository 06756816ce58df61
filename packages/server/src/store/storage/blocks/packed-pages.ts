/**
 * Packs entries with increasing keys into pages. Each page is one engine record, stored in the engine's
 * format in a few large buffers, because hundreds of thousands of entries may be waiting for a checkpoint.
 *
 *     slab   [bucket key value crc] [bucket key value crc] …      the crc is added by `valueAt`
 */
import { assert } from "../../../base/lib/assert.ts";
import { putUint32 } from "../../../base/lib/bytes.ts";
import { crc32c } from "../../../base/lib/crc32c.ts";
import { partitionPoint } from "../../../base/lib/partition-point.ts";
import type { SlabPool } from "../../../base/lib/slab-pool.ts";
import { CHECKSUM_BYTES } from "../checked-value.ts";
import type { EngineBatch, EngineEntry } from "../engine.ts";

/** Entries are packed into records up to this size. */
const PAGE_BYTES: number = 8 * 1024;
const BUCKET_BYTES = 1;

export class PackedPages implements EngineBatch {
  readonly #bucket: number;
  readonly #pool: SlabPool;
  /** A record larger than the pool's slabs gets its own slab. */
  readonly #slabs: Buffer[] = [];
  /** Used bytes of the last slab. */
  #used = 0;
  /** Per record: slab index × slab size + offset in the slab. */
  readonly #starts: number[] = [];
  readonly #keyLengths: number[] = [];
  readonly #valueLengths: number[] = [];

  constructor(bucket: number, pool: SlabPool) {
    this.#bucket = bucket;
    this.#pool = pool;
  }

  get size(): number {
    return this.#starts.length;
  }

  /** Appends an entry to the last record. If it does not fit, starts a new record under `key` and returns true. */
  pack(key: Uint8Array, entry: Uint8Array): boolean {
    if (this.tryExtend(entry)) return false;
    assert(this.#isAfterLast(key), "packed entries must come in order");
    const offset = this.#startRecord(key, entry.length);
    this.#slabs.at(-1)!.set(entry, offset);
    return true;
  }

  /** Appends an entry to the last record. Returns false if there is no record or the entry does not fit. */
  tryExtend(entry: Uint8Array): boolean {
    const last = this.size - 1;
    const slab = this.#slabs.at(-1);
    if (slab === undefined) return false;
    const length = this.#valueLengths[last]! + entry.length;
    if (length > PAGE_BYTES || this.#used + entry.length > slab.length) return false;
    slab.set(entry, this.#used - CHECKSUM_BYTES);
    this.#valueLengths[last] = length;
    this.#used += entry.length;
    return true;
  }

  /** Returns a copy of the value of `key`, or undefined if it is absent. */
  find(key: Uint8Array): Uint8Array | undefined {
    const last = this.countUpTo(key) - 1;
    return last >= 0 && this.#compare(last, key) === 0 ? this.#copyValue(last) : undefined;
  }

  /** Returns the number of records whose keys are at most `key`. */
  countUpTo(key: Uint8Array): number {
    return partitionPoint(this.size, (record) => this.#compare(record, key) <= 0);
  }

  /** Yields copies of the records, from the one that can hold the entry `key`. */
  *copyFrom(key: Uint8Array): Generator<EngineEntry> {
    for (let record = Math.max(0, this.countUpTo(key) - 1); record < this.size; record++) {
      yield [Buffer.from(this.keyAt(record).subarray(BUCKET_BYTES)), this.#copyValue(record)];
    }
  }

  /** Returns the record's engine key. */
  keyAt(record: number): Uint8Array {
    const start = this.#offset(record);
    return this.#slab(record).subarray(start, start + BUCKET_BYTES + this.#keyLengths[record]!);
  }

  /** Returns the record's value with its checksum. It is valid until an entry is added. */
  valueAt(record: number): Uint8Array {
    const slab = this.#slab(record);
    const start = this.#offset(record);
    const valueStart = start + BUCKET_BYTES + this.#keyLengths[record]!;
    const valueEnd = valueStart + this.#valueLengths[record]!;
    putUint32(slab, valueEnd, crc32c(slab, 0, start, valueEnd));
    return slab.subarray(valueStart, valueEnd + CHECKSUM_BYTES);
  }

  /** Releases the memory. Neither this object nor its records may be used afterward. */
  release(): void {
    this.#pool.releaseAll(this.#slabs);
  }

  /** Reserves space for a record and writes its key. Returns the value's offset in the last slab. */
  #startRecord(key: Uint8Array, valueBytes: number): number {
    const bytes = BUCKET_BYTES + key.length + valueBytes + CHECKSUM_BYTES;
    let slab = this.#slabs.at(-1);
    if (slab === undefined || this.#used + bytes > slab.length) {
      slab = this.#pool.acquire(bytes);
      this.#slabs.push(slab);
      this.#used = 0;
    }
    const start = this.#used;
    slab[start] = this.#bucket;
    slab.set(key, start + BUCKET_BYTES);
    this.#used += bytes;
    this.#starts.push((this.#slabs.length - 1) * this.#pool.slabBytes + start);
    this.#keyLengths.push(key.length);
    this.#valueLengths.push(valueBytes);
    return start + BUCKET_BYTES + key.length;
  }

  #isAfterLast(key: Uint8Array): boolean {
    const { size } = this;
    return size === 0 || this.#compare(size - 1, key) < 0;
  }

  #compare(record: number, key: Uint8Array): number {
    const start = this.#offset(record) + BUCKET_BYTES;
    return this.#slab(record).compare(key, 0, key.length, start, start + this.#keyLengths[record]!);
  }

  #copyValue(record: number): Uint8Array {
    const start = this.#offset(record) + BUCKET_BYTES + this.#keyLengths[record]!;
    return Buffer.from(this.#slab(record).subarray(start, start + this.#valueLengths[record]!));
  }

  #slab(record: number): Buffer {
    return this.#slabs[Math.floor(this.#starts[record]! / this.#pool.slabBytes)]!;
  }

  #offset(record: number): number {
    return this.#starts[record]! % this.#pool.slabBytes;
  }
}
