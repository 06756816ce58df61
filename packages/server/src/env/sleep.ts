import type { Clock } from "./env.ts";

/** Resolves after `ms` milliseconds. Does not keep the process alive (see `stay-alive.ts`). */
export function sleep(clock: Pick<Clock, "setTimer">, ms: number): Promise<void> {
  return new Promise((resolve) => {
    clock.setTimer(ms, resolve);
  });
}
