/**
 * Runs background work in time slices that yield to foreground requests.
 *
 *   slice │ yield │ sleep 1 ms │ wait for in-flight writes, 3 ms at most │ yield │ slice
 *
 * A put takes four or five event-loop iterations from arrival to response, and a slice in each would delay it
 * five times. Background work therefore waits for in-flight puts, but only for a few milliseconds, so that it
 * still gets a fifth of the time under constant load. While requests keep arriving, it also sleeps for a
 * millisecond between slices even if none is in flight, because clients, the disk driver and LevelDB need CPU
 * time too. Urgent work may use longer slices when event-loop iterations are slow.
 *
 * A fifth is not enough if clients write faster than compactions remove. Background work then gets half of
 * the time.
 */
import type { Clock } from "../env/env.ts";
import { sleep } from "../env/sleep.ts";
import { type InLine, Line } from "../lib/line.ts";

/** How long a slice of background work may block the event loop. */
const SLICE_MS = 1;
/** A slice may extend to this fraction of the time since the previous one, up to the slicer's limit. */
const SHARE = 1 / 4;
/** Maximum slice length while there is compaction debt. */
const CATCH_UP_SLICE_MS = 10;
/** Maximum time that background work waits for in-flight requests. */
const PATIENCE_MS = 3;
/** Background work sleeps this long if a request has completed since it last slept. */
const REST_MS = 1;

/** Resolves in the next event-loop iteration. */
export async function nextTurn(clock: Clock): Promise<void> {
  await new Promise<void>((resolve) => {
    clock.defer(resolve);
  });
}

/** A background task that is waiting for the foreground to become idle. */
interface Waiting extends InLine {
  wake(): void;
}

/** Counts in-flight requests and wakes waiting background tasks when there are none. */
export class Foreground {
  /** True while writes outpace compactions. Long reads catch up too, because compactions wait for them. */
  hasCompactionDebt = false;
  #underWay = 0;
  /** Number of completed requests; wraps around at 2^32. Other threads may read it. */
  readonly answers: Int32Array = new Int32Array(new SharedArrayBuffer(4));
  readonly #standingBack = new Line<Waiting>();

  get isBusy(): boolean {
    return this.#underWay > 0;
  }

  begin(): void {
    this.#underWay++;
  }

  end(): void {
    this.#underWay--;
    this.answers[0]!++;
    if (!this.isBusy) this.#standingBack.forEach((waiting) => waiting.wake());
  }

  /**
   * Returns immediately if no request is in flight. Otherwise waits until one event-loop iteration after the
   * last one completes, or for about `MAX_WAIT_MS`.
   */
  async over(clock: Clock): Promise<void> {
    const endMs = clock.monotonicMs() + PATIENCE_MS;
    while (this.isBusy && clock.monotonicMs() < endMs) {
      await this.#end(clock);
      // Yield once more so that the responses are sent first.
      await nextTurn(clock);
    }
  }

  #end(clock: Clock): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        timer.cancel();
        this.#standingBack.delete(waiting);
        resolve();
      };
      const timer = clock.setTimer(PATIENCE_MS, wake);
      const waiting: Waiting = { place: 0, wake };
      this.#standingBack.push(waiting);
    });
  }
}

/** Divides background work into time slices. Call `pause` between small steps. */
export class TurnSlicer {
  readonly #clock: Clock;
  readonly #foreground: Foreground | undefined;
  readonly #sliceMsMax: number;
  #sliceEndMs: number;
  /** The foreground's completed-request count at the last pause. */
  #answered: number;

  /** Omit `foreground` for work that foreground requests wait for, since it must not yield to them. */
  constructor(clock: Clock, foreground?: Foreground, sliceMsMax: number = SLICE_MS) {
    this.#clock = clock;
    this.#sliceMsMax = sliceMsMax;
    this.#foreground = foreground;
    this.#answered = foreground?.answers[0] ?? 0;
    this.#sliceEndMs = clock.monotonicMs() + SLICE_MS;
  }

  get isOver(): boolean {
    return this.#clock.monotonicMs() >= this.#sliceEndMs;
  }

  /**
   * Returns immediately while the slice has time left. Otherwise yields to the event loop and starts a new
   * slice.
   */
  async pause(): Promise<void> {
    if (this.isOver) {
      const beginMs = this.#clock.monotonicMs();
      await nextTurn(this.#clock);
      const catchesUp = this.#foreground?.hasCompactionDebt === true;
      if (this.#foreground !== undefined && !catchesUp) await this.#giveWay(this.#foreground);
      const nowMs = this.#clock.monotonicMs();
      const [share, longestMs] = catchesUp ? [1, CATCH_UP_SLICE_MS] : [SHARE, this.#sliceMsMax];
      const sliceMs = Math.min(Math.max(SLICE_MS, (nowMs - beginMs) * share), longestMs);
      this.#sliceEndMs = nowMs + sliceMs;
    }
  }

  async #giveWay(foreground: Foreground): Promise<void> {
    const answered = foreground.answers[0]!;
    if (answered !== this.#answered) {
      this.#answered = answered;
      await sleep(this.#clock, REST_MS);
    }
    await foreground.over(this.#clock);
  }
}
