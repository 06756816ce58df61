/** Names the commands that take an unfinished migration forward or back. */
import { getEtcdMinor } from "@kvorum/proto";
import { kvorumctl, type SuggestedCommand } from "../../advice/suggested-command.ts";
import { findVersionProblems, listEtcdMembers } from "../../diagnosis/checks/migration.ts";
import { type ClusterState, isMigrating } from "../../diagnosis/observations.ts";

/** Returns the program with which `cluster roll` or `cluster exec` runs a command on each host. */
export const overSsh = (command: SuggestedCommand): string =>
  `ssh {host} sudo ${command.standalone()}`;

export const DOWN_ADVICE: string =
  "If a switch or a revert was interrupted, each host finishes or undoes it by itself, which can take a minute. " +
  `Then repeat the cluster roll. If a member stays down, run sudo ${kvorumctl("migrate switch").standalone()} or migrate revert on its host.`;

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
  const together = { "all-at-once": mustStopTogether(state) };
  const hasDowntime =
    together["all-at-once"] || members.filter(({ isLearner }) => !isLearner).length < 3;
  const roll = kvorumctl("cluster roll", [], { ...together, "allow-downtime": hasDowntime });
  return [
    `To continue under systemd: ${roll.running(overSsh(kvorumctl("migrate switch", [], together)))}`,
    `To go back: ${roll.running(overSsh(kvorumctl("migrate revert")))}`,
    ...advice,
  ];
}
