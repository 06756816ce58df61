import type { Event } from "@kvorum/proto";
import type { CallScope } from "../transport/call-scope.ts";
import type { Namespace } from "../namespace.ts";
import type { Watcher, WatchOptions } from "../rpc/watcher.ts";
import { throwUnlessPassing } from "./throw-unless-passing.ts";

const PAUSE_MS = 100;

/**
 * Resolves after the first event of any of the watches, when the scope ends, or when a watch failed for a
 * passing reason. The caller reads again in any case.
 */
export async function waitForChange(
  client: Namespace,
  watches: readonly WatchOptions[],
  scope: CallScope,
): Promise<void> {
  const watchers = watches.map((options) => client.watch({ ...options, hasLeader: true }));
  const cancel = (): void => {
    for (const watcher of watchers) watcher.cancel();
  };
  const forget = scope.onEnd(cancel);
  try {
    await Promise.race(watchers.map(firstEvent));
  } catch (thrown) {
    throwUnlessPassing(thrown);
    await scope.sleep(PAUSE_MS);
  } finally {
    forget();
    cancel();
  }
}

/** Undefined when the watcher is canceled. */
async function firstEvent(watcher: Watcher): Promise<Event | undefined> {
  for await (const { events } of watcher) {
    if (events[0] !== undefined) return events[0];
  }
  return undefined;
}
