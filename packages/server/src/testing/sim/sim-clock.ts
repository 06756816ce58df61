/**
 * Simulated time: one queue of events for the whole simulated world, run one after the other. Time
 * stands still while an event runs and jumps to the next one afterwards.
 *
 * Every simulated process has a clock of its own on that queue. Killing the clock drops everything that the
 * process has planned. That is how a crash works: whatever the process awaited never happens.
 */
import { setImmediate } from "node:timers";
import type { Clock, Timer } from "../../env/env.ts";
import { Heap, type InHeap } from "../../lib/heap.ts";

interface SimEvent extends InHeap {
  readonly atMs: number;
  /** Breaks ties: events that are due at the same time run in the order in which they were planned. */
  readonly sequence: number;
  readonly clock: SimClock;
  callback: (() => void) | undefined;
}

function isEarlier(a: SimEvent, b: SimEvent): boolean {
  return a.atMs === b.atMs ? a.sequence < b.sequence : a.atMs < b.atMs;
}

/** An arbitrary date, the same in every run. */
const START_WALL_MS = 1_800_000_000_000;

export class SimTime {
  readonly #events = new Heap<SimEvent>(isEarlier);
  #nowMs = 0;
  #sequence = 0;

  get nowMs(): number {
    return this.#nowMs;
  }

  /**
   * Creates a clock for one process, or for one of its lives. Each reading takes `readingMs`, so that code
   * which reads the clock to decide about a pause does make pauses.
   */
  createClock(readingMs = 0): SimClock {
    return new SimClock(this, readingMs);
  }

  plan(clock: SimClock, delayMs: number, callback: () => void): Timer {
    const event: SimEvent = {
      atMs: this.#nowMs + Math.max(0, delayMs),
      sequence: this.#sequence++,
      clock,
      callback,
      place: 0,
    };
    this.#events.push(event);
    return {
      cancel: () => {
        event.callback = undefined;
      },
    };
  }

  /** Runs events until `isDone`, or until simulated time reaches `untilMs`. Returns true if it is done. */
  async run(untilMs: number, isDone: () => boolean = () => false): Promise<boolean> {
    while (!isDone()) {
      const event = this.#events.peek();
      if (event === undefined || event.atMs > untilMs) {
        this.#nowMs = Math.max(this.#nowMs, untilMs);
        return isDone();
      }
      this.#events.pop();
      this.#nowMs = event.atMs;
      if (event.callback === undefined || !event.clock.isAlive) continue;
      event.callback();
      await settleMicrotasks();
    }
    return true;
  }
}

/** Resolves when every promise that needs no further event has continued. */
function settleMicrotasks(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

export class SimClock implements Clock {
  readonly #time: SimTime;
  readonly #readingMs: number;
  #alive = true;
  /** The process does nothing else before this time, because it is stopped or busy. */
  #idleAtMs = 0;
  /** Simulated time of the event whose work has moved this clock ahead. */
  #aheadOfMs = -1;
  /** Offset of this process's wall clock. */
  wallSkewMs = 0;

  constructor(time: SimTime, readingMs: number) {
    this.#time = time;
    this.#readingMs = readingMs;
  }

  get isAlive(): boolean {
    return this.#alive;
  }

  /** Drops everything that is planned on this clock. */
  kill(): void {
    this.#alive = false;
  }

  /** Acts like SIGSTOP and SIGCONT: events that fall due meanwhile happen at the end of the pause. */
  pause(durationMs: number): void {
    this.#idleAtMs = Math.max(this.#idleAtMs, this.#time.nowMs + durationMs);
  }

  /**
   * Makes the current event take this long. The process's clock advances, and its other events have to
   * wait.
   */
  work(durationMs: number): void {
    // A continuation that runs just after `pause` must not end the pause.
    this.#idleAtMs = Math.max(this.#idleAtMs, this.#localMs() + durationMs);
    this.#aheadOfMs = this.#time.nowMs;
  }

  monotonicMs(): number {
    if (this.#readingMs > 0) this.work(this.#readingMs);
    return this.#localMs();
  }

  /** Work moves the clock within the event that does it; a pause does not. */
  #localMs(): number {
    const { nowMs } = this.#time;
    return this.#aheadOfMs === nowMs ? Math.max(nowMs, this.#idleAtMs) : nowMs;
  }

  wallMs(): number {
    return START_WALL_MS + this.#time.nowMs + this.wallSkewMs;
  }

  setTimer(delayMs: number, callback: () => void): Timer {
    let inner: Timer;
    const run = (): void => {
      const left = this.#idleAtMs - this.#time.nowMs;
      if (left > 0) inner = this.#time.plan(this, left, run);
      else callback();
    };
    inner = this.#time.plan(this, delayMs, run);
    return { cancel: () => inner.cancel() };
  }

  defer(callback: () => void): void {
    this.setTimer(0, callback);
  }

  /** Resolves at once, or when a pause or work is over. */
  async whenIdle(): Promise<void> {
    while (!this.#alive || this.#idleAtMs > this.#time.nowMs) {
      await new Promise<void>((resolve) => this.defer(resolve));
    }
  }

  /** For the tests' own waits. */
  sleep(durationMs: number): Promise<void> {
    return new Promise((resolve) => void this.setTimer(durationMs, resolve));
  }
}
