/** `get --at`: returns the result that `get` would have returned at an earlier time or revision. */
import {
  EtcdError,
  EtcdErrors,
  type KeyValue,
  type RangeRequest,
  type RangeResponse,
} from "@kvorum/proto";
import type { CommandContext } from "../../command.ts";
import { CtlError } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { openHistory } from "../../history/open-history.ts";
import { selectKeys } from "./select-keys.ts";
import { IncompleteRanges } from "../../history/incomplete-ranges.ts";
import { whenFlag } from "../shared/time-flag.ts";

/**
 * Calls `read` at the revision. Falls back to the history if that revision is compacted or versions were
 * purged.
 */
export async function readAt(
  { flags, host, session }: CommandContext,
  request: RangeRequest,
  read: (request: RangeRequest) => Promise<RangeResponse>,
): Promise<RangeResponse> {
  const store = await session();
  const history = await openHistory(store, request);
  const { revision } = await history.resolve(whenFlag("at", flags.string("at")));
  try {
    if (await history.isComplete(request, revision)) return await read({ ...request, revision });
  } catch (error) {
    if (!(error instanceof EtcdError) || !error.is(EtcdErrors.compacted)) throw error;
  }
  const kvs: KeyValue[] = [];
  const unknown = new IncompleteRanges(revision);
  for await (const page of unknown.track(history.pages(request, { revision }))) {
    for (const kv of page.kvs) kvs.push(kv);
  }
  if (unknown.text !== undefined) {
    if (kvs.length === 0) throw new CtlError(ExitCode.error, unknown.text);
    if (request.rangeEnd.length > 0) host.err(`Warning: ${unknown.text}, so keys may be missing\n`);
  }
  const { key } = request;
  const { header } = await store.call((limits) =>
    store.client.kv.range({ key, keysOnly: true }, limits),
  );
  return { ...selectKeys(kvs, request), header };
}
