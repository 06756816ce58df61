import { setTimeout as sleep } from "node:timers/promises";
import { isTransient } from "@kvorum/proto";

const BACKOFF_MS = 250;

export interface RetryLimits {
  /** No attempt starts later than this after the first. */
  readonly limitMs: number;
  readonly signal?: AbortSignal | undefined;
}

/** Repeats an idempotent operation through member failures and elections. */
export async function retryTransient<T>(
  { limitMs, signal }: RetryLimits,
  operation: () => Promise<T>,
): Promise<T> {
  const deadline = performance.now() + limitMs;
  for (;;) {
    signal?.throwIfAborted();
    try {
      return await operation();
    } catch (error) {
      if (!isTransient(error, "overloaded") || performance.now() > deadline) throw error;
    }
    await sleep(BACKOFF_MS, undefined, { signal });
  }
}
