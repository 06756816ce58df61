/** The buffers that pages are written into. Consecutive pages share a slab, which is sent as one chunk. */
import { SlabPool } from "../../../base/lib/slab-pool.ts";

/** Small enough that hashing a slab takes only about 0.1 ms. */
const SLAB_BYTES = 128 * 1024;
/** Slightly more than the number of slabs in flight at any time. */
const POOLED_SLABS_MAX = 16;
/** A leaf with large values needs a larger slab. Each of these multiples of the usual size has a pool. */
const SIZE_CLASSES = [1, 4, 16];

export class PageSlabs {
  readonly #slabBytes: number;
  readonly #pools: readonly SlabPool[];
  #slab: Buffer = Buffer.alloc(0);
  #used = 0;
  readonly #full: Buffer[] = [];

  constructor(slabBytes: number = SLAB_BYTES) {
    this.#slabBytes = slabBytes;
    this.#pools = SIZE_CLASSES.map((factor) => new SlabPool(factor * slabBytes, POOLED_SLABS_MAX));
  }

  /** Allocates `bytes` bytes for the next pages of the file. The memory is not zeroed. */
  allocate(bytes: number): Buffer {
    if (this.#used + bytes > this.#slab.length) {
      this.#sealSlab();
      const slab = this.#findPool(bytes)?.acquire() ?? Buffer.allocUnsafeSlow(bytes);
      this.#slab = slab.subarray(0, Math.max(bytes, this.#slabBytes));
    }
    const start = this.#used;
    this.#used += bytes;
    return this.#slab.subarray(start, this.#used);
  }

  /** Returns the full slabs in order. The caller takes ownership of them. */
  takeFull(): Buffer[] {
    return this.#full.splice(0);
  }

  /** Returns the remaining slabs. Call this after the last page. */
  takeRemaining(): Buffer[] {
    this.#sealSlab();
    return this.takeFull();
  }

  /** Releases a slab returned by `takeFull` or `takeRemaining`, so that later pages can reuse its memory. */
  release({ buffer }: Buffer): void {
    this.#findPool(buffer.byteLength)?.release(Buffer.from(buffer));
  }

  #findPool(bytes: number): SlabPool | undefined {
    return this.#pools.find(({ slabBytes }) => slabBytes >= bytes);
  }

  #sealSlab(): void {
    if (this.#used > 0) this.#full.push(this.#slab.subarray(0, this.#used));
    this.#slab = Buffer.alloc(0);
    this.#used = 0;
  }
}
