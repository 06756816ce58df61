/**
 * Log entries in index order, with their payloads packed into shared buffers. Entries retained for lagging followers
 * are rarely read. As separate objects, ten thousand of them would each live for half a second, which is the worst case
 * for the garbage collector.
 */
import { assert } from "../../lib/assert.ts";
import { asBuffer, copyBytes, getUint32, putUint32 } from "../../lib/bytes.ts";
import { SlabPool } from "../../lib/slab-pool.ts";
import type { Entry, EntryType } from "../../raft/messages.ts";

const SLAB_BYTES = 64 * 1024;
/** Payloads of at least this size are not copied, unless they would pin a much larger buffer. */
const LARGE_BYTES = 4 * 1024;
/** Number of free slabs kept for reuse: 8 MiB. */
const POOLED_SLABS_MAX = 128;
/**
 * The size of a slab that follows a large payload. It is small because large and small payloads may
 * alternate, in which case each small one needs its own slab.
 */
const SMALL_SLAB_BYTES = 4 * 1024;
/** Each slab ends with a table of payload end offsets. This is the size of one offset. */
const OFFSET_BYTES = 4;

/** Consecutive entries of the same term and type, or a single entry with a large payload. */
interface Slab {
  readonly first: number;
  readonly term: number;
  readonly type: EntryType;
  /**
   * Payloads grow from the front of the buffer, and their end offsets from the back. A large payload is the
   * whole buffer.
   */
  readonly bytes: Buffer;
  readonly isLarge: boolean;
  count: number;
}

export class PackedEntries {
  readonly #pool = new SlabPool(SLAB_BYTES, POOLED_SLABS_MAX);
  #slabs: Slab[] = [];
  #firstIndex = 0;
  #nextIndex = 0;

  get size(): number {
    return this.#nextIndex - this.#firstIndex;
  }

  /** Appends an entry, which must follow the last one. Its payload must not be modified afterward. */
  push(entry: Entry): void {
    if (this.size === 0) this.#reset(entry.index);
    assert(
      entry.index === this.#nextIndex,
      `packed entry ${entry.index}, expected ${this.#nextIndex}`,
    );
    if (isLarge(entry.data)) this.#slabs.push(newSlab(entry, asBuffer(entry.data), true));
    else this.#copyIn(entry);
    this.#nextIndex += 1;
  }

  /** Returns a new object that the caller may retain. Its payload must not be modified. The index must be present. */
  at(index: number): Entry {
    const slab = this.#findSlab(index);
    const slot = index - slab.first;
    const data = slab.isLarge
      ? slab.bytes
      : copyBytes(slab.bytes.subarray(payloadEnd(slab, slot - 1), payloadEnd(slab, slot)));
    return { index, term: slab.term, type: slab.type, data };
  }

  term(index: number): number {
    return this.#findSlab(index).term;
  }

  /** Returns the payload bytes in [start, end), all of which must be present. */
  bytesIn(start: number, end: number): number {
    let bytes = 0;
    for (let index = start; index < end; ) {
      const slab = this.#findSlab(index);
      const next = Math.min(end, slab.first + slab.count);
      bytes += payloadEnd(slab, next - 1 - slab.first) - payloadEnd(slab, index - 1 - slab.first);
      index = next;
    }
    return bytes;
  }

  /** Discards the entries before `index`. */
  dropBefore(index: number): void {
    if (index >= this.#nextIndex) return this.#reset(index);
    if (index <= this.#firstIndex) return;
    this.#free(this.#slabs.splice(0, this.#slabs.indexOf(this.#findSlab(index))));
    this.#firstIndex = index;
  }

  /** Discards the entry at `index` and all later ones. */
  truncate(index: number): void {
    if (index >= this.#nextIndex) return;
    if (index <= this.#firstIndex) return this.#reset(index);
    const slab = this.#findSlab(index - 1);
    slab.count = index - slab.first;
    this.#free(this.#slabs.splice(this.#slabs.indexOf(slab) + 1));
    this.#nextIndex = index;
  }

  clear(): void {
    this.#reset(this.#nextIndex);
  }

  #reset(index: number): void {
    this.#free(this.#slabs);
    this.#slabs = [];
    this.#firstIndex = index;
    this.#nextIndex = index;
  }

  #free(slabs: readonly Slab[]): void {
    for (const { bytes, isLarge } of slabs) {
      if (!isLarge) this.#pool.release(bytes);
    }
  }

  #copyIn(entry: Entry): void {
    const slab = this.#getWritableSlab(entry);
    const start = payloadEnd(slab, slab.count - 1);
    const end = start + entry.data.length;
    slab.bytes.set(entry.data, start);
    putUint32(slab.bytes, tableOffset(slab, slab.count), end);
    slab.count += 1;
  }

  #getWritableSlab(entry: Entry): Slab {
    const { term, type, data } = entry;
    const last = this.#slabs.at(-1);
    if (last?.isLarge === false && last.term === term && last.type === type) {
      const fits = payloadEnd(last, last.count - 1) + data.length <= tableOffset(last, last.count);
      if (fits) return last;
    }
    const bytes = data.length + OFFSET_BYTES;
    const isSmall = last?.isLarge === true && bytes <= SMALL_SLAB_BYTES;
    const memory = isSmall ? Buffer.allocUnsafeSlow(SMALL_SLAB_BYTES) : this.#pool.acquire(bytes);
    const slab = newSlab(entry, memory, false);
    this.#slabs.push(slab);
    return slab;
  }

  #findSlab(index: number): Slab {
    assert(index >= this.#firstIndex && index < this.#nextIndex, `entry ${index} is not packed`);
    let low = 0;
    let high = this.#slabs.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (this.#slabs[middle]!.first <= index) low = middle;
      else high = middle - 1;
    }
    return this.#slabs[low]!;
  }
}

function isLarge({ length, buffer }: Uint8Array): boolean {
  return length >= LARGE_BYTES && buffer.byteLength <= 2 * length;
}

/** Creates a slab that starts at the entry `first`. A large payload gets a slab of its own. */
function newSlab(first: Entry, bytes: Buffer, large: boolean): Slab {
  const { index, term, type } = first;
  return { first: index, term, type, bytes, isLarge: large, count: large ? 1 : 0 };
}

/** Returns the end offset of the payload at `slot`, which is also where the next one starts. */
function payloadEnd(slab: Slab, slot: number): number {
  if (slot < 0) return 0;
  return slab.isLarge ? slab.bytes.length : getUint32(slab.bytes, tableOffset(slab, slot));
}

function tableOffset({ bytes }: Slab, slot: number): number {
  return bytes.length - (slot + 1) * OFFSET_BYTES;
}
