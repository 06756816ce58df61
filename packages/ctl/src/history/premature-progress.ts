/**
 * Works around etcd 3.4 before 3.4.25 and 3.5 before 3.5.8, which send progress notifications before a watch has caught
 * up. Trusting them would lose events, so progress is never requested from these versions.
 *
 * etcd catches up all unsynced watchers in one periodic pass (a sync round). The first event on a second unsynced watch
 * therefore signals that a round has run.
 */
import { WatchCompactedError, type Watcher } from "@kvorum/client";
import { type KeyRange, type KeyValue, Maintenance } from "@kvorum/proto";
import { fromKeyRange } from "../input/key-range.ts";
import type { Store } from "../keyspace/pages.ts";
import { pause } from "../io/pause.ts";

const ROUND_MS = 100;
/** A response may be in flight for several rounds. */
const IDLE_ROUNDS = 5;
/** The first patch release with the fix, by minor version. */
const FIRST_FIXED_PATCH: Readonly<Record<string, number>> = { "3.4": 25, "3.5": 8 };

export async function hasPrematureProgress({ client, call }: Store): Promise<boolean> {
  const { version } = await call((options) => client.call(Maintenance.status, {}, options));
  const [major, minor, patch] = version.split(".");
  return Number.parseInt(patch ?? "", 10) < (FIRST_FIXED_PATCH[`${major}.${minor}`] ?? 0);
}

export interface BoundedWatch {
  readonly store: Store;
  readonly range: KeyRange;
  /** The last requested revision. */
  readonly to: number;
  readonly watcher: Watcher;
  /** The revision of the last event, updated by the consumer of the watch. */
  readonly progress: { readonly revision: number; readonly isDone: boolean };
}

/** Returns an existing key, preferably from the range. A watch from its mod revision starts unsynced. */
async function findAnyKey({ client, call }: Store, range: KeyRange): Promise<KeyValue | undefined> {
  for (const keys of [range, fromKeyRange("")]) {
    try {
      const request = { ...keys, limit: 1, keysOnly: true };
      const { kvs } = await call((options) => client.kv.range(request, options));
      if (kvs[0] !== undefined) return kvs[0];
    } catch {
      // The user may lack permission to read outside the range.
    }
  }
  return undefined;
}

/** Resolves when the server has served its unsynced watchers. */
async function waitForSyncRound(store: Store, range: KeyRange): Promise<void> {
  const kv = await findAnyKey(store, range);
  if (kv === undefined) return pause(ROUND_MS);
  using watcher = store.client.watch({ key: kv.key, startRevision: kv.modRevision });
  try {
    for await (const { events } of watcher) if (events.length > 0) return;
  } catch (error) {
    if (!(error instanceof WatchCompactedError)) throw error;
  }
}

/** True if a key in the range was last modified after the last received event, at or before revision `to`. */
async function hasPendingEvents({ store, range, to, progress }: BoundedWatch): Promise<boolean> {
  const bounds = { minModRevision: progress.revision + 1, maxModRevision: to };
  const request = { ...range, ...bounds, limit: 1, keysOnly: true };
  const { kvs } = await store.call((options) => store.client.kv.range(request, options));
  return kvs.length > 0;
}

/** Cancels a watch once no event has arrived for several rounds and none can be missing. */
export async function cancelWhenIdle(watch: BoundedWatch): Promise<void> {
  const { store, range, to, watcher, progress } = watch;
  try {
    for (let [idleRounds, last] = [0, 0]; !progress.isDone; last = progress.revision) {
      await waitForSyncRound(store, range);
      idleRounds = progress.revision === last ? idleRounds + 1 : 0;
      const isCaughtUp =
        progress.revision >= to || (idleRounds >= IDLE_ROUNDS && !(await hasPendingEvents(watch)));
      if (isCaughtUp) return;
    }
  } finally {
    watcher.cancel();
  }
}
