/** `watch --diff` and `watch --time`: events in the words of `history`. */
import { type Event, Origin, type WatchResponse } from "@kvorum/proto";
import type { CommandContext } from "../../command.ts";
import type { Store } from "../../keyspace/pages.ts";
import { changeJson, changeLine, changePatch } from "../../history/change-text.ts";
import { EventTimes } from "./event-times.ts";
import { type Change, changeOf } from "../../history/history.ts";
import { loadValueDiff } from "../../history/value-diff.ts";

export type ResponsePrinter = (response: WatchResponse) => Promise<void>;

/** The printer that the flags `diff` and `time` ask for. */
export async function changePrinter(
  { flags, print }: CommandContext,
  store: Store,
): Promise<ResponsePrinter> {
  const compare = flags.bool("diff") ? await loadValueDiff() : undefined;
  const times = flags.bool("time") ? new EventTimes(store) : undefined;
  const timed = async (event: Event): Promise<Change> => {
    const change = changeOf(event);
    const time = await times?.timeOf(change.revision);
    return time === undefined ? change : { ...change, origin: Origin.create({ time }) };
  };
  return async (response) => {
    if (response.created) times?.begin(response.header?.revision ?? 0);
    for (const event of response.events) {
      const change = await timed(event);
      await print({
        kind: "listing",
        lines: (style) =>
          compare === undefined
            ? [changeLine(change, 0, style)]
            : changePatch(change, compare, style),
        json: () => changeJson(change),
      });
    }
  };
}
