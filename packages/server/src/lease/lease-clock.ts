/**
 * The clock for lease expiry. It excludes time during which the process was stalled: stopped, on a suspended
 * host, or blocked by a long operation. Clients could not renew leases during a stall, so they also get a
 * grace period before the clock advances again.
 */
import type { Clock } from "../env/env.ts";

export interface LeaseClockOptions {
  readonly clock: Clock;
  readonly minTtlSeconds: number;
}

/** A gap between clock reads counts as a stall if it exceeds this fraction of the minimum TTL. */
const STALL_FRACTION = 1 / 4;
/** The grace period after a stall, as a fraction of the minimum TTL. */
const GRACE_FRACTION = 1 / 2;

export class LeaseClock implements Pick<Clock, "monotonicMs" | "defer"> {
  readonly #clock: Clock;
  readonly #minTtlMs: number;
  /** The last value read from the underlying clock. */
  #lastReadMs: number;
  /** The last value returned. */
  #nowMs: number;
  /** Total time excluded since startup. */
  #excludedMs = 0;

  constructor({ clock, minTtlSeconds }: LeaseClockOptions) {
    this.#clock = clock;
    this.#minTtlMs = minTtlSeconds * 1000;
    this.#lastReadMs = clock.monotonicMs();
    this.#nowMs = this.#lastReadMs;
  }

  /** Call on every tick, or a period without clock reads would be mistaken for a stall. */
  tick(): void {
    this.monotonicMs();
  }

  monotonicMs(): number {
    const readMs = this.#clock.monotonicMs();
    const elapsedMs = readMs - this.#lastReadMs;
    this.#lastReadMs = readMs;
    if (elapsedMs > this.#minTtlMs * STALL_FRACTION) {
      this.#excludedMs = readMs - this.#nowMs + this.#minTtlMs * GRACE_FRACTION;
    }
    this.#nowMs = Math.max(this.#nowMs, readMs - this.#excludedMs);
    return this.#nowMs;
  }

  defer(callback: () => void): void {
    this.#clock.defer(callback);
  }
}
