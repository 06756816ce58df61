/** `get --at`: returns the result that `get` would have returned at an earlier time or revision. */
import {
  EtcdErrors,
  hasStatus,
  type KeyValue,
  type RangeRequest,
  type RangeResponse,
} from "@kvorum/proto";
import type { CommandContext } from "../../command.ts";
import { commandError } from "../../ctl-error.ts";
import { openHistory } from "../../history/open-history.ts";
import { readHeader } from "../../keyspace/pages.ts";
import { type Select, selectInMemory } from "./select-keys.ts";
import { IncompleteRanges } from "../../history/incomplete-ranges.ts";
import { parseTimeFlag } from "../shared/time-flag.ts";

/** Calls `read` at the revision. Falls back to the history if that revision is compacted or versions were purged. */
export async function readAt(
  { flags, io, session }: CommandContext,
  request: RangeRequest,
  read: (request: RangeRequest) => Promise<RangeResponse>,
  select: Select = selectInMemory(request),
): Promise<RangeResponse> {
  const store = await session();
  const history = await openHistory(store, request);
  const { revision } = await history.resolve(parseTimeFlag("at", flags.string("at")));
  try {
    if (await history.isComplete(request, revision)) return await read({ ...request, revision });
  } catch (error) {
    if (!hasStatus(error, EtcdErrors.compacted)) throw error;
  }
  const incomplete = new IncompleteRanges(revision);
  // The history would apply the request's limit before the keys are filtered, sorted and counted.
  const { key, rangeEnd } = request;
  async function* pages(): AsyncGenerator<readonly KeyValue[]> {
    for await (const { kvs } of incomplete.track(history.pages({ key, rangeEnd }, { revision })))
      yield kvs;
  }
  const response = await select(pages());
  if (incomplete.warning !== undefined) {
    if (response.count === 0) throw commandError(incomplete.warning);
    if (request.rangeEnd.length > 0) {
      io.err(`Warning: ${incomplete.warning}, so keys may be missing\n`);
    }
  }
  return { ...response, header: await readHeader(store, key) };
}
