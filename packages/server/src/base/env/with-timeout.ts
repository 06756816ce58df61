import type { Clock } from "./env.ts";

/** Settles like `work`, or with the result or error of `onTimeout` if that takes longer than `ms`. The work is not canceled. */
export function withTimeout<T, U>(
  clock: Pick<Clock, "setTimer">,
  ms: number,
  work: Promise<T>,
  onTimeout: () => U | Promise<U>,
): Promise<T | U> {
  return new Promise((resolve, reject) => {
    const timer = clock.setTimer(ms, () => resolve(Promise.try(onTimeout)));
    void work.then(resolve, reject).finally(() => timer.cancel());
  });
}
