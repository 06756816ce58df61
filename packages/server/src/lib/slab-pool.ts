/** A pool of fixed-size buffers. Reusing them avoids allocation costs in the kernel and the garbage collector. */
export class SlabPool {
  readonly slabBytes: number;
  readonly #slabsMax: number;
  readonly #free: Buffer[] = [];

  constructor(slabBytes: number, slabsMax: number) {
    this.slabBytes = slabBytes;
    this.#slabsMax = slabsMax;
  }

  /** Returns a slab, or a new buffer of exactly `bytes` bytes if a slab is too small. */
  acquire(bytes = 0): Buffer {
    if (bytes > this.slabBytes) return Buffer.allocUnsafeSlow(bytes);
    return this.#free.pop() ?? Buffer.allocUnsafeSlow(this.slabBytes);
  }

  /** Returns all of `slabs` to the pool and empties the array. */
  releaseAll(slabs: Buffer[]): void {
    for (const slab of slabs) {
      this.release(slab);
    }
    slabs.length = 0;
  }

  /**
   * Returns a slab to the pool. The slab and its views must not be used afterward. Buffers of other sizes are dropped.
   */
  release(slab: Buffer): void {
    if (this.#free.length < this.#slabsMax && slab.length === this.slabBytes) this.#free.push(slab);
  }
}
