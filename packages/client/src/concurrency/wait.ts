/** The one way in which recipes wait: read, watch for a change, and read again. */
import {
  EtcdError,
  type Event,
  isTransient,
  MEMORY_REFUSAL,
  type ResponseHeader,
  WatchCreateRequest_FilterType,
} from "@kvorum/proto";
import type { KeyspaceClient } from "../rpc/keyspace-client.ts";
import { OUTAGE_ERRORS, RETRY_DELAY_MS, retryThroughOutage, retryTransient } from "../rpc/retry.ts";
import { WatchCompactedError, type Watcher, type WatchOptions } from "../rpc/watcher.ts";
import type { CallScope } from "../transport/call-scope.ts";
import type { CallOptions, WriteOptions } from "../transport/options.ts";

/** A member that has refused a watch for lack of memory or by a limit gets time to recover. */
const REFUSED_DELAY_MS = 1000;

export const ONLY_DELETES: Pick<WatchOptions, "filters"> = {
  filters: [WatchCreateRequest_FilterType.NOPUT],
};

/**
 * The timeout and signal for the whole wait. Without a timeout the wait is unlimited, regardless of the client's
 * default.
 */
export interface WaitOptions extends Pick<CallOptions, "timeoutMs" | "signal"> {
  /** @internal */
  readonly parent?: CallScope | undefined;
}

/** The changes after a read that make it worth repeating. */
export interface Change {
  readonly after: ResponseHeader | undefined;
  readonly watches: readonly WatchOptions[];
  /** Default: every event is. */
  readonly isRelevant?: (event: Event) => boolean;
}

/** Repeats an idempotent `check` until it has a result, through outages, compactions and restores. */
export async function waitUntil<Result>(
  client: KeyspaceClient,
  scope: CallScope,
  check: (options: WriteOptions) => Promise<{ readonly result: Result } | Change>,
): Promise<Result> {
  scope.throwIfDone();
  // A misconfiguration is reported at once, unless it appears during the wait.
  let outcome = await retryTransient(scope, check, "overloaded");
  while (!("result" in outcome)) {
    await waitForChange(client, outcome, scope);
    outcome = await retryThroughOutage(scope, check);
  }
  return outcome.result;
}

/** Resolves when the caller must read again. Throws when the scope is done, and after a permanent error. */
export async function waitForChange(
  client: KeyspaceClient,
  { after, watches, isRelevant = () => true }: Change,
  scope: CallScope,
): Promise<void> {
  const watchers = watches.map((options) =>
    client.watch({ ...options, after, reportsResume: true }),
  );
  try {
    await scope.race(Promise.race(watchers.map((watcher) => waitForEvent(watcher, isRelevant))));
  } catch (error) {
    scope.throwIfDone();
    await pauseAfterWatchError(error, scope);
  } finally {
    for (const watcher of watchers) watcher.cancel();
  }
  scope.throwIfDone();
}

/** Rethrows the error unless a new read and a new watch can succeed. */
export async function pauseAfterWatchError(error: unknown, scope: CallScope): Promise<void> {
  if (error instanceof WatchCompactedError || isTransient(error))
    return scope.sleep(RETRY_DELAY_MS);
  if (!isTransient(error, ...OUTAGE_ERRORS) && !isMemoryRefusal(error)) throw error;
  return scope.sleep(REFUSED_DELAY_MS);
}

function isMemoryRefusal(error: unknown): boolean {
  return error instanceof EtcdError && error.message.startsWith(MEMORY_REFUSAL);
}

/** Also resolves when the watch resumes, because the headers of a restored etcd cluster may show no sign of it. */
async function waitForEvent(
  watcher: Watcher,
  isRelevant: (event: Event) => boolean,
): Promise<void> {
  let streams = 0;
  for await (const { created, events } of watcher) {
    if ((created && ++streams > 1) || events.some(isRelevant)) return;
  }
}
