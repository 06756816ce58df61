/** Detects that the endpoints of a save lead both to a cluster and to a later restore of it. */
import { EtcdError, EtcdErrors, type Member } from "@kvorum/proto";
import { describeLaterRestore } from "../../../contexts/later-restore.ts";
import type { Session } from "../../../session/session.ts";
import type { Survey } from "./choose-source.ts";
import { isSourceFailure } from "./source-error.ts";

export interface ListedCluster {
  readonly id: bigint;
  readonly members: readonly Member[];
}

/** Resolves to an explanation for each endpoint that serves a later restore of `cluster`. */
export async function findRestores(
  { endpoints, openProbe }: Pick<Session, "endpoints" | "openProbe">,
  cluster: ListedCluster | undefined,
  { sources, failures }: Survey,
  timeoutMs: number,
): Promise<ReadonlyMap<string, string>> {
  const found = new Map<string, string>();
  if (cluster === undefined || openProbe === undefined) return found;
  const foreign = sources.filter(({ status }) => status.clusterId !== cluster.id.toString(16));
  // A restored member reports no status to a caller with the older cluster's token.
  const refusals = [...failures].filter(
    ([, error]) =>
      error instanceof EtcdError &&
      (!isSourceFailure(error) || error.is(EtcdErrors.clusterIdMismatch)),
  );
  for (const endpoint of [
    ...foreign.map((source) => source.endpoint),
    ...refusals.map(([url]) => url),
  ]) {
    const text = await describeLaterRestore(
      { ...cluster, endpoints, openProbe, timeoutMs },
      endpoint,
    );
    if (text !== undefined) found.set(endpoint, text);
  }
  return found;
}
