/**
 * Detects members that disagree on the leader or the membership. It compares only members that have just confirmed a
 * linearizable read: the others may merely be behind, and have findings of their own.
 */
import type { Member } from "@kvorum/proto";
import { type Step, step } from "../../advice/step.ts";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { hexId } from "../../printers/table-data.ts";
import { listNames } from "../added-names.ts";
import { compareSteps, KEEP_BOTH_STEP } from "../data-advice.ts";
import { type Check, CLUSTER, type Finding } from "../finding.ts";
import { type ClusterState, type MemberState, valueOf } from "../observations.ts";

export const agreement: Check = {
  name: "agreement",
  isQuick: true,
  examine: (state) => {
    const current = state.members.filter(({ memberList }) => memberList !== undefined);
    const lists = compareLists(current);
    return [
      ...(lists.length > 0 ? lists : findUnlistedPeers(current, state)),
      ...compareLeaders(current, state),
      ...current.flatMap(({ name: where, memberList }) =>
        memberList && "missing" in memberList ? [{ where, reason: memberList.missing }] : [],
      ),
    ];
  },
};

const CHOOSE_STEP =
  'then choose one side, and stop the other: see "Members disagree" in docs/guides/troubleshooting.md';

/** Omits what a member publishes at each start, and the role of a read replica, which etcd does not know. */
function formatEntry({ ID, isLearner, peerURLs }: Member): string {
  return `${isLearner ? "learner" : "voter"} ${hexId(ID)} at ${peerURLs.toSorted().join(",")}`;
}

function compareLists(current: readonly MemberState[]): Finding[] {
  const entriesOf = ({ memberList }: MemberState): string[] =>
    (valueOf(memberList!) ?? []).map(formatEntry).sort();
  const listing = current.filter((member) => entriesOf(member).length > 0);
  const sides = [...Map.groupBy(listing, (member) => entriesOf(member).join()).values()];
  if (sides.length < 2) return [];
  const differences = [...new Set(listing.flatMap(entriesOf))].flatMap((entry) => {
    const holders = listing.filter((member) => entriesOf(member).includes(entry));
    return holders.length < listing.length
      ? `the ${entry} is listed only by ${listNames(holders)}`
      : [];
  });
  const [reference, ...others] = sides
    .toSorted((a, b) => b.length - a.length)
    .map(([first]) => first!);
  const steps = withoutRepeats(others.flatMap((member) => compareSteps(member, reference!)));
  const problem = `the members disagree on the membership, so they may form separate quorums: ${differences.join("; ")}`;
  return [{ where: CLUSTER, severity: "critical", problem, next: [...steps, CHOOSE_STEP] }];
}

function findUnlistedPeers(current: readonly MemberState[], { members }: ClusterState): Finding[] {
  return current.flatMap(({ name: where, about }): Finding[] => {
    const peers = (about?.unlistedPeers ?? [])
      .filter(({ id }) => members.every((member) => hexId(member.id) !== id))
      .map(({ id, peerURL }) => (peerURL === undefined ? id : `${id} at ${peerURL}`));
    if (peers.length === 0) return [];
    const problem = `peers that its member list lacks count it as a member, so the cluster may have split: ${peers.sort().join(", ")}`;
    const next = [
      KEEP_BOTH_STEP,
      "to compare the sides, run this command again with only those peers' client URLs in --endpoints",
      "if they are left over from before a restore, stop them",
    ];
    return [{ where, severity: "critical", problem, next }];
  });
}

/** `split-brain` covers leaders that were shown to serve at the same time. */
function compareLeaders(current: readonly MemberState[], { members }: ClusterState): Finding[] {
  const leaderOf = ({ status }: MemberState): bigint => valueOf(status)?.leader ?? 0n;
  const sides = Map.groupBy(
    current.filter((member) => leaderOf(member) > 0n),
    (member) => hexId(leaderOf(member)),
  );
  if (sides.size < 2) return [];
  const parts = [...sides].map(([id, side]) => {
    const leader = members.find((member) => hexId(member.id) === id)?.name ?? id;
    return `${leader} (according to ${listNames(side)})`;
  });
  const problem = `the members name different leaders: ${parts.join(", ")}`;
  const next = [
    step`if the leader keeps changing, check the disks and the network: ${kvorumctl("status", [], { watch: true })}`,
  ];
  return [{ where: CLUSTER, severity: "critical", problem, next }];
}

function withoutRepeats(steps: readonly Step[]): Step[] {
  return [...new Map(steps.map((next) => [String(next), next])).values()];
}
