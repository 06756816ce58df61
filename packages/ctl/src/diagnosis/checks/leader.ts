/** Detects a cluster without a leader, and members that are partitioned from the leader. */
import { quorumOf } from "@kvorum/proto";
import { answering, type ClusterFacts } from "../observations.ts";
import { type Check, CLUSTER, type Finding } from "../finding.ts";

export const leader: Check = { name: "leader", isQuick: true, examine };

function examine(facts: ClusterFacts): readonly Finding[] {
  const all = answering(facts);
  const alone = all.filter(([, status]) => status.leader === 0n);
  if (alone.length === 0) return [];
  if (alone.length < all.length) {
    return alone.map(([{ name }]) => ({
      where: name,
      severity: "critical",
      problem: "has no leader while other members do: it is partitioned from them",
      next: ["check the network between the peer ports, and the member's log"],
    }));
  }
  const voters = facts.members.filter(({ isLearner }) => !isLearner);
  const up = voters.filter(({ status }) => "value" in status).length;
  const needed = quorumOf(voters.length);
  const isShort = up < needed;
  const why = isShort
    ? `${up} of ${voters.length} voters are responding, and quorum requires ${needed}`
    : "";
  return [
    {
      where: CLUSTER,
      severity: "critical",
      problem: `no leader, so writes fail${isShort ? `: ${why}` : ""}`,
      next: isShort
        ? ["start the members that are down", ...whenLost(all)]
        : ["wait for the election; if it fails, check the network between the peer ports"],
    },
  ];
}

/** Returns the recovery steps for the case that the unreachable members have lost their data. */
function whenLost(up: ReturnType<typeof answering>): readonly string[] {
  if (up.some(([{ about }]) => about === undefined)) {
    return ["if their data is lost, restore a snapshot"];
  }
  const endpoints = up.map(([{ endpoint }]) => endpoint.replace(/^http:\/\//, ""));
  return [
    "if their data is lost, recover from the surviving members:",
    `kvorumctl cluster rescue ${endpoints.join(" ")}`,
  ];
}
