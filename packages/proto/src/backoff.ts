/** Delays that double up to a maximum. The caller waits, by its own clock, and adds any jitter. */
export class Backoff {
  readonly #initialMs: number;
  readonly #maxMs: number;
  #attempts = 0;

  constructor(initialMs: number, maxMs: number = Infinity) {
    this.#initialMs = initialMs;
    this.#maxMs = maxMs;
  }

  /** The delay that follows `attempts` earlier ones, for a caller that counts them itself. */
  delayMs(attempts: number): number {
    return Math.min(this.#initialMs * 2 ** attempts, this.#maxMs);
  }

  nextMs(): number {
    return this.delayMs(this.#attempts++);
  }

  reset(): void {
    this.#attempts = 0;
  }
}
