import type { CallScope } from "../transport/call-scope.ts";

/** An in-process FIFO mutex. */
export class LocalMutex {
  /** Resolves when the last waiter has finished. Never rejects. */
  #tail: Promise<void> = Promise.resolve();

  /** Runs `work` after all earlier callers have finished. Throws if the scope is done first. */
  async run<Result>(scope: CallScope, work: () => Promise<Result>): Promise<Result> {
    const previous = this.#tail;
    const done = new AbortController();
    this.#tail = Promise.all([previous, waitForAbort(done.signal)]).then(() => undefined);
    try {
      await waitWithinScope(previous, scope);
      scope.throwIfDone();
      return await work();
    } finally {
      done.abort();
    }
  }
}

function waitForAbort(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    signal.addEventListener("abort", () => resolve(), { once: true });
  });
}

function waitWithinScope(previous: Promise<void>, scope: CallScope): Promise<void> {
  return new Promise((resolve) => {
    const unsubscribe = scope.onEnd(resolve);
    void previous.then(() => {
      unsubscribe();
      resolve();
    });
  });
}
