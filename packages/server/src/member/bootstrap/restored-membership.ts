/**
 * Detects a restore that was run without the cluster's `--initial-cluster` flags. Such a restore leaves the member in a
 * separate cluster.
 */
import { sharesUrl } from "@kvorum/proto";
import type { Log } from "../../base/env/env.ts";
import type { InitialMember } from "../../base/lib/initial-cluster.ts";
import type { ClusterMember } from "../../store/membership/member.ts";
import { type BootstrapOptions, PROBE_MARGIN_MS, StartError } from "./bootstrap.ts";
import { HOW_TO_RESTORE } from "./recovery-hints.ts";

/**
 * Call on the first start after a restore. Rejects with StartError if `--initial-cluster` lists a member that is
 * missing from the restored cluster and is running in another one. If that member is not running, logs only a warning,
 * because an operator may restore one member with unchanged flags and add the others later.
 */
export async function checkRestoredMembership(
  restored: { readonly clusterId: bigint; readonly members: readonly ClusterMember[] },
  { name, initialCluster, initialState, fetchMembership }: BootstrapOptions,
  log: Pick<Log, "warn">,
): Promise<void> {
  const isRestored = (listed: InitialMember): boolean =>
    restored.members.some(
      (member) => member.name === listed.name || sharesUrl(member.peerURLs, listed.peerURLs),
    );
  const missing = initialCluster.filter((listed) => listed.name !== name && !isRestored(listed));
  if (missing.length === 0) return;
  const problem = `the snapshot was restored without ${missing.map((member) => member.name).join(", ")} of --initial-cluster`;
  const probe = async (url: string): Promise<void> => {
    const remote = await fetchMembership(url, PROBE_MARGIN_MS);
    if (remote === undefined) return;
    // Members restored with the default flags share a cluster ID, but each forms a single-member cluster.
    if (remote.clusterId === restored.clusterId && remote.members.length > 1) return;
    throw new StartError(`${problem}, and ${url} runs as a separate cluster: ${HOW_TO_RESTORE}`);
  };
  await Promise.all(missing.flatMap(({ peerURLs }) => peerURLs).map(probe));
  // With --auto-join, one member restores and the others join it.
  if (initialState !== undefined) return;
  log.warn(`${problem}; using the restored membership`, {
    "restored-members": restored.members.map((member) => member.name),
    remedy: `if this is unintended, ${HOW_TO_RESTORE}`,
  });
}
