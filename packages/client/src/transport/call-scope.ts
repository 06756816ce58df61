import { EtcdError, EtcdErrors } from "@kvorum/proto";

/** The longest delay that Node's timers accept. */
export const TIMER_MS_MAX: number = 2 ** 31 - 1;

/**
 * The limits of one call, shared by all its attempts: a deadline, and the signals that cancel it (the
 * caller's, and the client's when it closes).
 */
export class CallScope {
  /** A time of the monotonic clock, because the other one may be set meanwhile; Infinity for none. */
  #expiresAt: number;
  readonly #signals: readonly AbortSignal[];

  constructor(timeoutMs: number | undefined, ...signals: (AbortSignal | undefined)[]) {
    const isLimited = timeoutMs !== undefined && timeoutMs > 0;
    this.#expiresAt = isLimited ? performance.now() + timeoutMs : Infinity;
    this.#signals = signals.filter((signal) => signal !== undefined);
  }

  get isAborted(): boolean {
    return this.#signals.some((signal) => signal.aborted);
  }

  get isExpired(): boolean {
    return this.remainingMs === 0;
  }

  /** A whole number, as timers need; Infinity without a limit. */
  get remainingMs(): number {
    return Math.max(0, Math.ceil(this.#expiresAt - performance.now()));
  }

  /** For gRPC, which takes a time of the wall clock and measures at once how far away it is. */
  get deadline(): number {
    return Date.now() + this.remainingMs;
  }

  throwIfDone(): void {
    if (this.isAborted) throw EtcdError.from(EtcdErrors.contextCanceled);
    if (this.isExpired) throw EtcdError.from(EtcdErrors.contextDeadlineExceeded);
  }

  /** Moves the deadline by the time that `work` takes. Only for a scope that nothing else waits on meanwhile. */
  async suspendedFor(work: () => Promise<void>): Promise<void> {
    const start = performance.now();
    await work();
    this.#expiresAt += performance.now() - start;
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
    const unsubscribe = (): void => {
      clearTimeout(timer);
      unsubscribeAbort();
    };
    const end = (): void => {
      unsubscribe();
      listener();
    };
    // A timer may fire up to a millisecond before the clock shows its time.
    const remainingMs = this.remainingMs + 1;
    const timer = remainingMs > TIMER_MS_MAX ? undefined : setTimeout(end, remainingMs);
    const unsubscribeAbort = this.onAbort(end);
    if (this.isAborted) end();
    return unsubscribe;
  }

  /** Options for a call within this scope. Without a deadline, the client's default timeout applies. */
  callOptions(): { timeoutMs: number | undefined; signal: AbortSignal | undefined } {
    return {
      timeoutMs: this.#expiresAt === Infinity ? undefined : Math.max(1, this.remainingMs),
      signal: this.#signals.length > 1 ? AbortSignal.any([...this.#signals]) : this.#signals[0],
    };
  }

  /** Resolves after the time, or as soon as the scope ends. Never rejects. */
  sleep(milliseconds: number): Promise<void> {
    return new Promise((resolve) => {
      const finish = (): void => {
        clearTimeout(timer);
        unsubscribe();
        resolve();
      };
      const timer = setTimeout(finish, Math.min(milliseconds, this.remainingMs));
      const unsubscribe = this.onAbort(finish);
      if (this.isAborted) finish();
    });
  }
}
