/** Detects a cluster without a leader, and members that are partitioned from the leader. */
import { quorumSize } from "@kvorum/proto";
import { responsiveMembers, type ClusterState } from "../observations.ts";
import { type Check, CLUSTER, type Finding } from "../finding.ts";

export const leader: Check = { name: "leader", isQuick: true, examine };

function examine(state: ClusterState): readonly Finding[] {
  const responsive = responsiveMembers(state);
  const leaderless = responsive.filter(([, status]) => status.leader === 0n);
  if (leaderless.length === 0) return [];
  if (leaderless.length < responsive.length) {
    return leaderless.map(([{ name }]) => ({
      where: name,
      severity: "critical",
      problem: "has no leader while other members do: it is partitioned from them",
      next: ["check the network between the peer ports, and the member's log"],
    }));
  }
  const voters = state.members.filter(({ isLearner }) => !isLearner);
  const up = voters.filter(({ status }) => "value" in status).length;
  const needed = quorumSize(voters.length);
  const lacksQuorum = up < needed;
  const reason = lacksQuorum
    ? `${up} of ${voters.length} voters are responding, and quorum requires ${needed}`
    : "";
  return [
    {
      where: CLUSTER,
      severity: "critical",
      problem: `no leader, so writes fail${lacksQuorum ? `: ${reason}` : ""}`,
      next: lacksQuorum
        ? ["start the members that are down", ...recoverySteps(responsive)]
        : ["wait for the election; if it fails, check the network between the peer ports"],
    },
  ];
}

/** Returns the steps to take if the unreachable members have lost their data. */
function recoverySteps(up: ReturnType<typeof responsiveMembers>): readonly string[] {
  if (up.some(([{ about }]) => about === undefined)) {
    return ["if their data is lost, restore a snapshot"];
  }
  const endpoints = up.map(([{ endpoint }]) => endpoint.replace(/^http:\/\//, ""));
  return [
    "if their data is lost, recover from the surviving members:",
    `kvorumctl cluster rescue ${endpoints.join(" ")}`,
  ];
}
