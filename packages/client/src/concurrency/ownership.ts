import { CallScope } from "../transport/call-scope.ts";
import type { WaitOptions } from "./queue-waiter.ts";
import { type Hold, holdAgain } from "./lead/hold-again.ts";

/**
 * Something that is held again after each loss, until it is closed: a candidacy or a membership. Each time it has a
 * session of its own.
 */
export class Standing {
  /**
   * Resolves when it is closed, or after an error that no other attempt can cure, such as a missing permission: with
   * that error. Never rejects.
   */
  readonly done: Promise<Error | undefined>;
  readonly #closed = new AbortController();
  readonly #listeners = new Set<(isHeld: boolean) => void>();
  #held: AbortSignal | undefined;

  constructor(hold: Hold<void, []>) {
    this.done = this.#run(hold);
  }

  /** Aborts at the loss. Undefined while nothing is held. */
  get held(): AbortSignal | undefined {
    return this.#held?.aborted === false ? this.#held : undefined;
  }

  /** Calls `listener` after each change. Returns a function that removes the listener. */
  onChange(listener: (isHeld: boolean) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Resolves as soon as it is held, to `held`. Throws when the limits, `close` or an error end the wait. */
  async wait(options: WaitOptions): Promise<AbortSignal> {
    const scope = new CallScope(options.timeoutMs, options.signal, this.#closed.signal);
    for (;;) {
      scope.throwIfDone();
      if (this.held !== undefined) return this.held;
      const failure = await this.#change(scope);
      if (failure !== undefined) throw failure;
    }
  }

  /** Gives up what is held, or the wait for it. Nothing is left behind when this resolves. */
  async close(): Promise<void> {
    this.#closed.abort();
    await this.done;
  }

  async #run(hold: Hold<void, []>): Promise<Error | undefined> {
    const { signal } = this.#closed;
    try {
      await holdAgain(hold, (held) => this.#keep(held), { signal });
    } catch (thrown) {
      if (!signal.aborted) return thrown as Error;
    }
    return undefined;
  }

  /** Resolves at the loss, or when this is closed. */
  async #keep(held: AbortSignal): Promise<void> {
    const both = AbortSignal.any([held, this.#closed.signal]);
    if (both.aborted) return;
    this.#held = both;
    this.#tell(true);
    await new Promise<void>((resolve) => {
      both.addEventListener("abort", () => resolve(), { once: true });
    });
    this.#tell(false);
  }

  // A listener that throws must not end the loop. Its error is the process's, like that of any event.
  #tell(isHeld: boolean): void {
    for (const listener of this.#listeners) queueMicrotask(() => listener(isHeld));
  }

  /** Resolves at the next change, at the end of the scope, or with the error that has ended everything. */
  #change(scope: CallScope): Promise<Error | undefined> {
    return new Promise((resolve) => {
      const finish = (failure?: Error): void => {
        forgetChange();
        forgetEnd();
        resolve(failure);
      };
      const forgetChange = this.onChange(() => finish());
      const forgetEnd = scope.onEnd(() => finish());
      void this.done.then(finish);
    });
  }
}
