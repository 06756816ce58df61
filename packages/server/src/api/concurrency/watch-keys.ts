import { addAbortListener } from "node:events";
import { WatchCreateRequest, type WatchResponse } from "@kvorum/proto";
import { isLazy, type LongMessage } from "../../base/lib/long-message.ts";
import { readEvents } from "../../base/lib/read-events.ts";
import type { WatchInterface } from "../../member/interfaces.ts";

/**
 * Yields events for the given watchers, one response at a time. The member sends the next response only after
 * the previous one is consumed, so nothing is buffered here. Returns on abort, if the required revision has
 * been compacted, or if the client's access has changed. The caller then reads the keys again, which checks its access.
 */
export async function* watchKeys(
  member: WatchInterface,
  watchers: readonly Partial<WatchCreateRequest>[],
  signal: AbortSignal,
): AsyncGenerator<Pick<WatchResponse, "header" | "events">, void, void> {
  let next = Promise.withResolvers<[WatchResponse?, (Uint8Array | LongMessage | undefined)?]>();
  const stop = (): void => next.resolve([]);
  let isRevoked = false;
  const stream = member.openWatchStream({
    send(response, encoded) {
      next.resolve([response, encoded]);
      return false;
    },
    onRevoked() {
      isRevoked = true;
      stop();
    },
  });
  using _listener = addAbortListener(signal, stop);
  try {
    for (const watcher of watchers) {
      stream.create(WatchCreateRequest.create(watcher), () => undefined);
    }
    while (!signal.aborted && !isRevoked) {
      const [response, encoded] = await next.promise;
      if (response === undefined || response.canceled) return;
      next = Promise.withResolvers();
      if (isLazy(encoded)) {
        try {
          for await (const event of readEvents(encoded))
            yield { header: response.header, events: [event] };
        } catch {
          // As after a compaction, the caller reads the keys again.
          return;
        }
      } else {
        yield response;
      }
      stream.resume();
    }
  } finally {
    stream.close();
  }
}
