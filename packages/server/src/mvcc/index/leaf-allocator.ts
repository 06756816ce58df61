/**
 * An allocator for index leaves. A leaf outgrows its allocation every few keys, and a new buffer each time
 * would make V8 collect garbage constantly, so regions are carved from large chunks and reused.
 */

/** Region sizes are multiples of this, so that there are few size classes. */
const UNIT_BYTES = 512;
const CHUNK_BYTES = 1024 * 1024;
/** A larger region gets its own chunk, which the garbage collector frees. */
const SHARED_UNITS_MAX = 64;

export interface Region {
  readonly bytes: Buffer;
  /** A 32-bit view of the same chunk. The region starts at `start / 4`. */
  readonly words: Int32Array;
  readonly start: number;
  readonly length: number;
}

export class LeafAllocator {
  /** Free lists, indexed by size in units. */
  readonly #free: Region[][] = Array.from({ length: SHARED_UNITS_MAX + 1 }, () => []);
  /** The unallocated part of the newest chunk. */
  #unallocated: Region | undefined = undefined;

  /** Returns an uninitialized region of at least `length` bytes. */
  allocate(length: number): Region {
    const units = Math.ceil(length / UNIT_BYTES);
    if (units > SHARED_UNITS_MAX) return createChunk(units * UNIT_BYTES);
    const free = this.#free[units]!.pop();
    if (free !== undefined) return free;
    const size = units * UNIT_BYTES;
    let unallocated = this.#unallocated;
    if (unallocated === undefined || unallocated.length < size) {
      if (unallocated !== undefined) this.release(unallocated);
      unallocated = createChunk(CHUNK_BYTES);
    }
    const { bytes, words, start } = unallocated;
    const remaining = unallocated.length - size;
    this.#unallocated =
      remaining === 0 ? undefined : { bytes, words, start: start + size, length: remaining };
    return { bytes, words, start, length: size };
  }

  /** Returns a region to its free list. It must not be used afterward. */
  release(region: Region): void {
    const units = region.length / UNIT_BYTES;
    if (units <= SHARED_UNITS_MAX) this.#free[units]!.push(region);
  }
}

function createChunk(length: number): Region {
  const bytes = Buffer.allocUnsafeSlow(length);
  return { bytes, words: new Int32Array(bytes.buffer), start: 0, length };
}
