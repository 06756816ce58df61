/** Names the commands that take an unfinished migration forward or back. */
import { getEtcdMinor } from "@kvorum/proto";
import { findVersionProblems, listEtcdMembers } from "../../diagnosis/checks/migration.ts";
import { type ClusterState, isMigrating } from "../../diagnosis/observations.ts";

const HOST_COMMAND = "ssh {host} sudo kvorumctl migrate";

export const DOWN_ADVICE: string =
  "If a switch or a revert was interrupted, each host finishes or undoes it by itself, which can take a minute. " +
  "Then repeat the cluster roll. If a member stays down, run sudo kvorumctl migrate switch or migrate revert on its host.";

function mustStopTogether(state: ClusterState): boolean {
  if (findVersionProblems(state, "voter").length > 0) return true;
  return state.members.some(({ about }) => {
    const { ignoredPeers, etcdVersion } = about?.migration ?? {};
    return (
      ignoredPeers !== undefined ||
      (etcdVersion !== undefined && getEtcdMinor(etcdVersion) === undefined)
    );
  });
}

/** Returns nothing if all voters respond and run the same product. */
export function listNextCommands(state: ClusterState): string[] {
  const { members } = state;
  const isAnyDown = members.some(({ status, hasStarted }) => hasStarted && "missing" in status);
  const hasEtcd = listEtcdMembers(state).length > 0;
  const advice = isAnyDown && (hasEtcd || isMigrating(state)) ? [DOWN_ADVICE] : [];
  const hasConverted = members.some(({ about }) => about?.migration?.isShadow === false);
  if (!hasConverted || !(hasEtcd || isAnyDown)) return advice;
  const together = mustStopTogether(state) ? " --all-at-once" : "";
  const hasDowntime = together !== "" || members.filter(({ isLearner }) => !isLearner).length < 3;
  const roll = `kvorumctl cluster roll${together}${hasDowntime ? " --allow-downtime" : ""} -- ${HOST_COMMAND}`;
  return [
    `To continue under systemd: ${roll} switch${together}`,
    `To go back: ${roll} revert`,
    ...advice,
  ];
}
