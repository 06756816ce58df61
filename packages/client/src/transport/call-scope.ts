import { EtcdError, EtcdErrors, GrpcCode } from "@kvorum/proto";

/** The longest delay that Node's timers accept. */
export const TIMER_MS_MAX: number = 2 ** 31 - 1;

/** A signal searches its listeners linearly, so all calls that share one are notified through a single listener. */
const listenersOf = new WeakMap<AbortSignal, Set<() => void>>();

function notifyListeners(this: AbortSignal): void {
  for (const listener of listenersOf.get(this) ?? []) listener();
  listenersOf.delete(this);
}

/** Aborts a forked scope. Most calls need one, and an `AbortController` with a listener costs far more. */
export class Canceler {
  aborted = false;
  readonly listeners: Set<() => void> = new Set();

  abort(): void {
    this.aborted = true;
    for (const listener of this.listeners) listener();
    this.listeners.clear();
  }
}

export type Signal = AbortSignal | Canceler;

function addAbortListener(signal: Signal, listener: () => void): void {
  if (signal.aborted) return;
  const listeners =
    signal instanceof Canceler ? signal.listeners : (listenersOf.get(signal) ?? new Set());
  listeners.add(listener);
  if (signal instanceof Canceler || listeners.size > 1) return;
  listenersOf.set(signal, listeners);
  signal.addEventListener("abort", notifyListeners, { once: true });
}

function removeAbortListener(signal: Signal, listener: () => void): void {
  if (signal instanceof Canceler) return void signal.listeners.delete(listener);
  const listeners = listenersOf.get(signal);
  listeners?.delete(listener);
  if (listeners?.size === 0) signal.removeEventListener("abort", notifyListeners);
}

/**
 * The deadline and the abort signals of one call, shared by all its attempts, like Go's `context.Context`. The
 * signals are the caller's and the one that aborts when the client closes.
 */
export class CallScope {
  /** The deadline on the monotonic clock, since the wall clock may jump. Infinity if there is none. */
  #expiresAt: number;
  readonly #signals: readonly Signal[];
  #isBackground = false;

  constructor(timeoutMs: number | undefined, ...signals: (Signal | undefined)[]) {
    const isLimited = timeoutMs !== undefined && timeoutMs > 0;
    this.#expiresAt = isLimited ? performance.now() + timeoutMs : Infinity;
    this.#signals = signals.filter((signal) => signal !== undefined);
  }

  /** True if the scope's calls and timers let the process exit. */
  get isBackground(): boolean {
    return this.#isBackground;
  }

  get isAborted(): boolean {
    return this.#signals.some((signal) => signal.aborted);
  }

  get isExpired(): boolean {
    return this.remainingMs === 0;
  }

  /** An integer, as timers require. Infinity if there is no deadline. */
  get remainingMs(): number {
    return Math.max(0, Math.ceil(this.#expiresAt - performance.now()));
  }

  get isDone(): boolean {
    return this.isAborted || this.isExpired;
  }

  /** Makes this a background scope, like `unref` of a timer. */
  unref(): this {
    this.#isBackground = true;
    return this;
  }

  throwIfDone(): void {
    if (this.isAborted) throw EtcdError.from(EtcdErrors.contextCanceled);
    if (this.isExpired) throw EtcdError.from(EtcdErrors.contextDeadlineExceeded);
  }

  /** Returns a scope with its own timeout, which `signals` also abort. */
  child(timeoutMs: number | undefined, ...signals: (Signal | undefined)[]): CallScope {
    const child = new CallScope(timeoutMs, ...this.#signals, ...signals);
    child.#isBackground = this.#isBackground;
    return child;
  }

  /** Returns a scope that `signal` also aborts, with the current deadline of `timing`. */
  fork(signal: Signal, timing: CallScope = this): CallScope {
    const child = this.child(undefined, signal);
    child.#expiresAt = timing.#expiresAt;
    return child;
  }

  /** Returns a scope that expires after `timeoutMs` at the latest. */
  limit(timeoutMs: number): CallScope {
    const child = this.child(timeoutMs);
    child.#expiresAt = Math.min(child.#expiresAt, this.#expiresAt);
    return child;
  }

  /** Settles like `promise`, unless the scope is done first. */
  race<T>(promise: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const { contextCanceled, contextDeadlineExceeded } = EtcdErrors;
      const unsubscribe = this.onEnd(() =>
        reject(EtcdError.from(this.isAborted ? contextCanceled : contextDeadlineExceeded)),
      );
      void promise.then(resolve, reject).finally(unsubscribe);
    });
  }

  /** Extends the deadline by the duration of `work`. Nothing else may wait on this scope meanwhile. */
  async pauseDeadlineDuring<T>(work: () => Promise<T>): Promise<T> {
    const start = performance.now();
    const result = await work();
    this.#expiresAt += performance.now() - start;
    return result;
  }

  /** Calls `listener` on abort. Returns a function that removes the listener. */
  onAbort(listener: () => void): () => void {
    for (const signal of this.#signals) addAbortListener(signal, listener);
    return () => {
      for (const signal of this.#signals) removeAbortListener(signal, listener);
    };
  }

  /** Reports the cancellation of a call at its deadline, by either side, as the timeout that it is. */
  explain(error: EtcdError): EtcdError {
    const isTimeout = error.code === GrpcCode.Canceled && !this.isAborted && this.isExpired;
    return isTimeout ? EtcdError.from(EtcdErrors.contextDeadlineExceeded) : error;
  }

  /**
   * Calls `listener` once, on abort or at the deadline; immediately if the scope is already aborted. Returns a
   * function that removes the listener.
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
    // A timer may fire up to a millisecond early.
    const remainingMs = this.remainingMs + 1;
    const timer = remainingMs > TIMER_MS_MAX ? undefined : setTimeout(end, remainingMs);
    if (this.#isBackground) timer?.unref();
    const unsubscribeAbort = this.onAbort(end);
    if (this.isAborted) end();
    return unsubscribe;
  }

  /** Options for a call within this scope. Without a deadline, the client's default timeout applies. */
  callOptions(): {
    timeoutMs: number | undefined;
    signal: AbortSignal | undefined;
    parent: CallScope;
  } {
    const timeoutMs = this.#expiresAt === Infinity ? undefined : Math.max(1, this.remainingMs);
    // The application's own calls in `retryTransient` know only `signal`.
    const signal = this.#signals.find((each): each is AbortSignal => !(each instanceof Canceler));
    return { timeoutMs, signal, parent: this };
  }

  /** Resolves after the delay, or as soon as the scope is aborted or expires. Never rejects. */
  sleep(milliseconds: number): Promise<void> {
    if (this.isAborted) return Promise.resolve();
    if (Math.min(milliseconds, this.remainingMs) > TIMER_MS_MAX) {
      return this.sleep(TIMER_MS_MAX).then(() => this.sleep(milliseconds - TIMER_MS_MAX));
    }
    return new Promise((resolve) => {
      const finish = (): void => {
        clearTimeout(timer);
        unsubscribe();
        resolve();
      };
      const timer = setTimeout(finish, Math.min(milliseconds, this.remainingMs));
      if (this.#isBackground) timer.unref();
      const unsubscribe = this.onAbort(finish);
    });
  }
}
