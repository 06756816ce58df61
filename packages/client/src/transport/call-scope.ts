import { EtcdError, EtcdErrors } from "@kvorum/proto";

/** The longest delay that Node's timers accept. */
export const TIMER_MS_MAX: number = 2 ** 31 - 1;

/**
 * The limits of one call, shared by all its attempts: a deadline, and the signals that cancel it (the
 * caller's, and the client's when it closes).
 */
export class CallScope {
  /** A time of the monotonic clock, because the other one may be set meanwhile; Infinity for none. */
  #end: number;
  readonly #signals: readonly AbortSignal[];

  constructor(timeoutMs: number | undefined, ...signals: (AbortSignal | undefined)[]) {
    const isLimited = timeoutMs !== undefined && timeoutMs > 0;
    this.#end = isLimited ? performance.now() + timeoutMs : Infinity;
    this.#signals = signals.filter((signal) => signal !== undefined);
  }

  get isAborted(): boolean {
    return this.#signals.some((signal) => signal.aborted);
  }

  get isOver(): boolean {
    return this.leftMs === 0;
  }

  /** A whole number, as timers need; Infinity without a limit. */
  get leftMs(): number {
    return Math.max(0, Math.ceil(this.#end - performance.now()));
  }

  /** For gRPC, which takes a time of the wall clock and measures at once how far away it is. */
  get deadline(): number {
    return Date.now() + this.leftMs;
  }

  throwIfDone(): void {
    if (this.isAborted) throw EtcdError.from(EtcdErrors.contextCanceled);
    if (this.isOver) throw EtcdError.from(EtcdErrors.contextDeadlineExceeded);
  }

  /** Moves the deadline by the time that `work` takes. Only for a scope that nothing else waits on meanwhile. */
  async suspendedFor(work: () => Promise<void>): Promise<void> {
    const start = performance.now();
    await work();
    this.#end += performance.now() - start;
  }

  /** Calls `listener` at an abort. Returns a function that removes the listener. */
  onAbort(listener: () => void): () => void {
    for (const signal of this.#signals) {
      signal.addEventListener("abort", listener, { once: true });
    }
    return () => {
      for (const signal of this.#signals) {
        signal.removeEventListener("abort", listener);
      }
    };
  }

  /**
   * Calls `listener` once: at an abort, or when the time is over. After an abort it is called at once.
   * Returns a function that removes the listener.
   */
  onEnd(listener: () => void): () => void {
    const forget = (): void => {
      clearTimeout(timer);
      forgetAbort();
    };
    const end = (): void => {
      forget();
      listener();
    };
    // A timer may fire up to a millisecond before the clock shows its time.
    const left = this.leftMs + 1;
    const timer = left > TIMER_MS_MAX ? undefined : setTimeout(end, left);
    const forgetAbort = this.onAbort(end);
    if (this.isAborted) end();
    return forget;
  }

  /** Options for a call within this scope. Without a deadline, the client's default timeout applies. */
  callOptions(): { timeoutMs: number | undefined; signal: AbortSignal | undefined } {
    return {
      timeoutMs: this.#end === Infinity ? undefined : Math.max(1, this.leftMs),
      signal: this.#signals.length > 1 ? AbortSignal.any([...this.#signals]) : this.#signals[0],
    };
  }

  /** Resolves after the time, or as soon as the scope ends. Never rejects. */
  sleep(milliseconds: number): Promise<void> {
    return new Promise((resolve) => {
      const finish = (): void => {
        clearTimeout(timer);
        forget();
        resolve();
      };
      const timer = setTimeout(finish, Math.min(milliseconds, this.leftMs));
      const forget = this.onAbort(finish);
      if (this.isAborted) finish();
    });
  }
}
