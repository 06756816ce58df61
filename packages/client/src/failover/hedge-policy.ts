/** The measurements and the budget by which a client hedges its writes. The caller supplies the time. */

/** A shorter pause is usual for a garbage collection or a disk sync. */
const DELAY_MS_MIN = 250;
/** The delay before any write was measured, as in RFC 6298. */
const INITIAL_DELAY_MS = 1000;
const TOKENS_MAX = 8;
const TOKENS_PER_WRITE = 0.01;
const TOKENS_PER_MS = 0.001;

/** The latency of the writes to one endpoint, smoothed as in RFC 6298. */
export class WriteLatency {
  completedAt: number = -Infinity;
  /** The last time that a hedge showed this endpoint to be stalled while the cluster was not. */
  stalledAt: number = -Infinity;
  #meanMs: number | undefined;
  #deviationMs = 0;

  add(elapsedMs: number, now: number): void {
    this.completedAt = now;
    if (this.#meanMs === undefined) [this.#meanMs, this.#deviationMs] = [elapsedMs, elapsedMs / 2];
    this.#deviationMs += (Math.abs(elapsedMs - this.#meanMs) - this.#deviationMs) / 4;
    this.#meanMs += (elapsedMs - this.#meanMs) / 8;
  }

  hedgeDelayMs(handshakeMs: number): number {
    if (this.#meanMs === undefined) return Math.max(INITIAL_DELAY_MS, 4 * handshakeMs);
    return Math.max(DELAY_MS_MIN, Math.ceil(2 * this.#meanMs + 4 * this.#deviationMs));
  }
}

/** A token bucket for the hedges that do not help, which would add to an overload. */
export class HedgeBudget {
  #tokens = TOKENS_MAX;
  #refilledAt = 0;

  take(now: number): boolean {
    this.#add((now - this.#refilledAt) * TOKENS_PER_MS);
    this.#refilledAt = now;
    if (this.#tokens < 1) return false;
    this.#tokens--;
    return true;
  }

  refund(): void {
    this.#add(1);
  }

  onWrite(): void {
    this.#add(TOKENS_PER_WRITE);
  }

  #add(tokens: number): void {
    this.#tokens = Math.min(TOKENS_MAX, this.#tokens + tokens);
  }
}
