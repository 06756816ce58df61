/**
 * Simulated time: a single event queue for the whole simulation, run sequentially. Time is frozen while an
 * event runs, and then jumps to the next event.
 *
 * Every simulated process has its own clock on that queue. Killing the clock drops all events that the
 * process has scheduled. This simulates a crash: nothing that the process was awaiting ever completes.
 */
import { setImmediate } from "node:timers";
import type { Clock, Timer } from "../../base/env/env.ts";
import { Heap, type HeapItem } from "../../base/lib/heap.ts";
import { Violation } from "./commit-record.ts";

interface SimEvent extends HeapItem {
  readonly atMs: number;
  /** Breaks ties: events that are due at the same time run in scheduling order. */
  readonly sequence: number;
  readonly clock: SimClock;
  callback: (() => void) | undefined;
}

function isEarlier(a: SimEvent, b: SimEvent): boolean {
  return a.atMs === b.atMs ? a.sequence < b.sequence : a.atMs < b.atMs;
}

/** An arbitrary date, the same in every run. */
export const START_WALL_MS = 1_800_000_000_000;

export class SimTime {
  /** Called after each event, once its promises have settled. */
  afterStep: (() => void) | undefined;
  readonly #events = new Heap<SimEvent>(isEarlier);
  #nowMs = 0;
  #sequence = 0;

  get nowMs(): number {
    return this.#nowMs;
  }

  /**
   * Creates a clock for one incarnation of a process. Each read of the clock takes `clockReadMs` of simulated time, so
   * that time-sliced loops eventually yield.
   */
  createClock(clockReadMs = 0): SimClock {
    return new SimClock(this, clockReadMs);
  }

  schedule(clock: SimClock, delayMs: number, callback: () => void): Timer {
    const event: SimEvent = {
      atMs: this.#nowMs + Math.max(0, delayMs),
      sequence: this.#sequence++,
      clock,
      callback,
      heapIndex: 0,
    };
    this.#events.push(event);
    return {
      cancel: () => {
        event.callback = undefined;
      },
    };
  }

  /**
   * Runs events until `isDone` returns true or simulated time reaches `untilMs`. Returns the final value of `isDone`.
   */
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
      this.afterStep?.();
    }
    return true;
  }

  /** Runs events until the promise settles. */
  async settle<T>(promise: Promise<T>, timeoutMs: number): Promise<T> {
    let settled = false;
    const markSettled = (): void => {
      settled = true;
    };
    promise.then(markSettled, markSettled);
    await settleMicrotasks();
    if (await this.run(this.#nowMs + timeoutMs, () => settled)) return promise;
    throw new Violation("an operation never completed");
  }
}

/** Resolves once the microtask queue has drained. */
function settleMicrotasks(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

export class SimClock implements Clock {
  readonly #time: SimTime;
  readonly #clockReadMs: number;
  #alive = true;
  /** The process is paused or busy until this time. */
  #idleAtMs = 0;
  /** The global time at the last call to `work`. Until global time advances, this clock runs ahead of it. */
  #lastWorkAtMs = -1;
  /** Offset of this process's wall clock. */
  wallSkewMs = 0;

  constructor(time: SimTime, clockReadMs: number) {
    this.#time = time;
    this.#clockReadMs = clockReadMs;
  }

  get isAlive(): boolean {
    return this.#alive;
  }

  /** Drops all events scheduled on this clock. */
  kill(): void {
    this.#alive = false;
  }

  /** Acts like SIGSTOP and SIGCONT: events that become due during the pause run when it ends. */
  pause(durationMs: number): void {
    this.#idleAtMs = Math.max(this.#idleAtMs, this.#time.nowMs + durationMs);
  }

  /** Simulates CPU time in the current event. The process's clock advances, and its other events are delayed. */
  work(durationMs: number): void {
    // A continuation that runs just after `pause` must not end the pause.
    this.#idleAtMs = Math.max(this.#idleAtMs, this.#localMs() + durationMs);
    this.#lastWorkAtMs = this.#time.nowMs;
  }

  monotonicMs(): number {
    if (this.#clockReadMs > 0) this.work(this.#clockReadMs);
    return this.#localMs();
  }

  /** `work` advances the clock within the current event; `pause` does not. */
  #localMs(): number {
    const { nowMs } = this.#time;
    return this.#lastWorkAtMs === nowMs ? Math.max(nowMs, this.#idleAtMs) : nowMs;
  }

  wallMs(): number {
    return START_WALL_MS + this.#time.nowMs + this.wallSkewMs;
  }

  setTimer(delayMs: number, callback: () => void): Timer {
    let inner: Timer;
    const run = (): void => {
      const remainingMs = this.#idleAtMs - this.#time.nowMs;
      if (remainingMs > 0) inner = this.#time.schedule(this, remainingMs, run);
      else callback();
    };
    inner = this.#time.schedule(this, delayMs, run);
    return { cancel: () => inner.cancel() };
  }

  defer(callback: () => void): void {
    this.setTimer(0, callback);
  }

  /** Resolves as soon as the process is neither paused nor busy. */
  async whenIdle(): Promise<void> {
    while (!this.#alive || this.#idleAtMs > this.#time.nowMs) {
      await new Promise<void>((resolve) => this.defer(resolve));
    }
  }

  sleep(durationMs: number): Promise<void> {
    return new Promise((resolve) => void this.setTimer(durationMs, resolve));
  }
}
