import {
  type Event,
  type KeyRange,
  type KeyValue,
  prefixRange,
  queueBefore,
  toKeyRange,
  WatchCreateRequest_FilterType,
} from "@kvorum/proto";
import type { KeyspaceClient } from "../rpc/keyspace-client.ts";
import type { Watcher, WatchOptions } from "../rpc/watcher.ts";
import type { CallScope } from "../transport/call-scope.ts";
import type { CallOptions } from "../transport/options.ts";
import { keyToString } from "./keys.ts";
import { throwUnlessTransient, RETRY_DELAY_MS } from "./retry.ts";

/**
 * The timeout and signal for the whole wait. Without a timeout the wait is unlimited, regardless of the client's
 * default.
 */
export type WaitOptions = Pick<CallOptions, "timeoutMs" | "signal">;

/**
 * Waits until no key under `prefix` is older than `createRevision`. Watches only the newest of the older keys, so that
 * a deletion wakes only one waiter. After that key is deleted, reads the queue again, because older keys may remain.
 * Throws when the scope is done.
 */
export async function waitForDeletes(
  client: KeyspaceClient,
  prefix: Uint8Array,
  createRevision: number,
  scope: CallScope,
): Promise<void> {
  const newest = queueBefore(prefix, createRevision);
  for (;;) {
    scope.throwIfDone();
    const { kvs, header } = await client.kv.range(newest, scope.callOptions());
    const [predecessor] = kvs;
    if (predecessor === undefined) return;
    await waitForDelete(client, predecessor, header?.revision ?? 0, scope);
  }
}

/**
 * Waits until fewer than `limit` keys under `prefix` are older than `createRevision`. Any of them may be deleted next,
 * so every waiter watches all deletions, but reads the queue only once. Throws when the scope is done.
 */
export async function waitForPermit(
  client: KeyspaceClient,
  prefix: Uint8Array,
  { createRevision, limit }: { readonly createRevision: number; readonly limit: number },
  scope: CallScope,
): Promise<void> {
  const older = { ...queueBefore(prefix, createRevision), limit: 0, keysOnly: true };
  for (;;) {
    scope.throwIfDone();
    const { kvs, header } = await client.kv.range(older, scope.callOptions());
    const remaining = new Set(kvs.map(({ key }) => keyToString(key)));
    if (remaining.size < limit) return;
    const range = prefixRange(prefix);
    for await (const key of deletedKeys(client, range, header?.revision ?? 0, scope)) {
      remaining.delete(keyToString(key));
      if (remaining.size < limit) return;
    }
  }
}

/** Resolves after the deletion, or when the watch failed and the caller must read again. */
export async function waitForDelete(
  client: KeyspaceClient,
  { key }: KeyValue,
  revision: number,
  scope: CallScope,
): Promise<void> {
  const deletions = deletedKeys(client, toKeyRange(key), revision, scope);
  await deletions.next();
  await deletions.return();
}

/**
 * Yields the keys of the range that are deleted after `revision`. Stops when the scope is done or after a
 * transient watch error, in which case the caller must read again.
 */
async function* deletedKeys(
  client: KeyspaceClient,
  range: KeyRange,
  revision: number,
  scope: CallScope,
): AsyncGenerator<Uint8Array, void, void> {
  const filters = [WatchCreateRequest_FilterType.NOPUT];
  const startRevision = revision + 1;
  const watcher = client.watch({ ...range, startRevision, filters });
  const unsubscribe = scope.onEnd(() => watcher.cancel());
  try {
    for await (const { kv } of watcher.events()) {
      if (kv !== undefined) yield kv.key;
    }
  } catch (thrown) {
    throwUnlessTransient(thrown);
    await scope.sleep(RETRY_DELAY_MS);
  } finally {
    unsubscribe();
  }
}

/**
 * Resolves after the first event of any watch, when the scope is done, or after a transient watch error. The
 * caller must read again in every case.
 */
export async function waitForChange(
  client: KeyspaceClient,
  watches: readonly WatchOptions[],
  scope: CallScope,
): Promise<void> {
  const watchers = watches.map((options) => client.watch(options));
  const cancel = (): void => {
    for (const watcher of watchers) watcher.cancel();
  };
  const unsubscribe = scope.onEnd(cancel);
  try {
    await Promise.race(watchers.map(firstEvent));
  } catch (thrown) {
    throwUnlessTransient(thrown);
    await scope.sleep(RETRY_DELAY_MS);
  } finally {
    unsubscribe();
    cancel();
  }
}

/** Resolves to undefined if the watcher is canceled. */
async function firstEvent(watcher: Watcher): Promise<Event | undefined> {
  for await (const { events } of watcher) {
    if (events[0] !== undefined) return events[0];
  }
  return undefined;
}
