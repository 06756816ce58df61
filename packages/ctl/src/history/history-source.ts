/** Members differ in how far back their history reaches: one that has joined by snapshot may still be fetching it. */
import type { Reach } from "@kvorum/proto";
import type { Store } from "../keyspace/pages.ts";

export interface HistorySource {
  readonly reach: Pick<Reach, "revision" | "time">;
  /** Undefined if any member will do. */
  readonly endpoint: string | undefined;
}

/** A member that is down must not delay every command by the whole timeout. */
const WAIT_MS = 2000;

/** Asks for a key, because the user may read no other. */
export async function longestHistory(
  { client, call }: Store,
  key: Uint8Array,
): Promise<HistorySource> {
  const ask = async (
    endpoint: string | undefined,
    signal?: AbortSignal,
  ): Promise<HistorySource> => {
    const target = { ...(endpoint !== undefined && { endpoint }), ...(signal && { signal }) };
    const { reach } = await call((limits) =>
      client.history.rangeAt({ key, keysOnly: true }, { ...limits, ...target }),
    );
    return { reach: reach ?? { revision: 0, time: 0 }, endpoint };
  };
  const first = await ask(undefined);
  if (client.endpoints.length === 1) return first;
  const enough = new AbortController();
  const timer = setTimeout(() => enough.abort(), WAIT_MS);
  const answers = await Promise.all(
    client.endpoints.map(async (endpoint) => {
      const answer = await ask(endpoint, enough.signal).catch(() => undefined);
      if (answer?.reach.revision === 0) enough.abort();
      return answer ?? [];
    }),
  );
  clearTimeout(timer);
  return answers.flat().toSorted((a, b) => a.reach.revision - b.reach.revision)[0] ?? first;
}
