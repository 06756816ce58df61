import type { Clock } from "../env/env.ts";
import { createDeferred, type Deferred } from "../lib/deferred.ts";

const BUDGET_MS = 1;

/**
 * Limits how long one kind of request may run per event-loop iteration, across all streams. Each request is
 * cheap, but a client may send a hundred thousand at once.
 */
export class TimeBudget {
  readonly #clock: Clock;
  #isOpen = false;
  #endMs = 0;
  #nextIteration: Deferred<void> | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Call after each request. If it returns a promise, await it before handling the next request. */
  spend(): Promise<void> | undefined {
    const nowMs = this.#clock.monotonicMs();
    if (!this.#isOpen) {
      this.#isOpen = true;
      this.#endMs = nowMs + BUDGET_MS;
      this.#clock.defer(() => this.#close());
    }
    if (nowMs < this.#endMs) return undefined;
    this.#nextIteration ??= createDeferred<void>();
    return this.#nextIteration.promise;
  }

  #close(): void {
    this.#isOpen = false;
    this.#nextIteration?.resolve();
    this.#nextIteration = undefined;
  }
}
