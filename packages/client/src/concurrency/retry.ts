import { setTimeout as sleep } from "node:timers/promises";
import { type ErrorClass, isTransient } from "@kvorum/proto";
import { WatchCompactedError } from "../rpc/watcher.ts";
import { CallScope } from "../transport/call-scope.ts";
import type { WriteOptions } from "../transport/options.ts";
import { toEtcdError } from "../transport/to-etcd-error.ts";

export const RETRY_DELAY_MS = 100;

export interface RetryLimits {
  /** A failure after this long is final. Default: no limit. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal | undefined;
}

/** Retries an idempotent call through member failures, timeouts, elections and the classes of errors in `also`. */
export async function retryTransient<Result>(
  limits: RetryLimits | CallScope,
  call: (options: WriteOptions) => Promise<Result>,
  ...also: readonly ErrorClass[]
): Promise<Result> {
  const signal = limits instanceof CallScope ? undefined : limits.signal;
  const scope = limits instanceof CallScope ? limits : new CallScope(limits.timeoutMs, signal);
  for (;;) {
    signal?.throwIfAborted();
    try {
      return await call(repeatableOptions(scope));
    } catch (error) {
      const isOver = scope.isExpired || (scope === limits && scope.isAborted);
      if (isOver || !isTransient(toEtcdError(error), ...also)) throw error;
    }
    await (signal ? sleep(RETRY_DELAY_MS, undefined, { signal }) : scope.sleep(RETRY_DELAY_MS));
  }
}

/** Rethrows a watch error unless it is a compaction, after which the caller reads again. */
export function throwUnlessTransient(thrown: unknown): void {
  if (!(thrown instanceof WatchCompactedError)) throw toEtcdError(thrown);
}

/** Options for an idempotent write within `scope`. */
export function repeatableOptions(scope: CallScope): WriteOptions {
  return { ...scope.callOptions(), retry: "repeatable" };
}
