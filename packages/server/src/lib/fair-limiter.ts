import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { createDeferred, type Deferred } from "./deferred.ts";
import { FairQueue, type Share } from "./fair-queue.ts";

/** Runs a limited number of tasks at a time. The others queue, and clients take turns. */
export class FairLimiter {
  readonly #queue = new FairQueue<Deferred<void>>(1);
  readonly #queuedMax: number;
  #free: number;

  constructor(runningMax: number, queuedMax: number) {
    this.#free = runningMax;
    this.#queuedMax = queuedMax;
  }

  /** When the queue is full, a task of the client with the most is rejected with `too many requests`. */
  async run<T>(share: Share, task: () => Promise<T>): Promise<T> {
    if (this.#free > 0) this.#free--;
    else await this.#wait(share);
    try {
      return await task();
    } finally {
      const next = this.#queue.shift();
      if (next === undefined) this.#free++;
      else next.resolve();
    }
  }

  #wait(share: Share): Promise<void> {
    if (this.#queue.size >= this.#queuedMax) {
      const error = EtcdError.from(EtcdErrors.tooManyRequests);
      const evicted = this.#queue.evictFor(share, 1);
      if (evicted === undefined) throw error;
      evicted.reject(error);
    }
    const slot = createDeferred<void>();
    this.#queue.push(share, slot, 1);
    return slot.promise;
  }
}
