/**
 * Selects the member with the longest history. A member that joined from a snapshot may still be backfilling its
 * history.
 */
import type { KeyRange, Reach } from "@kvorum/proto";
import type { Store } from "../keyspace/pages.ts";
import { backOff } from "../keyspace/back-off.ts";

export interface HistorySource {
  readonly reach: Pick<Reach, "revision" | "time" | "restricted">;
  /** Undefined if any member can be used. */
  readonly endpoint: string | undefined;
}

/** Keeps a member that is down from delaying every command by the full timeout. Twice the latency of the first probe is added, for new connections. */
const PROBE_TIMEOUT_MS = 2000;

/** No change matches these bounds, so a probe reads no values. */
const NO_REVISIONS = { fromRevision: Number.MAX_SAFE_INTEGER, toRevision: 1 };

/** Probes with `range`, because the start of the history depends on the user's permissions for it. */
export async function findLongestHistory(
  {
    client,
    call,
    endpoints = client.endpoints,
    own,
  }: Store & {
    readonly endpoints?: readonly string[];
    readonly own?: { readonly endpoints: readonly string[] } | undefined;
  },
  { key, rangeEnd }: KeyRange,
): Promise<HistorySource> {
  const probe = async (
    endpoint: string | undefined,
    signal?: AbortSignal,
  ): Promise<HistorySource> => {
    const target = { ...(endpoint !== undefined && { endpoint }), ...(signal && { signal }) };
    const request = { key, rangeEnd, ...NO_REVISIONS };
    const reach = await call(async (options) => {
      let found: Reach | undefined;
      for await (const part of client.history.changes(request, { ...options, ...target })) {
        found ??= part.reach;
      }
      return found;
    });
    return { reach: reach ?? { revision: 0, time: 0, restricted: false }, endpoint };
  };
  const controller = new AbortController();
  const ask = async (endpoint: string): Promise<HistorySource[]> => {
    const response = await probe(endpoint, controller.signal).catch(() => undefined);
    if (response?.reach.revision === 0) controller.abort();
    return response ? [response] : [];
  };
  // A context's own endpoints suffice, so a learned member that this host cannot reach causes no delay.
  const early = new Map(own?.endpoints.map((endpoint) => [endpoint, ask(endpoint)]));
  void Promise.all(early.values()).then((found) =>
    found.flat().length === own?.endpoints.length ? controller.abort() : undefined,
  );
  let startMs = 0;
  const first = await backOff(() => {
    startMs = performance.now();
    return probe(undefined);
  }).catch((error: unknown) => {
    controller.abort();
    throw error;
  });
  if (endpoints.length === 1) return first;
  const timeoutMs = PROBE_TIMEOUT_MS + 2 * (performance.now() - startMs);
  using _timer = setTimeout(() => controller.abort(), timeoutMs);
  const responses = await Promise.all(
    endpoints.map((endpoint) => early.get(endpoint) ?? ask(endpoint)),
  );
  return responses.flat().toSorted((a, b) => a.reach.revision - b.reach.revision)[0] ?? first;
}
