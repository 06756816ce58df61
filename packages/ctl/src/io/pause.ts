/** The delays of all commands. A polling loop outlasts failed requests, so closing its connection does not end it. */
import { setTimeout as sleep } from "node:timers/promises";

/** The polling interval while a command waits for the cluster to change. */
export const POLL_MS = 500;
/** The polling interval for a single request or service whose result is expected soon. */
export const FAST_POLL_MS = 250;
/** The polling interval for a cheap check of a state that lasts only briefly. */
export const FASTEST_POLL_MS = 100;
/** The polling interval for screens, and for waits that can take minutes. */
export const SLOW_POLL_MS = 1000;

let cancellation: AbortSignal | undefined;

/** Makes `signal` end every pause. A shell sets it for each command, and runs one at a time. */
export function cancelPausesOn(signal: AbortSignal | undefined): void {
  cancellation = signal;
}

/** Rejects if `signal` aborts, or if the command is canceled. */
export function pause(ms: number, signal?: AbortSignal): Promise<void> {
  const signals = [signal, cancellation].filter((each) => each !== undefined);
  return sleep(ms, undefined, {
    signal: signals.length > 1 ? AbortSignal.any(signals) : signals[0],
  });
}

/** Resolves to false where `pause` rejects. The caller must then leave its loop. */
export function tryPause(ms: number, signal: AbortSignal): Promise<boolean> {
  return pause(ms, signal).then(
    () => true,
    () => false,
  );
}

/** Limits the wait for other work in a `Promise.race`. It may be abandoned: it never rejects, and delays no exit. */
export function timeLimit(ms: number): Promise<undefined> {
  return sleep(ms, undefined, { ref: false });
}

/** Resolves to undefined if `work` fails or takes longer than `ms`. */
export async function resultWithin<T>(ms: number, work: Promise<T>): Promise<T | undefined> {
  const expired = Promise.withResolvers<undefined>();
  using _timer = setTimeout(() => expired.resolve(undefined), Math.min(ms, 2 ** 31 - 1));
  return await Promise.race([work.catch(() => undefined), expired.promise]);
}
