/**
 * Runs background work in time slices that yield to foreground requests.
 *
 *   slice │ yield │ sleep 1 ms │ wait for in-flight writes, 3 ms at most │ yield │ slice
 *
 * A put spans four or five event-loop iterations, so running a slice in every iteration would delay it by up to five
 * slices. Background work therefore waits for in-flight puts, but only for a few milliseconds, so that it still gets a
 * fifth of the time under constant load. While requests keep arriving, it also sleeps for a millisecond between slices
 * even if none is in flight, because clients, the disk driver and storage need CPU time too. Urgent work may use longer
 * slices when event-loop iterations are slow.
 *
 * If clients write faster than compactions can remove old versions, background work gets half of the time instead.
 */
import type { Clock } from "../env/env.ts";
import { sleep } from "../env/sleep.ts";
import { type QueueItem, FifoQueue } from "../lib/fifo-queue.ts";

/** How long a slice of background work may block the event loop. */
const SLICE_MS = 1;
/** A slice may extend to this fraction of the time since the previous one, up to the slicer's limit. */
const SLICE_FRACTION = 1 / 4;
/** Maximum slice length while there is compaction debt. */
const CATCH_UP_SLICE_MS = 10;
/** Maximum time that background work waits for in-flight requests. */
const MAX_WAIT_MS = 3;
/** Background work sleeps this long if a request has completed since it last slept. */
const SLEEP_MS = 1;

/** Resolves in the next event-loop iteration. */
export async function yieldToEventLoop(clock: Clock): Promise<void> {
  await new Promise<void>((resolve) => {
    clock.defer(resolve);
  });
}

/** A background task that is waiting for the foreground to become idle. */
interface Waiter extends QueueItem {
  wake(): void;
}

/** Counts in-flight requests and wakes waiting background tasks when there are none. */
export class Foreground {
  /**
   * True while writes outpace compactions. Long reads then get longer slices too, because compactions wait for them.
   */
  hasCompactionDebt = false;
  #inFlight = 0;
  /** Number of completed requests; wraps around at 2^32. Other threads may read it. */
  readonly completed: Int32Array = new Int32Array(new SharedArrayBuffer(4));
  readonly #waiters = new FifoQueue<Waiter>();

  get isBusy(): boolean {
    return this.#inFlight > 0;
  }

  begin(): void {
    this.#inFlight++;
  }

  end(): void {
    this.#inFlight--;
    this.completed[0]!++;
    if (!this.isBusy) this.#waiters.forEach((waiter) => waiter.wake());
  }

  /**
   * Returns immediately if no request is in flight. Otherwise waits until one event-loop iteration after the
   * last one completes, or for about `MAX_WAIT_MS`.
   */
  async waitUntilIdle(clock: Clock): Promise<void> {
    const deadlineMs = clock.monotonicMs() + MAX_WAIT_MS;
    while (this.isBusy && clock.monotonicMs() < deadlineMs) {
      await this.#idleOrTimeout(clock);
      // Yield once more so that the responses are sent first.
      await yieldToEventLoop(clock);
    }
  }

  #idleOrTimeout(clock: Clock): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        timer.cancel();
        this.#waiters.delete(waiter);
        resolve();
      };
      const timer = clock.setTimer(MAX_WAIT_MS, wake);
      const waiter: Waiter = { queueIndex: 0, wake };
      this.#waiters.push(waiter);
    });
  }
}

/** Divides background work into time slices. Call `pause` between small steps. */
export class TimeSlicer {
  readonly #clock: Clock;
  readonly #foreground: Foreground | undefined;
  readonly #maxSliceMs: number;
  #sliceEndMs: number;
  /** The foreground's completed-request count at the last pause. */
  #lastCompleted: number;

  /** Omit `foreground` for work that foreground requests wait for, since it must not yield to them. */
  constructor(clock: Clock, foreground?: Foreground, maxSliceMs: number = SLICE_MS) {
    this.#clock = clock;
    this.#maxSliceMs = maxSliceMs;
    this.#foreground = foreground;
    this.#lastCompleted = foreground?.completed[0] ?? 0;
    this.#sliceEndMs = clock.monotonicMs() + SLICE_MS;
  }

  get shouldYield(): boolean {
    return this.#clock.monotonicMs() >= this.#sliceEndMs;
  }

  /** Returns immediately while the slice has time left. Otherwise yields to the event loop and starts a new slice. */
  async pause(): Promise<void> {
    if (this.shouldYield) {
      const startMs = this.#clock.monotonicMs();
      await yieldToEventLoop(this.#clock);
      const isCatchingUp = this.#foreground?.hasCompactionDebt === true;
      if (this.#foreground !== undefined && !isCatchingUp) await this.#yieldTo(this.#foreground);
      const nowMs = this.#clock.monotonicMs();
      const [fraction, maxMs] = isCatchingUp
        ? [1, CATCH_UP_SLICE_MS]
        : [SLICE_FRACTION, this.#maxSliceMs];
      const sliceMs = Math.min(Math.max(SLICE_MS, (nowMs - startMs) * fraction), maxMs);
      this.#sliceEndMs = nowMs + sliceMs;
    }
  }

  async #yieldTo(foreground: Foreground): Promise<void> {
    const completedCount = foreground.completed[0]!;
    if (completedCount !== this.#lastCompleted) {
      this.#lastCompleted = completedCount;
      await sleep(this.#clock, SLEEP_MS);
    }
    await foreground.waitUntilIdle(this.#clock);
  }
}
