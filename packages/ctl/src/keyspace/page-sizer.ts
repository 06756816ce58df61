/**
 * Adapts the number of keys per request. The server counts the entire remaining range for each page, so
 * fewer, larger pages are faster. However, old servers read every value even for keys-only requests, and
 * large values use a lot of memory. Pages therefore start small and grow as long as throughput improves.
 */
const INITIAL_KEYS = 1000;
const KEYS_MAX = 50_000;
const TARGET_BYTES = 4 * 1024 * 1024;
const MAX_GROWTH_FACTOR = 4;
const FAST_MS = 100;
/** Half the default request timeout. */
const SLOW_MS = 2500;
/** The minimum throughput gain that justifies a larger page. */
const GAIN_MIN = 1.3;

export class PageSizer {
  #keys = INITIAL_KEYS;
  /** The previous page's throughput, in keys per millisecond. */
  #rate = 0;

  get keys(): number {
    return this.#keys;
  }

  observe(keys: number, bytes: number, elapsedMs: number): void {
    if (keys === 0) return;
    const rate = keys / Math.max(elapsedMs, 1);
    const shouldGrow = elapsedMs < FAST_MS || rate > this.#rate * GAIN_MIN;
    this.#rate = rate;
    const headroom = SLOW_MS / Math.max(elapsedMs, 1);
    const factor = headroom < 1 ? 1 / 2 : shouldGrow ? Math.min(MAX_GROWTH_FACTOR, headroom) : 1;
    const maxKeysBySize = (TARGET_BYTES * keys) / Math.max(bytes, 1);
    this.#keys = Math.max(1, Math.floor(Math.min(maxKeysBySize, this.#keys * factor, KEYS_MAX)));
  }

  /** Resets the page size after a timeout. Returns false if it was already at or below the initial size. */
  shrink(): boolean {
    const wasLarge = this.#keys > INITIAL_KEYS;
    this.#keys = Math.min(this.#keys, INITIAL_KEYS);
    return wasLarge;
  }
}
