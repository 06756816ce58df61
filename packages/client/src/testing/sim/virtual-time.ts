/** Replaces the process's timers, clock and random numbers, so that a schedule runs at once and depends only on its seed. */

const realSetImmediate = setImmediate;
const START_MS = 1000;

class Timer {
  at = 0;
  readonly run: () => void;
  readonly intervalMs: number | undefined;
  /** False for the timers of the model. */
  readonly isClients: boolean;

  constructor(run: () => void, isClients: boolean, intervalMs?: number) {
    this.run = run;
    this.isClients = isClients;
    this.intervalMs = intervalMs;
  }

  unref(): this {
    return this;
  }
}

export class VirtualTime {
  #now = START_MS;
  #state: number;
  /** Sorted by time, and then in the order of insertion. */
  #timers: Timer[] = [];

  constructor(seed: number) {
    this.#state = Math.imul(seed, 0x9e3779b1) | 1;
  }

  get elapsedMs(): number {
    return this.#now - START_MS;
  }

  get clientTimers(): number {
    return this.#timers.filter(({ isClients }) => isClients).length;
  }

  /** Returns a number from 0 up to 1, by Marsaglia's xorshift. */
  random(): number {
    this.#state ^= this.#state << 13;
    this.#state ^= this.#state >>> 17;
    this.#state ^= this.#state << 5;
    return (this.#state >>> 0) / 2 ** 32;
  }

  chance(probability: number): boolean {
    return this.random() < probability;
  }

  between(min: number, max: number): number {
    return min + Math.floor(this.random() * (max - min + 1));
  }

  pick<T>(values: readonly T[]): T {
    return values[this.between(0, values.length - 1)]!;
  }

  /** Schedules an event of the model. */
  after(delayMs: number, run: () => void): void {
    this.#add(new Timer(run, false), delayMs);
  }

  /** Runs the timers, and the promises that each one settles, until the condition holds or no timer is left. */
  async runUntil(isDone: () => boolean): Promise<void> {
    for (;;) {
      await new Promise((resolve) => realSetImmediate(resolve));
      const timer = isDone() ? undefined : this.#timers.shift();
      if (timer === undefined) return;
      this.#now = timer.at;
      if (timer.intervalMs !== undefined) this.#add(timer, timer.intervalMs);
      timer.run();
    }
  }

  /** Returns a function that puts the real ones back. */
  install(): () => void {
    const clear = (timer: unknown): void => {
      if (timer !== undefined) this.#timers = this.#timers.filter((other) => other !== timer);
    };
    const replacements: [object, string, unknown][] = [
      [globalThis, "setTimeout", (run: () => void, ms = 1) => this.#add(new Timer(run, true), ms)],
      [globalThis, "setImmediate", (run: () => void) => this.#add(new Timer(run, true), 0)],
      [
        globalThis,
        "setInterval",
        (run: () => void, ms: number) => this.#add(new Timer(run, true, ms), ms),
      ],
      [globalThis, "clearTimeout", clear],
      [globalThis, "clearInterval", clear],
      [performance, "now", () => this.#now],
      [Math, "random", () => this.random()],
      // Stack traces would take most of a schedule's time.
      [Error, "stackTraceLimit", 0],
    ];
    const originals = replacements.map(([target, name]): unknown => Reflect.get(target, name));
    for (const [target, name, value] of replacements) Reflect.set(target, name, value);
    return () => {
      for (const [i, [target, name]] of replacements.entries())
        Reflect.set(target, name, originals[i]);
    };
  }

  #add(timer: Timer, delayMs: number): Timer {
    timer.at = this.#now + Math.ceil(delayMs);
    this.#timers.splice(this.#timers.findLastIndex(({ at }) => at <= timer.at) + 1, 0, timer);
    return timer;
  }
}
