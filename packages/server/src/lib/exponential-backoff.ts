/**
 * Rate-limits an action whose cause may persist. The delay before the next attempt doubles each time, and
 * resets after a long quiet period.
 */
export interface ExponentialBackoffOptions {
  readonly initialMs: number;
  readonly maxMs: number;
}

/** The backoff resets after a quiet period of this many times the current delay. */
const RESET_FACTOR = 4;

export class ExponentialBackoff {
  readonly #options: ExponentialBackoffOptions;
  #delayMs = 0;
  #startedMs = 0;

  constructor(options: ExponentialBackoffOptions) {
    this.#options = options;
  }

  /** Reports whether the delay has elapsed. Also true before the first attempt. */
  hasElapsed(nowMs: number): boolean {
    return nowMs >= this.#startedMs + this.#delayMs;
  }

  /** Starts the next delay. Call on each attempt. */
  start(nowMs: number): void {
    const { initialMs, maxMs } = this.#options;
    const shouldReset = nowMs >= this.#startedMs + this.#delayMs * RESET_FACTOR;
    this.#delayMs = shouldReset ? initialMs : Math.min(this.#delayMs * 2, maxMs);
    this.#startedMs = nowMs;
  }
}
