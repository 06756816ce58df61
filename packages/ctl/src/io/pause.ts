/** The delay of a polling loop. Such a loop outlasts failed requests, so closing its connection does not end it. */
import { setTimeout } from "node:timers/promises";

let cancellation: AbortSignal | undefined;

/** Makes `signal` end every pause. A shell sets it for each command, and runs one at a time. */
export function cancelPausesOn(signal: AbortSignal | undefined): void {
  cancellation = signal;
}

/** Rejects if `signal` aborts, or if the command is canceled. */
export function pause(ms: number, signal?: AbortSignal): Promise<void> {
  const signals = [signal, cancellation].filter((each) => each !== undefined);
  return setTimeout(ms, undefined, {
    signal: signals.length > 1 ? AbortSignal.any(signals) : signals[0],
  });
}
