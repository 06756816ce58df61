/** Detects a restore that lacked the cluster's flags, whose member would serve as a cluster of its own. */
import type { Log } from "../../env/env.ts";
import type { InitialMember } from "../../lib/initial-cluster.ts";
import type { Member } from "../../membership/member.ts";
import { type FoundingOptions, PROBE_TIMEOUT_MS, StartError } from "./founding.ts";
import { HOW_TO_RESTORE } from "./rejoin.ts";

/**
 * For the first start after a restore. Rejects with StartError if `--initial-cluster` names a member that the restored
 * cluster lacks, and that runs in another. If it does not run, this only warns: operators also restore one member, keep
 * its flags, and add the others.
 */
export async function checkRestoredMembership(
  restored: { readonly clusterId: bigint; readonly members: readonly Member[] },
  { name, initialCluster, fetchMembership }: FoundingOptions,
  log: Pick<Log, "warn">,
): Promise<void> {
  const isRestored = (listed: InitialMember): boolean =>
    restored.members.some(
      (member) =>
        member.name === listed.name || member.peerURLs.some((url) => listed.peerURLs.includes(url)),
    );
  const missing = initialCluster.filter((listed) => listed.name !== name && !isRestored(listed));
  if (missing.length === 0) return;
  const problem = `the snapshot was restored without ${missing.map((member) => member.name).join(", ")} of --initial-cluster`;
  const probe = async (url: string): Promise<void> => {
    const remote = await fetchMembership(url, PROBE_TIMEOUT_MS);
    if (remote === undefined) return;
    // Members that are each restored with the default flags share a cluster id, but every one is alone.
    if (remote.clusterId === restored.clusterId && remote.members.length > 1) return;
    throw new StartError(`${problem}, and ${url} runs as a separate cluster: ${HOW_TO_RESTORE}`);
  };
  await Promise.all(missing.flatMap(({ peerURLs }) => peerURLs).map(probe));
  log.warn(`${problem}; the restored membership applies`, {
    "restored-members": restored.members.map((member) => member.name),
    remedy: `if that is a mistake, ${HOW_TO_RESTORE}`,
  });
}
