import type { CallScope } from "../transport/call-scope.ts";

/** Lets the callers of one process go one after another, in the order of their arrival. */
export class Turns {
  /** Resolves when the last one is done. Never rejects. */
  #last: Promise<void> = Promise.resolve();

  /** Runs `work` when all earlier callers are done. Throws when the scope ends before. */
  async run<Result>(scope: CallScope, work: () => Promise<Result>): Promise<Result> {
    const before = this.#last;
    const done = new AbortController();
    this.#last = Promise.all([before, aborted(done.signal)]).then(() => undefined);
    try {
      await untilEither(before, scope);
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

function untilEither(turn: Promise<void>, scope: CallScope): Promise<void> {
  return new Promise((resolve) => {
    const forget = scope.onEnd(resolve);
    void turn.then(() => {
      forget();
      resolve();
    });
  });
}
