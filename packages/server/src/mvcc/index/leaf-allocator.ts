/**
 * An allocator for index leaves. A leaf outgrows its allocation every few keys, and a new buffer each time
 * would make V8 collect garbage constantly, so regions are carved from large chunks and reused.
 *
 * A chunk holds regions of one size, and is left to the garbage collector once it is empty. Leaves tend to grow and
 * shrink together, so the regions of the sizes that they have passed would otherwise stay allocated.
 */
import { trackIndexBuffer } from "../../env/index-buffers.ts";

/** Region sizes are multiples of this, so that there are few size classes. */
const UNIT_BYTES = 512;
const CHUNK_BYTES = 256 * 1024;
/** A larger region gets its own chunk. */
const SHARED_UNITS_MAX = 64;

export interface Region {
  readonly bytes: Buffer;
  /** A 32-bit view of the same chunk. The region starts at `start / 4`. */
  readonly words: Int32Array;
  readonly start: number;
  readonly length: number;
}

export class LeafAllocator {
  /** The free regions of each chunk that has any, indexed by size in units. */
  readonly #free = Array.from({ length: SHARED_UNITS_MAX + 1 }, () => new Map<Buffer, Region[]>());

  /** Returns an uninitialized region of at least `length` bytes. */
  allocate(length: number): Region {
    const units = Math.ceil(length / UNIT_BYTES);
    const size = units * UNIT_BYTES;
    const chunks = this.#free[units];
    if (chunks === undefined) return createChunk(size, 1)[0]!;
    const free = chunks.values().next().value ?? createChunk(size, regionsPerChunk(size));
    const region = free.pop()!;
    if (free.length === 0) chunks.delete(region.bytes);
    else chunks.set(region.bytes, free);
    return region;
  }

  /** Frees a region. It must not be used afterward. */
  release(region: Region): void {
    const chunks = this.#free[region.length / UNIT_BYTES];
    if (chunks === undefined || region.length === 0) return;
    const free = chunks.get(region.bytes) ?? [];
    chunks.set(region.bytes, free);
    const isEmpty = free.push(region) === regionsPerChunk(region.length);
    // The last chunk of a size stays, because every new leaf passes through the small sizes.
    if (isEmpty && chunks.size > 1) chunks.delete(region.bytes);
  }
}

function regionsPerChunk(size: number): number {
  return Math.floor(CHUNK_BYTES / size);
}

function createChunk(length: number, count: number): Region[] {
  const bytes = trackIndexBuffer(Buffer.allocUnsafeSlow(length * count));
  const words = new Int32Array(bytes.buffer);
  return Array.from({ length: count }, (_, i) => ({ bytes, words, start: i * length, length }));
}
