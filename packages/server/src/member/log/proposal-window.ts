/**
 * Limits the proposals that a member has in the log but has not applied yet. The log is FIFO and shared by all members,
 * so a backlog there delays every client, whereas a backlog in front of the window can be served fairly.
 *
 * While a light client is writing, the window adapts to latency, like TCP Vegas. It grows until proposals take twice as long as they do with the smallest
 * window. That keeps the slowest stage busy, whether it is a CPU, a disk or a link, and a larger window would only queue.
 */

/** Sizes are in units of one small put. */
export const WINDOW_MIN = 64;
export const WINDOW_MAX = 8_192;
/** Latency may vary by this much without any queue. */
const JITTER_MS = 2;
/** The base latency is measured again once the window has been at its minimum for this long. */
const REMEASURE_MS = 500;

export class ProposalWindow {
  #size = WINDOW_MIN;
  #used = 0;
  #baseMs = Infinity;
  /** When the window reached its minimum, and the lowest latency since. */
  #minimalSinceMs: number | undefined;
  #lowestMs = Infinity;
  /** False while no client would gain from a small window. It then has its maximum size. */
  isAdaptive = false;

  get used(): number {
    return this.#used;
  }

  /** The last proposal may exceed the window, so one of any weight is admitted eventually. */
  get isOpen(): boolean {
    return this.#used < (this.isAdaptive ? this.#size : WINDOW_MAX);
  }

  /** `weight` is negative for a proposal that leaves the window. */
  add(weight: number): void {
    this.#used += weight;
  }

  /** Adapts the window to a proposal that has been applied. `isLimiting` is true if others are waiting for room. */
  onApplied(weight: number, latencyMs: number, nowMs: number, isLimiting: boolean): void {
    this.#baseMs = Math.min(this.#baseMs, latencyMs);
    if (!this.isAdaptive) return;
    const step = Math.min(weight, this.#size);
    if (latencyMs > 2 * this.#baseMs + JITTER_MS) {
      this.#size = Math.max(WINDOW_MIN, this.#size - step / 2);
    } else if (isLimiting) {
      this.#size = Math.min(WINDOW_MAX, this.#size + step / 2);
    }
    this.#remeasure(latencyMs, nowMs);
  }

  #remeasure(latencyMs: number, nowMs: number): void {
    if (this.#size === WINDOW_MIN) {
      this.#minimalSinceMs ??= nowMs;
      this.#lowestMs = Math.min(this.#lowestMs, latencyMs);
      if (nowMs - this.#minimalSinceMs < REMEASURE_MS) return;
      this.#baseMs = this.#lowestMs;
    }
    this.#minimalSinceMs = undefined;
    this.#lowestMs = Infinity;
  }
}
