import type { CallScope } from "../transport/call-scope.ts";

/** An in-process FIFO mutex. */
export class LocalMutex {
  /** Resolves when the last waiter has finished. Never rejects. */
  #tail: Promise<void> = Promise.resolve();

  /** Runs `work` after all earlier callers have finished. Throws if the scope is done first. */
  async run<Result>(scope: CallScope, work: () => Promise<Result>): Promise<Result> {
    const previous = this.#tail;
    const done = Promise.withResolvers<void>();
    this.#tail = Promise.all([previous, done.promise]).then(() => undefined);
    try {
      await scope.race(previous).catch(() => undefined);
      scope.throwIfDone();
      return await work();
    } finally {
      done.resolve();
    }
  }
}
