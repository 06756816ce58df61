/** Computes the SHA-256 of a long input in a worker thread, while the caller processes the same bytes. */
import { createHash } from "node:crypto";
import type { Worker } from "node:worker_threads";
import { startThread } from "./start-thread.ts";

/** Hashing a shorter input takes about as long as starting a thread. */
export const THREAD_BYTES_MIN: number = 16 * 1024 * 1024;
const SLAB_BYTES = 1024 * 1024;
/** The queue keeps the thread busy while the caller waits for the disk or the garbage collector. */
const QUEUED_SLABS_MAX = 16;

export interface Sha256 {
  /** The caller may reuse the bytes at once. */
  update(bytes: Uint8Array): void;
  /** Resolves when the queue has room. The caller awaits this between updates, which bounds the memory. */
  ready(): Promise<void>;
  digest(): Promise<Buffer>;
  /** Must always be called, after all other calls have settled. */
  close(): void;
}

export function createSha256(expectedBytes: number): Sha256 {
  if (expectedBytes >= THREAD_BYTES_MIN) {
    try {
      return new ThreadSha256(startThread("sha256-thread", import.meta.url, undefined));
    } catch {
      // The process has reached its limit on threads, so this thread does the work.
    }
  }
  const hash = createHash("sha256");
  return {
    update: (bytes) => void hash.update(bytes),
    ready: () => Promise.resolve(),
    digest: () => Promise.resolve(hash.digest()),
    close: () => undefined,
  };
}

export class ThreadSha256 implements Sha256 {
  readonly #worker: Worker;
  /** The slabs that the thread has not hashed yet, oldest first. */
  readonly #queued: Buffer[] = [];
  readonly #free: Buffer[] = [];
  #slab: Buffer | undefined;
  #used = 0;
  #digest: Buffer | undefined;
  #failure: Error | undefined;
  #changed = Promise.withResolvers<void>();

  constructor(worker: Worker) {
    this.#worker = worker;
    worker.on("message", (digest: Uint8Array | null) => {
      if (digest === null) this.#free.push(this.#queued.shift()!);
      else this.#digest = Buffer.from(digest);
      this.#notify();
    });
    worker.on("error", (error: Error) => (this.#failure ??= error));
    worker.on("exit", () => {
      this.#failure ??= new Error("the thread that computes the SHA-256 has exited");
      this.#notify();
    });
  }

  update(bytes: Uint8Array): void {
    for (let start = 0; start < bytes.length;) {
      this.#slab ??= this.#free.pop() ?? Buffer.from(new SharedArrayBuffer(SLAB_BYTES));
      const length = Math.min(bytes.length - start, SLAB_BYTES - this.#used);
      const part = length === bytes.length ? bytes : bytes.subarray(start, start + length);
      // `fill` calls memcpy, whereas `set` copies to shared memory with atomic stores, often one for each byte.
      this.#slab.fill(part, this.#used, this.#used + length);
      this.#used += length;
      start += length;
      if (this.#used === SLAB_BYTES) this.#send();
    }
  }

  ready(): Promise<void> {
    return this.#waitUntil(() => this.#queued.length < QUEUED_SLABS_MAX);
  }

  async digest(): Promise<Buffer> {
    this.#send();
    this.#worker.postMessage(null);
    await this.#waitUntil(() => this.#digest !== undefined);
    return this.#digest!;
  }

  close(): void {
    void this.#worker.terminate();
  }

  #send(): void {
    if (this.#slab === undefined) return;
    this.#worker.postMessage(this.#slab.subarray(0, this.#used));
    this.#queued.push(this.#slab);
    this.#slab = undefined;
    this.#used = 0;
  }

  #notify(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers<void>();
  }

  async #waitUntil(isDone: () => boolean): Promise<void> {
    while (!isDone()) {
      if (this.#failure !== undefined) throw this.#failure;
      await this.#changed.promise;
    }
  }
}
