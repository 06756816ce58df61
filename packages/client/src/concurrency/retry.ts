import { EtcdErrors, isTransient } from "@kvorum/proto";
import { WatchCompactedError } from "../rpc/watcher.ts";
import type { CallScope } from "../transport/call-scope.ts";
import type { WriteOptions } from "../transport/options.ts";
import { toEtcdError } from "../transport/to-etcd-error.ts";

export const RETRY_DELAY_MS = 100;

/** Retries an idempotent call through member failures, timeouts and leader elections, until the scope is done. */
export async function retryTransient<Result>(
  scope: CallScope,
  call: (options: WriteOptions) => Promise<Result>,
): Promise<Result> {
  for (;;) {
    try {
      return await call(repeatableOptions(scope));
    } catch (error) {
      if (scope.isAborted || scope.isExpired || !isTransient(toEtcdError(error))) throw error;
    }
    await scope.sleep(RETRY_DELAY_MS);
  }
}

/**
 * Rethrows a watch error unless it is transient: a compaction, or a member without a leader. After a transient
 * error the caller reads again.
 */
export function throwUnlessTransient(thrown: unknown): void {
  const error = toEtcdError(thrown);
  if (!(error instanceof WatchCompactedError) && !error.is(EtcdErrors.noLeader)) throw error;
}

/** Options for an idempotent write within `scope`. */
export function repeatableOptions(scope: CallScope): WriteOptions {
  return { ...scope.callOptions(), retry: "repeatable" };
}
