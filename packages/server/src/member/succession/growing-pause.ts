/**
 * Rate-limits an action whose cause may persist. The delay before the next attempt doubles each time, and
 * resets after a long quiet period.
 */
export interface GrowingPauseOptions {
  readonly firstMs: number;
  readonly longestMs: number;
}

/** The backoff resets after a quiet period of this many times the current delay. */
const REST = 4;

export class GrowingPause {
  readonly #options: GrowingPauseOptions;
  #pauseMs = 0;
  #beganMs = 0;

  constructor(options: GrowingPauseOptions) {
    this.#options = options;
  }

  /** Reports whether the delay has elapsed. Also true before the first attempt. */
  isOver(nowMs: number): boolean {
    return nowMs >= this.#beganMs + this.#pauseMs;
  }

  /** Starts the next delay. Call on each attempt. */
  begin(nowMs: number): void {
    const { firstMs, longestMs } = this.#options;
    const isRested = nowMs >= this.#beganMs + this.#pauseMs * REST;
    this.#pauseMs = isRested ? firstMs : Math.min(this.#pauseMs * 2, longestMs);
    this.#beganMs = nowMs;
  }
}
