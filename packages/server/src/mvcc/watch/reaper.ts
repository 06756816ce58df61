import type { Clock } from "../../env/env.ts";
import { TimeSlicer } from "../time-slicer.ts";
import type { Watcher } from "./watcher.ts";

/** Watchers removed between clock checks. */
const WATCHERS_PER_STEP = 64;

/** Removes the watchers of closed streams in time slices, because there may be 100,000 of them. */
export class Reaper {
  readonly #clock: Clock;
  readonly #remove: (watcher: Watcher) => void;
  readonly #pending: Iterator<Watcher>[] = [];
  #isRunning = false;

  constructor(clock: Clock, remove: (watcher: Watcher) => void) {
    this.#clock = clock;
    this.#remove = remove;
  }

  /** Starts removing in the next event-loop iteration. The underlying collection must not grow afterward. */
  add(watchers: Iterator<Watcher>): void {
    this.#pending.push(watchers);
    this.#schedule();
  }

  #schedule(): void {
    if (!this.#isRunning) {
      this.#isRunning = true;
      this.#clock.defer(() => {
        this.#isRunning = false;
        this.#runSlice();
      });
    }
  }

  #runSlice(): void {
    const slicer = new TimeSlicer(this.#clock);
    while (this.#pending.length > 0) {
      if (!this.#step(this.#pending.at(-1)!)) this.#pending.pop();
      if (slicer.shouldYield) break;
    }
    if (this.#pending.length > 0) this.#schedule();
  }

  /** Returns false when the iterator is exhausted. */
  #step(watchers: Iterator<Watcher>): boolean {
    for (let i = 0; i < WATCHERS_PER_STEP; i++) {
      const next = watchers.next();
      if (next.done === true) return false;
      this.#remove(next.value);
    }
    return true;
  }
}
