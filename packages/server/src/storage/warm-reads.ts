import type { Clock } from "../env/env.ts";

/** Larger reads belong on the thread pool. For smaller ones, the handoff would cost more than the read. */
export const SYNC_READ_BYTES_MAX: number = 128 * 1024;
/** A synchronous read that takes longer than this is assumed to have missed the page cache. */
const WARM_MS_MAX = 0.2;
/** After two consecutive page cache misses, this many reads are declined. */
const COLD_READS = 1000;

/** Reads synchronously for as long as the page cache serves the reads, which then take microseconds. */
export class WarmReads {
  readonly #clock: Clock;
  #wasSlow = false;
  #coldReadsLeft = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns the result of `read`, or undefined if it fails or the caller should read on another thread. */
  attempt(read: () => number | undefined): number | undefined {
    if (this.#coldReadsLeft > 0) {
      this.#coldReadsLeft -= 1;
      return undefined;
    }
    const startMs = this.#clock.monotonicMs();
    try {
      return read();
    } catch {
      return undefined;
    } finally {
      const isSlow = this.#clock.monotonicMs() - startMs > WARM_MS_MAX;
      // One slow read may only have waited for a CPU, so require two in a row.
      if (isSlow && this.#wasSlow) this.#coldReadsLeft = COLD_READS;
      this.#wasSlow = isSlow;
    }
  }
}
