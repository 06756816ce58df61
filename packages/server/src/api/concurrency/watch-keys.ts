import { WatchCreateRequest, type WatchResponse } from "@kvorum/proto";
import { createDeferred } from "../../lib/deferred.ts";
import type { WatchInterface } from "../../member/interfaces.ts";

/**
 * Yields events for the given watchers, one response at a time. The member sends the next response only after
 * the previous one is consumed, so nothing is buffered here. Returns on abort or if the required revision has
 * been compacted.
 */
export async function* watchKeys(
  member: WatchInterface,
  watchers: readonly Partial<WatchCreateRequest>[],
  signal: AbortSignal,
): AsyncGenerator<WatchResponse, void, void> {
  let next = createDeferred<WatchResponse | undefined>();
  const stop = (): void => next.resolve(undefined);
  const stream = member.openWatchStream({
    send(response) {
      next.resolve(response);
      return false;
    },
  });
  signal.addEventListener("abort", stop);
  try {
    for (const watcher of watchers) {
      stream.create(WatchCreateRequest.create(watcher), () => undefined);
    }
    while (!signal.aborted) {
      const response = await next.promise;
      if (response === undefined || response.canceled) return;
      next = createDeferred();
      yield response;
      stream.resume();
    }
  } finally {
    signal.removeEventListener("abort", stop);
    stream.close();
  }
}
