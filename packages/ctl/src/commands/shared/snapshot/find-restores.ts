/** Detects that the endpoints of a save lead both to a cluster and to a later restore of it. */
import {
  EtcdError,
  EtcdErrors,
  isLaterRestore,
  isPendingRestore,
  type Member,
} from "@kvorum/proto";
import { tlsOptions } from "../../../connection/client-options.ts";
import { hasAddress } from "../../../contexts/address.ts";
import { describeLaterRestore, formatLaterRestore } from "../../../contexts/later-restore.ts";
import { readLocalReport } from "../../../diagnosis/local-view.ts";
import { requestPage } from "../../../diagnosis/member-http.ts";
import type { Session } from "../../../session/session.ts";
import type { Survey } from "./choose-source.ts";
import { isSourceFailure } from "./source-error.ts";

export interface ListedCluster {
  readonly id: bigint;
  readonly raftTerm: number;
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

/** Asks the failed endpoints over HTTP, because a member serves no gRPC until it has had a quorum. Sends no password. */
export async function findStartingRestore(
  { flags }: Pick<Session, "flags">,
  cluster: ListedCluster | undefined,
  { failures }: Survey,
  timeoutMs: number,
): Promise<string | undefined> {
  if (cluster === undefined || failures.size === 0) return undefined;
  const options = { tls: await tlsOptions(flags), timeoutMs: Math.ceil(timeoutMs) };
  const ids = cluster.members.map(({ ID }) => ID);
  const examine = async (endpoint: string): Promise<string[]> => {
    const request = (path: string) => requestPage(endpoint, path, options);
    const report = await readLocalReport(request, undefined, { shouldRead: false });
    if ("missing" in report) return [];
    const { status, about } = report.value;
    if (status.header?.clusterId === cluster.id) return [];
    const isListed = cluster.members.some(({ clientURLs }) => hasAddress(clientURLs, endpoint));
    const isRestored =
      (isListed && isLaterRestore(status.raftTerm, cluster.raftTerm)) ||
      isPendingRestore(status.raftTerm, about?.restore?.sourceMemberIds, ids);
    return isRestored ? [formatLaterRestore(cluster.id, endpoint)] : [];
  };
  return (await Promise.all([...failures.keys()].map(examine))).flat()[0];
}
