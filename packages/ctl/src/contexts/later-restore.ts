/** Tells a restored member from a wrong endpoint, because both report another cluster ID. */
import { isLaterRestore, isRestoredTerm, type Member } from "@kvorum/proto";
import { kvorumctl } from "../advice/suggested-command.ts";
import { hasAddress } from "./address.ts";
import type { Probe } from "./probe.ts";

export interface KnownCluster {
  readonly id: bigint;
  /** Some of these may lead to other clusters. */
  readonly endpoints: readonly string[];
  /** The member list, if the caller has it. A probe sends no password, so it may be denied the list. */
  readonly members?: readonly Member[] | undefined;
  readonly openProbe: (endpoint: string) => Promise<Probe>;
  readonly timeoutMs: number;
}

async function isRestoreOf(cluster: KnownCluster, endpoint: string): Promise<boolean> {
  const { id, endpoints, openProbe, timeoutMs } = cluster;
  using stack = new DisposableStack();
  const open = async (url: string): Promise<Probe> => stack.use(await openProbe(url));
  const rival = await open(endpoint);
  const others = await Promise.all(endpoints.filter((url) => url !== endpoint).map(open));

  const { clusterId, raftTerm } = await rival.identify(timeoutMs);
  if (clusterId === id || !isRestoredTerm(raftTerm)) return false;
  const own = await Promise.any(
    others.map(async (probe) => {
      const identity = await probe.identify(timeoutMs);
      if (identity.clusterId !== id) throw new Error("cluster ID mismatch");
      return { ...identity, probe };
    }),
  );
  if (!isLaterRestore(raftTerm, own.raftTerm)) return false;
  const members = cluster.members ?? (await own.probe.members(timeoutMs).catch(() => undefined));
  if (members === undefined) return true;
  if (members.some(({ clientURLs }) => hasAddress(clientURLs, endpoint))) return true;
  const sourceIds = await rival.readSourceMemberIds(timeoutMs);
  return members.some(({ ID }) => sourceIds.includes(ID.toString(16)));
}

/** Resolves to undefined unless `endpoint` was restored later, at the address of a member or from the cluster's backup. */
export async function describeLaterRestore(
  cluster: KnownCluster,
  endpoint: string,
): Promise<string | undefined> {
  if (!(await isRestoreOf(cluster, endpoint).catch(() => false))) return undefined;
  return formatLaterRestore(cluster.id, endpoint);
}

export function formatLaterRestore(olderId: bigint, endpoint: string): string {
  return (
    `two clusters are running: ${endpoint} serves a restored cluster, and cluster ${olderId.toString(16)} ` +
    `is older; for details: ${kvorumctl("status").toString()}`
  );
}
