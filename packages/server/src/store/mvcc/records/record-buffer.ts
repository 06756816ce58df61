/**
 * Holds the records of a large result, by index, in a few large pooled buffers. With one buffer per record,
 * 100,000 small buffers would stay alive until the response is complete, and every garbage collection would
 * copy them and block the event loop for milliseconds. Small records are copied into the slabs. Large ones
 * are sent from the memory that they were read into or already occupy.
 */
import { assert } from "../../../base/lib/assert.ts";
import { toBuffer } from "../../../base/lib/bytes.ts";
import type { SlabArena } from "../../../base/lib/slab-arena.ts";
import { SlabPool } from "../../../base/lib/slab-pool.ts";
import { lengthDelimitedBytes } from "../change.ts";

/** A larger record gets its own slab. */
const SLAB_BYTES = 256 * 1024;
/** Up to 32 MiB is pooled for later results. */
const POOLED_SLABS_MAX = 128;

/** Creates a slab pool. The default size suits a pool shared by all large results of a store. */
export function createRecordSlabPool(): SlabPool {
  return new SlabPool(SLAB_BYTES, POOLED_SLABS_MAX);
}

/** Smaller in-memory records are copied rather than referenced. */
const REFERENCE_BYTES_MIN = 8 * 1024;
/** Shorter byte ranges are copied rather than borrowed when sent. */
const BORROW_BYTES_MIN = 4 * 1024;
/** Records that fill less than this fraction of their arena are copied, so that the arena can be released. */
const FILL_RATIO_MIN = 0.5;

const INITIAL_CAPACITY = 64;
const GROWTH = 4;
const MISSING = -1;

export class RecordBuffer {
  readonly #pool: SlabPool;
  /** Slabs and externally owned records. */
  readonly #slabs: Buffer[] = [];
  /** Indexes of the externally owned entries in `#slabs`. */
  readonly #external = new Set<number>();
  /** Index of the slab that receives the next record; −1 if there is none. */
  #openSlab = -1;
  /** Per record: slab index × SLAB_BYTES + offset in the slab, or `MISSING`. */
  #starts = new Float64Array(INITIAL_CAPACITY);
  #lengths = new Uint32Array(INITIAL_CAPACITY);
  #size = 0;
  /** Total size of the records encoded as protobuf fields. */
  fieldBytes = 0;
  /** Used bytes of the open slab. */
  #used = 0;
  #hasTakenSlabs = false;
  /** True once a view of a slab has been borrowed. The slabs must then be retained until the view is sent. */
  isBorrowed = false;

  constructor(pool: SlabPool) {
    this.#pool = pool;
  }

  get size(): number {
    return this.#size;
  }

  /** Memory used by the slabs and offset tables. */
  get retainedBytes(): number {
    const tableBytes = this.#starts.byteLength + this.#lengths.byteLength;
    return this.#slabs.reduce((bytes, slab) => bytes + slab.length, tableBytes);
  }

  /** Appends a record, which must be immutable. Pass undefined to provide it later with `set`. */
  push(record: Uint8Array | undefined): void {
    if (this.#size === this.#starts.length) this.#grow();
    const at = this.#size++;
    this.#starts[at] = MISSING;
    if (record === undefined) return;
    if (canReference(record)) {
      this.#starts[at] = this.#slabs.length * SLAB_BYTES;
      this.#setLength(at, record.length);
      this.#external.add(this.#slabs.length);
      this.#slabs.push(toBuffer(record));
    } else {
      this.set(at, record);
    }
  }

  set(at: number, record: Uint8Array): void {
    const slab = this.#slabs[this.#openSlab];
    // Even an empty record must not start at the end of a slab, because that position decodes as the next slab.
    const hasSpace = this.#used < SLAB_BYTES;
    const fits = slab !== undefined && hasSpace && this.#used + record.length <= slab.length;
    const target = fits ? slab : this.#addSlab(record.length);
    target.set(record, this.#used);
    this.#starts[at] = this.#openSlab * SLAB_BYTES + this.#used;
    this.#setLength(at, record.length);
    this.#used += record.length;
  }

  /**
   * Sets the records at `indexes`. If they fill at least half of `memory`, this object takes ownership of its
   * slabs instead of copying. Otherwise the caller can release `memory`.
   */
  setAll(indexes: readonly number[], records: readonly Uint8Array[], memory: SlabArena): void {
    const bytes = records.reduce((sum, { length }) => sum + length, 0);
    const slabs = bytes < memory.slabBytes * FILL_RATIO_MIN ? [] : memory.detachSlabs();
    const slabIndexes = new Map(slabs.map((slab, at) => [slab.buffer, this.#slabs.length + at]));
    this.#slabs.push(...slabs);
    this.#hasTakenSlabs ||= slabs.length > 0;
    for (let at = 0; at < indexes.length; at++) {
      const position = indexes[at]!;
      const record = records[at]!;
      const slabIndex = slabIndexes.get(record.buffer as ArrayBuffer);
      if (slabIndex === undefined || record.byteOffset >= SLAB_BYTES) {
        this.set(position, record);
      } else {
        this.#starts[position] = slabIndex * SLAB_BYTES + record.byteOffset;
        this.#setLength(position, record.length);
      }
    }
  }

  #setLength(at: number, length: number): void {
    this.#lengths[at] = length;
    this.fieldBytes += lengthDelimitedBytes(length);
  }

  lengthAt(at: number): number {
    return this.#lengths[at]!;
  }

  /** Returns a view of the record, valid until `release`. */
  at(at: number): Uint8Array {
    const start = this.#starts[at]!;
    const slab = this.#slabs[Math.floor(start / SLAB_BYTES)];
    assert(slab !== undefined, "the record is missing");
    const offset = start % SLAB_BYTES;
    return slab.subarray(offset, offset + this.#lengths[at]!);
  }

  /** Copies `count` bytes of a record, starting at `offset`, into `target` at `start`. */
  copy(at: number, offset: number, count: number, target: Uint8Array, start: number): void {
    const position = this.#starts[at]!;
    const slab = this.#slabs[Math.floor(position / SLAB_BYTES)]!;
    const from = (position % SLAB_BYTES) + offset;
    target.set(slab.subarray(from, from + count), start);
  }

  /**
   * Returns a view of `count` bytes of a record starting at `offset`, or undefined if copying is cheaper. A view of a
   * pooled slab sets `isBorrowed` and is valid until `release`. Any other view stays valid indefinitely.
   */
  borrow(at: number, offset: number, count: number): Buffer | undefined {
    if (count < BORROW_BYTES_MIN) return undefined;
    const position = this.#starts[at]!;
    const slabIndex = Math.floor(position / SLAB_BYTES);
    if (!this.#external.has(slabIndex)) this.isBorrowed = true;
    const start = (position % SLAB_BYTES) + offset;
    return this.#slabs[slabIndex]!.subarray(start, start + count);
  }

  /** Call after the last record. Replaces a mostly empty open slab with a smaller copy. */
  trim(): void {
    // A streamed list would otherwise leave garbage for each chunk that has a few cached records.
    if (this.#hasTakenSlabs && this.fieldBytes >= SLAB_BYTES) return;
    const slab = this.#slabs[this.#openSlab];
    if (slab !== undefined && this.#used < slab.length / 2) {
      const used = Buffer.allocUnsafe(this.#used);
      slab.copy(used, 0, 0, this.#used);
      this.#slabs[this.#openSlab] = used;
      this.#pool.release(slab);
    }
  }

  /** Returns the memory to the pool. No view returned by `at` may still be in use. */
  release(): void {
    for (const [slabIndex, slab] of this.#slabs.entries()) {
      if (!this.#external.has(slabIndex)) this.#pool.release(slab);
    }
    this.#slabs.length = 0;
    this.#openSlab = -1;
  }

  #addSlab(bytes: number): Buffer {
    const slab = this.#pool.acquire(bytes);
    this.#openSlab = this.#slabs.length;
    this.#slabs.push(slab);
    this.#used = 0;
    return slab;
  }

  #grow(): void {
    const indexes = this.#size * GROWTH;
    const starts = new Float64Array(indexes);
    starts.set(this.#starts);
    this.#starts = starts;
    const lengths = new Uint32Array(indexes);
    lengths.set(this.#lengths);
    this.#lengths = lengths;
  }
}

/** True if the record is large and referencing it retains little additional memory. */
function canReference({ length, buffer }: Uint8Array): boolean {
  return length >= REFERENCE_BYTES_MIN && buffer.byteLength <= 2 * length;
}
