import { subscribe } from "node:diagnostics_channel";
import { setTimeout as pause } from "node:timers/promises";

const INTERVAL_MS = 50;
/** Without a longer pause, a condition that starts a process would occupy a core for the whole wait. */
const PROCESS_INTERVAL_MS = 400;

let startedProcesses = 0;
subscribe("child_process", () => void startedProcesses++);

/** Thrown by a condition that can never become true. Aborts the wait immediately. */
export class PermanentError extends Error {}

export interface WaitOptions {
  readonly timeoutMs?: number;
  readonly intervalMs?: number;
}

/**
 * Polls `condition` until it returns a truthy value, and resolves to that value. Errors other than
 * `PermanentError` are retried, and the last one is included in the timeout error.
 */
export async function waitFor<T>(
  condition: () => T | Promise<T>,
  description: string,
  options: WaitOptions = {},
): Promise<NonNullable<T>> {
  const timeoutMs = options.timeoutMs ?? 20_000;
  const deadline = performance.now() + timeoutMs;
  let last: unknown;
  for (;;) {
    const startedBefore = startedProcesses;
    try {
      const result = await condition();
      if (result) return result;
      last = undefined;
    } catch (error) {
      if (error instanceof PermanentError) throw error;
      last = error;
    }
    if (performance.now() > deadline) {
      const reason = last instanceof Error ? `; last error: ${last.message}` : "";
      throw new Error(`timed out after ${timeoutMs} ms waiting for ${description}${reason}`);
    }
    const hasStartedProcess = startedProcesses > startedBefore;
    await pause(options.intervalMs ?? (hasStartedProcess ? PROCESS_INTERVAL_MS : INTERVAL_MS));
  }
}

/** Waits until `count()` has increased by `increase`. Times out only if it makes no progress for a minute. */
export async function waitForMore(
  count: () => number,
  increase: number,
  description: string,
): Promise<void> {
  for (let last = count(), target = last + increase; last < target; last = count()) {
    const hasGrown = (): boolean => count() > last;
    await waitFor(hasGrown, `progress toward ${increase} ${description}`, { timeoutMs: 60_000 });
  }
}
