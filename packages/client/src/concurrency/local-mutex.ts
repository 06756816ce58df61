import type { CallScope } from "../transport/call-scope.ts";

/** Lets the callers of one process go one after another, in the order of their arrival. */
export class LocalMutex {
  /** Resolves when the last one is done. Never rejects. */
  #tail: Promise<void> = Promise.resolve();

  /** Runs `work` when all earlier callers are done. Throws when the scope ends before. */
  async run<Result>(scope: CallScope, work: () => Promise<Result>): Promise<Result> {
    const previous = this.#tail;
    const done = new AbortController();
    this.#tail = Promise.all([previous, aborted(done.signal)]).then(() => undefined);
    try {
      await waitWithinScope(previous, scope);
      scope.throwIfDone();
      return await work();
    } finally {
      done.abort();
    }
  }
}

function aborted(signal: AbortSignal): Promise<void> {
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
