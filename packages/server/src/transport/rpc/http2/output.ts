/**
 * Accumulates output for a socket. Frames are written into slabs, and large payloads are interleaved with
 * them without copying. The slabs come from a pool shared by all connections of a server; a connection holds
 * one only from its first frame in an event-loop iteration until the socket has accepted it.
 */
import type { BorrowedMemory, LongMessage } from "../../../base/lib/long-message.ts";
import { SlabPool } from "../../../base/lib/slab-pool.ts";

const SLAB_BYTES = 16 * 1024;
const POOLED_SLABS_MAX = 256;
const NO_BYTES = Buffer.alloc(0);
/** Payloads up to this size are copied: that is cheaper than a separate buffer in a vectored write. */
const COPY_BYTES_MAX = 4096;

/** Creates the pool that all connections of a server share. */
export function createOutputSlabPool(): SlabPool {
  return new SlabPool(SLAB_BYTES, POOLED_SLABS_MAX);
}

export class Output {
  readonly #pool: SlabPool;
  /** The current slab. After `reserve`, the next byte is written at `slab[used]`. */
  slab: Buffer = NO_BYTES;
  used = 0;
  #sealed = 0;
  #slabs: Buffer[] = [];
  /** Slabs that the socket is still sending. */
  #inFlight: Buffer[] = [];
  /** Memory borrowed by fully written messages. `#written` has not been handed to the socket yet; `#sending` has. */
  #written: BorrowedMemory[] = [];
  #sending: BorrowedMemory[] = [];
  /** Total size of `#written` and `#sending`. */
  borrowedBytes = 0;
  #chunks: Buffer[] = [];
  #chunkBytes = 0;

  constructor(pool: SlabPool) {
    this.#pool = pool;
  }

  get size(): number {
    return this.#chunkBytes + this.used - this.#sealed;
  }

  /** Ensures that `count` bytes are available at `slab[used]`. */
  reserve(count: number): void {
    if (this.slab.length - this.used >= count) return;
    this.#seal();
    this.slab = this.#pool.acquire(count);
    this.#slabs.push(this.slab);
    this.used = 0;
    this.#sealed = 0;
  }

  /** Writes `bytes`, which must not change until they are sent. */
  append(bytes: Uint8Array): void {
    if (bytes.length > COPY_BYTES_MAX) {
      this.#seal();
      this.#push(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength));
      return;
    }
    this.reserve(bytes.length);
    this.slab.set(bytes, this.used);
    this.used += bytes.length;
  }

  /** Writes the next `count` bytes of a message. */
  appendFrom(message: LongMessage, count: number): void {
    for (let remaining = count; remaining > 0;) {
      const borrowed = remaining > COPY_BYTES_MAX ? message.borrow?.(remaining) : undefined;
      if (borrowed !== undefined) {
        this.#seal();
        this.#push(borrowed);
        remaining -= borrowed.length;
        continue;
      }
      this.reserve(1);
      const end = Math.min(this.used + remaining, this.slab.length);
      message.take(this.slab, this.used, end);
      remaining -= end - this.used;
      this.used = end;
    }
  }

  /** Releases `memory` once everything written so far has been sent. */
  borrow(memory: BorrowedMemory): void {
    this.#written.push(memory);
    this.borrowedBytes += memory.retainedBytes;
  }

  /** Returns everything written, in order. The buffers stay in use until `recycle` or `releaseInFlight`. */
  take(): Buffer[] {
    this.#seal();
    const chunks = this.#chunks;
    this.#chunks = [];
    this.#chunkBytes = 0;
    return chunks;
  }

  /** Holds the slabs of the last `take`, which the socket is still sending, until `releaseInFlight` is called. */
  markInFlight(): void {
    if (this.#inFlight.length < POOLED_SLABS_MAX) this.#inFlight.push(...this.#slabs);
    if (this.#written.length > 0) this.#sending.push(...this.#written.splice(0));
    this.#reset();
  }

  /** Called when the socket has sent the in-flight slabs. */
  releaseInFlight(): void {
    this.#pool.releaseAll(this.#inFlight);
    this.#sending = this.#releaseAll(this.#sending);
  }

  /** Called when the socket has sent everything that `take` has returned. */
  recycle(): void {
    this.releaseInFlight();
    this.#pool.releaseAll(this.#slabs);
    this.#written = this.#releaseAll(this.#written);
    this.#reset();
  }

  #releaseAll(memories: BorrowedMemory[]): BorrowedMemory[] {
    if (memories.length === 0) return memories;
    for (const memory of memories) {
      this.borrowedBytes -= memory.retainedBytes;
      memory.release();
    }
    return [];
  }

  #reset(): void {
    this.#slabs.length = 0;
    this.slab = NO_BYTES;
    this.used = 0;
    this.#sealed = 0;
  }

  #seal(): void {
    if (this.used > this.#sealed) this.#push(this.slab.subarray(this.#sealed, this.used));
    this.#sealed = this.used;
  }

  #push(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#chunkBytes += chunk.length;
  }
}
