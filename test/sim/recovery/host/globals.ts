/** Replacements for Node's global timers, clocks and random source. */
import type { Timer } from "../../../../packages/server/src/base/env/env.ts";
import { getHost } from "./host.ts";

class Timeout {
  timer: Timer | undefined;

  unref(): this {
    return this;
  }

  [Symbol.dispose](): void {
    clearTimer(this);
  }
}

export function startTimeout<T>(callback: (value?: T) => void, delayMs = 0, value?: T): Timeout {
  const timeout = new Timeout();
  timeout.timer = getHost().clock.setTimer(Math.max(1, delayMs), () => callback(value));
  return timeout;
}

export function startInterval(callback: () => void, delayMs: number): Timeout {
  const { clock } = getHost();
  const timeout = new Timeout();
  const schedule = (): void => {
    timeout.timer = clock.setTimer(delayMs, () => {
      schedule();
      callback();
    });
  };
  schedule();
  return timeout;
}

export function clearTimer(timeout: Timeout | undefined): void {
  timeout?.timer?.cancel();
}

export function abortAfter(delayMs: number): AbortSignal {
  const controller = new AbortController();
  startTimeout(() => controller.abort(), delayMs);
  return controller.signal;
}

export function wallMs(): number {
  return Math.floor(getHost().clock.wallMs());
}

export function monotonicMs(): number {
  return getHost().clock.monotonicMs();
}

/** A constant, because a module that draws a number while loading does so only in the first run of a process. */
export function random(): number {
  return 0;
}
