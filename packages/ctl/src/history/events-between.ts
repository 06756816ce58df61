/**
 * Streams the events of a key range between two revisions. A watch never ends, so progress requests detect completion.
 */
import type { Event } from "@kvorum/proto";
import type { KeyRange } from "../input/key-range.ts";
import type { Store } from "../keyspace/pages.ts";
import { hasPrematureProgress, cancelWhenIdle } from "./premature-progress.ts";

const PROGRESS_INTERVAL_MS = 100;

/** Throws WatchCompactedError if `from` is compacted. */
export async function* eventsBetween(
  store: Store,
  range: KeyRange,
  [from, to]: readonly [from: number, to: number],
): AsyncGenerator<Event, void, void> {
  if (from > to) return;
  const watcher = store.client.watch({ ...range, startRevision: from, prevKv: true });
  const progress = { revision: from - 1, isDone: false };
  const isProgressUnreliable = await hasPrematureProgress(store);
  const idleCancellation = isProgressUnreliable
    ? cancelWhenIdle({ store, range, to, watcher, progress })
    : undefined;
  idleCancellation?.catch(() => undefined); // It is awaited below, unless the watch fails first.
  const requestProgress = (): void => void (isProgressUnreliable || watcher.requestProgress());
  requestProgress();
  const timer = setInterval(requestProgress, PROGRESS_INTERVAL_MS);
  try {
    for await (const { created, events, header } of watcher) {
      for (const event of events) {
        const revision = event.kv?.modRevision ?? 0;
        if (revision > to) return;
        yield event;
        progress.revision = revision;
      }
      const isProgress = !created && events.length === 0 && !isProgressUnreliable;
      if (isProgress && (header?.revision ?? 0) >= to) return;
    }
    await idleCancellation;
  } finally {
    progress.isDone = true;
    clearInterval(timer);
    watcher.cancel();
  }
}
