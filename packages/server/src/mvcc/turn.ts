/**
 * Long work in slices, and how it gives way to requests.
 *
 *   slice │ turn │ 1 ms │ … until no write is under way, 3 ms at the most … │ turn │ slice
 *
 * A put takes four or five turns from its arrival to its answer, and a slice of long work in each would delay
 * it five times. So long work waits until the puts under way are answered, but only for a few milliseconds:
 * under constant load it still gets a fifth of the time. While requests keep coming it also rests for a
 * millisecond between slices, even if none is under way at that moment, because clients, the disk's driver and
 * LevelDB need the CPUs too. Work that must end soon may take longer slices where turns take long.
 *
 * A fifth is too little if clients write faster than compactions remove. Long work then gets half of the time.
 */
import type { Clock } from "../env/env.ts";
import { sleep } from "../env/sleep.ts";
import { type InLine, Line } from "../lib/line.ts";

/** A slice of background work may hold the event loop this long. */
const SLICE_MS = 1;
/** A slice may also last this part of the time since the last one, up to the slicer's own limit. */
const SHARE = 1 / 4;
/** The longest slice while there is compaction debt. */
const CATCH_UP_SLICE_MS = 10;
/** The longest that long work waits for requests under way. */
const PATIENCE_MS = 3;
/** Long work rests this long if a request was answered since its last rest. */
const REST_MS = 1;

/** Resolves in the next turn of the event loop. */
export async function nextTurn(clock: Clock): Promise<void> {
  await new Promise<void>((resolve) => {
    clock.defer(resolve);
  });
}

/** Long work that waits for the foreground. */
interface Waiting extends InLine {
  wake(): void;
}

/** Counts the requests under way, and wakes the long work that waits for their end. */
export class Foreground {
  /** True while writes outpace compactions. Long reads catch up too, because compactions wait for them. */
  hasCompactionDebt = false;
  #underWay = 0;
  /** Number of answered requests; wraps around at 2^32. Other threads may read it. */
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
   * Returns at once if no request is under way; else a turn after the last one ends, or after `PATIENCE_MS`.
   */
  async over(clock: Clock): Promise<void> {
    const endMs = clock.monotonicMs() + PATIENCE_MS;
    while (this.isBusy && clock.monotonicMs() < endMs) {
      await this.#end(clock);
      // One more turn lets the answers leave first.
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

/** Cuts long work into slices: call `pause` between small steps. */
export class TurnSlicer {
  readonly #clock: Clock;
  readonly #foreground: Foreground | undefined;
  readonly #sliceMsMax: number;
  #sliceEndMs: number;
  /** The foreground's number of answers at the last pause. */
  #answered: number;

  /** Work that requests of the foreground wait for must not give way to them: it passes no `foreground`. */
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

  /** Returns at once while the slice lasts, else gives the event loop a turn and starts a new one. */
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
