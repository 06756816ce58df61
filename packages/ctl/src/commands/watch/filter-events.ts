import type { WatchResponse } from "@kvorum/proto";
import type { KeyGlob } from "../../input/key-glob.ts";

/** Omits a response without a matching event, because it would be printed as a progress notification. */
export async function* filterEvents(
  responses: AsyncIterable<WatchResponse>,
  glob: KeyGlob,
): AsyncGenerator<WatchResponse, void, void> {
  for await (const response of responses) {
    const events = response.events.filter(({ kv }) => kv !== undefined && glob.matches(kv.key));
    if (events.length > 0 || response.events.length === 0) yield { ...response, events };
  }
}
