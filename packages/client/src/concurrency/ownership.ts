import { isTransient } from "@kvorum/proto";
import { CallScope } from "../transport/call-scope.ts";
import { toEtcdError } from "../transport/to-etcd-error.ts";
import type { WaitOptions } from "./wait.ts";

const RETRY_DELAY_MS = 500;

/** A holder keeps trying through anything that a new session, or an operator, can resolve. */
const RETRIED = ["misconfigured", "overloaded", "exhausted", "internal", "sessionLost"] as const;

/** Work that must stop when `held` aborts, which signals the loss of ownership. */
export type HeldWork<Result, Args extends unknown[]> = (
  held: AbortSignal,
  ...args: Args
) => Promise<Result>;

/** Acquires a resource, subject to the timeout and signal in `options`, and runs `work` while holding it. */
export type Acquire<Result, Args extends unknown[]> = (
  work: HeldWork<Result, Args>,
  options: WaitOptions,
) => Promise<Result>;

/**
 * Acquires the resource and runs `work`. If the resource is lost before `work` finishes, reacquires it and reruns
 * `work`. The timeout applies to each acquisition. Retries while the cluster is unavailable. Throws errors from `work`
 * and permanent errors.
 */
export async function reacquireLoop<Result, Args extends unknown[]>(
  acquire: Acquire<Result, Args>,
  work: HeldWork<Result, Args>,
  { timeoutMs, signal }: WaitOptions,
): Promise<Result> {
  let scope = new CallScope(timeoutMs, signal);
  for (;;) {
    const state = { hasStarted: false, isLost: false };
    const trackedWork: HeldWork<Result, Args> = async (held, ...args) => {
      state.hasStarted = true;
      try {
        return await work(held, ...args);
      } finally {
        state.isLost = held.aborted;
      }
    };
    try {
      const result = await acquire(trackedWork, scope.callOptions());
      if (!state.isLost) return result;
    } catch (thrown) {
      const canRetry =
        !scope.isAborted && !scope.isExpired && isTransient(toEtcdError(thrown), ...RETRIED);
      if (!state.isLost && (state.hasStarted || !canRetry)) throw thrown;
    }
    if (state.isLost) scope = new CallScope(timeoutMs, signal);
    else await scope.sleep(RETRY_DELAY_MS);
  }
}

/** Holds a leadership or a group membership until closed, and reacquires it with a new session after each loss. */
export class Ownership {
  /** Resolves after `close`, or with a permanent error such as a missing permission. Never rejects. */
  readonly done: Promise<Error | undefined>;
  readonly #closed = new AbortController();
  readonly #listeners = new Set<(isHeld: boolean) => void>();
  #held: AbortSignal | undefined;

  constructor(acquire: Acquire<void, []>) {
    this.done = this.#run(acquire);
  }

  /** A signal that aborts when ownership is lost, or undefined while the resource is not held. */
  get held(): AbortSignal | undefined {
    return this.#held?.aborted === false ? this.#held : undefined;
  }

  /** Calls `listener` after each change. Returns a function that removes the listener. */
  onChange(listener: (isHeld: boolean) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Resolves to `held` once the resource is acquired. Throws on timeout, abort, `close` or a permanent error. */
  async wait(options: WaitOptions): Promise<AbortSignal> {
    const scope = new CallScope(options.timeoutMs, options.signal, this.#closed.signal);
    for (;;) {
      scope.throwIfDone();
      if (this.held !== undefined) return this.held;
      const failure = await this.#nextChange(scope);
      if (failure !== undefined) throw failure;
    }
  }

  /** Releases the resource or cancels its acquisition. Cleanup is complete when this resolves. */
  async close(): Promise<void> {
    this.#closed.abort();
    await this.done;
  }

  async #run(acquire: Acquire<void, []>): Promise<Error | undefined> {
    const { signal } = this.#closed;
    try {
      await reacquireLoop(acquire, (held) => this.#holdUntilLost(held), { signal });
    } catch (thrown) {
      if (!signal.aborted) return thrown as Error;
    }
    return undefined;
  }

  /** Resolves when ownership is lost or `close` is called. */
  async #holdUntilLost(held: AbortSignal): Promise<void> {
    const combinedSignal = AbortSignal.any([held, this.#closed.signal]);
    if (combinedSignal.aborted) return;
    this.#held = combinedSignal;
    this.#notify(true);
    await new Promise<void>((resolve) => {
      combinedSignal.addEventListener("abort", () => resolve(), { once: true });
    });
    this.#notify(false);
  }

  // A listener that throws must not stop the loop. Its error becomes an uncaught exception, as with any event.
  #notify(isHeld: boolean): void {
    for (const listener of this.#listeners) queueMicrotask(() => listener(isHeld));
  }

  /** Resolves on the next change or when the scope is done, or with the permanent error that stopped the loop. */
  #nextChange(scope: CallScope): Promise<Error | undefined> {
    return new Promise((resolve) => {
      const finish = (failure?: Error): void => {
        unsubscribeChange();
        unsubscribeEnd();
        resolve(failure);
      };
      const unsubscribeChange = this.onChange(() => finish());
      const unsubscribeEnd = scope.onEnd(() => finish());
      void this.done.then(finish);
    });
  }
}
