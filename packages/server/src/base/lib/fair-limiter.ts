import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { FairQueue, type Share } from "./fair-queue.ts";

export interface TaskOptions {
  /** The task takes this much of the queue's capacity. Defaults to 1. */
  readonly weight?: number;
  /** Removes the task from the queue, and rejects it with the signal's reason. A running task is not affected. */
  readonly signal?: AbortSignal;
}

/** Runs a limited number of tasks at a time. The others queue, and clients take turns. */
export class FairLimiter {
  readonly #queue = new FairQueue<PromiseWithResolvers<void>>(1);
  readonly #queuedMax: number;
  #free: number;

  /** `queuedMax` limits the total weight of the queued tasks. */
  constructor(runningMax: number, queuedMax: number) {
    this.#free = runningMax;
    this.#queuedMax = queuedMax;
  }

  get queued(): number {
    return this.#queue.size;
  }

  /** When the queue is full, a task of the client with the most is rejected with `too many requests`. */
  async run<T>(share: Share, task: () => Promise<T>, options?: TaskOptions): Promise<T> {
    options?.signal?.throwIfAborted();
    if (this.#free > 0) this.#free--;
    else await this.#wait(share, options);
    try {
      return await task();
    } finally {
      const next = this.#queue.shift();
      if (next === undefined) this.#free++;
      else next.resolve();
    }
  }

  #wait(share: Share, { weight = 1, signal }: TaskOptions = {}): Promise<void> {
    while (this.#queue.weight + weight > this.#queuedMax) {
      const error = EtcdError.from(EtcdErrors.tooManyRequests);
      const evicted = this.#queue.evictFor(share, weight);
      if (evicted === undefined) throw error;
      evicted.reject(error);
    }
    const slot = Promise.withResolvers<void>();
    const position = this.#queue.push(share, slot, weight);
    signal?.addEventListener("abort", () => {
      if (this.#queue.delete(share, position)) slot.reject(signal.reason);
    });
    return slot.promise;
  }
}
