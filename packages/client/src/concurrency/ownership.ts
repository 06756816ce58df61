import { type EtcdError, EtcdErrors, type EtcdStatus, GrpcCode } from "@kvorum/proto";
import { CallScope } from "../transport/call-scope.ts";
import { toEtcdError } from "../transport/to-etcd-error.ts";
import type { WaitOptions } from "./wait.ts";

const RETRY_DELAY_MS = 500;

/** Errors after which another attempt may do better: of the cluster, and of a session that has ended. */
const TRANSIENT_CODES: ReadonlySet<number> = new Set([
  GrpcCode.DeadlineExceeded,
  GrpcCode.Internal,
  GrpcCode.ResourceExhausted,
  GrpcCode.Unavailable,
]);
const TRANSIENT_ERRORS: ReadonlySet<EtcdStatus | undefined> = new Set([
  EtcdErrors.electionNotLeader,
  EtcdErrors.leaseNotFound,
  EtcdErrors.sessionExpired,
  EtcdErrors.tooManyRequests,
]);

/** Work that must stop when `held` aborts, because what it holds is lost. */
export type HeldWork<Result, Args extends unknown[]> = (
  held: AbortSignal,
  ...args: Args
) => Promise<Result>;

/** Waits within the limits until something is held, and runs `work` meanwhile. */
export type Acquire<Result, Args extends unknown[]> = (
  work: HeldWork<Result, Args>,
  limits: WaitOptions,
) => Promise<Result>;

/**
 * Holds something again after each loss, until `work` ends while it is held. The limits apply to each wait. While the
 * cluster does not answer, it is asked again. Throws what `work` throws, and errors that no other attempt can cure.
 */
export async function reacquireLoop<Result, Args extends unknown[]>(
  acquire: Acquire<Result, Args>,
  work: HeldWork<Result, Args>,
  { timeoutMs, signal }: WaitOptions,
): Promise<Result> {
  let scope = new CallScope(timeoutMs, signal);
  for (;;) {
    const state = { hasStarted: false, isLost: false };
    const observed: HeldWork<Result, Args> = async (held, ...args) => {
      state.hasStarted = true;
      try {
        return await work(held, ...args);
      } finally {
        state.isLost = held.aborted;
      }
    };
    try {
      const result = await acquire(observed, scope.callOptions());
      if (!state.isLost) return result;
    } catch (thrown) {
      const canRetry = !scope.isAborted && !scope.isExpired && isTransient(toEtcdError(thrown));
      if (!state.isLost && (state.hasStarted || !canRetry)) throw thrown;
    }
    if (state.isLost) scope = new CallScope(timeoutMs, signal);
    else await scope.sleep(RETRY_DELAY_MS);
  }
}

function isTransient({ code, status }: EtcdError): boolean {
  return TRANSIENT_CODES.has(code) || TRANSIENT_ERRORS.has(status);
}

/**
 * Something that is held again after each loss, until it is closed: a candidacy or a membership. Each time it has a
 * session of its own.
 */
export class Ownership {
  /**
   * Resolves when it is closed, or after an error that no other attempt can cure, such as a missing permission: with
   * that error. Never rejects.
   */
  readonly done: Promise<Error | undefined>;
  readonly #closed = new AbortController();
  readonly #listeners = new Set<(isHeld: boolean) => void>();
  #held: AbortSignal | undefined;

  constructor(acquire: Acquire<void, []>) {
    this.done = this.#run(acquire);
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
      const failure = await this.#nextChange(scope);
      if (failure !== undefined) throw failure;
    }
  }

  /** Gives up what is held, or the wait for it. Nothing is left behind when this resolves. */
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

  /** Resolves at the loss, or when this is closed. */
  async #holdUntilLost(held: AbortSignal): Promise<void> {
    const both = AbortSignal.any([held, this.#closed.signal]);
    if (both.aborted) return;
    this.#held = both;
    this.#notify(true);
    await new Promise<void>((resolve) => {
      both.addEventListener("abort", () => resolve(), { once: true });
    });
    this.#notify(false);
  }

  // A listener that throws must not end the loop. Its error is the process's, like that of any event.
  #notify(isHeld: boolean): void {
    for (const listener of this.#listeners) queueMicrotask(() => listener(isHeld));
  }

  /** Resolves at the next change, at the end of the scope, or with the error that has ended everything. */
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
