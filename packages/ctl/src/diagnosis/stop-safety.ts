/** Decides whether members may be stopped. A voter counts toward the remaining quorum only on positive evidence. */
import { type PeerLink, quorumSize } from "@kvorum/proto";
import { hasEffect } from "../advice/step.ts";
import { kvorumctl } from "../advice/suggested-command.ts";
import { hexId } from "../printers/table-data.ts";
import { LAG_ENTRIES_MAX } from "./checks/membership.ts";
import { type Diagnosis, isUnsafe } from "./diagnose.ts";
import { CLUSTER } from "./finding.ts";
import {
  type ClusterState,
  type MemberState,
  type Observation,
  responsiveMembers,
  valueOf,
} from "./observations.ts";

export interface Obstacle {
  /** The name of a member, or "cluster". */
  readonly where: string;
  readonly problem: string;
}

export interface StopVerdict {
  /** Empty if the members may be stopped. */
  readonly obstacles: readonly Obstacle[];
  /** The largest set of remaining voters that are healthy and mutually connected. */
  readonly remaining: readonly MemberState[];
  readonly quorum: number;
}

type Finding = Diagnosis["findings"][number];

/** These checks say nothing about a quorum, and a restart is often their remedy. Links are judged pair by pair. */
const UNRELATED_CHECKS = new Set([
  "security",
  "archive",
  "backups",
  "space",
  "connections",
  "links",
]);

/** These checks name one member, but cast doubt on the whole cluster. */
const CLUSTER_WIDE_CHECKS = new Set(["split-brain", "agreement", "revisions", "alarms"]);

function isRelevant(finding: Finding): boolean {
  const { check, where, severity, next } = finding;
  if (!isUnsafe(finding) || UNRELATED_CHECKS.has(check)) return false;
  // The remedy for a planned move, for a missing flag and for an old etcd is to restart one member after another.
  if (check === "addresses") return severity === "critical";
  return check !== "migration" || (where !== CLUSTER && !hasEffect(next[0] ?? "", "restart"));
}

/** Returns false if the metrics are another member's, as they can be behind a load balancer. */
export function hasOwnMetrics({ id, metrics }: MemberState): boolean {
  const ids = valueOf(metrics)?.samples("etcd_server_id") ?? [];
  return ids.some(({ labels }) => labels["server_id"] === hexId(id));
}

function readLinks(member: MemberState): Observation<readonly PeerLink[]> {
  const reported = (member.relayed ?? member).about?.peers;
  if (reported !== undefined) return { value: reported };
  if ("missing" in member.links || hasOwnMetrics(member)) return member.links;
  return { missing: `${member.endpoint} leads to several members` };
}

function findLinkProblem(from: MemberState, to: MemberState): Obstacle | undefined {
  const links = readLinks(from);
  const where = from.name;
  if ("missing" in links) return { where, problem: `its links are unknown: ${links.missing}` };
  const link = links.value.find(({ id }) => id === hexId(to.id));
  if (link?.canSend !== true) return { where, problem: `cannot send to ${to.name}` };
  return link.canReceive ? undefined : { where, problem: `receives nothing from ${to.name}` };
}

export function listLinkProblems(a: MemberState, b: MemberState): Obstacle[] {
  return [findLinkProblem(a, b), findLinkProblem(b, a)].filter((item) => item !== undefined);
}

const listPairs = <T>(items: readonly T[]): (readonly [T, T])[] =>
  items.flatMap((a, i) => items.slice(i + 1).map((b) => [a, b] as const));

function findLargestConnected(members: readonly MemberState[]): readonly MemberState[] {
  const broken = listPairs(members).find(([a, b]) => listLinkProblems(a, b).length > 0);
  if (broken === undefined) return members;
  return broken
    .map((dropped) => findLargestConnected(members.filter((member) => member !== dropped)))
    .reduce((a, b) => (b.length > a.length ? b : a));
}

const listVoterIds = (members: readonly { id: bigint; isLearner: boolean }[]): string =>
  members
    .flatMap(({ id, isLearner }) => (isLearner ? [] : hexId(id)))
    .sort()
    .join();

/** Returns why the member is not known to serve and to have caught up, or undefined if it is. */
export function findMemberProblem(
  member: MemberState,
  state: ClusterState,
  { findings, gaps }: Diagnosis,
): string | undefined {
  const { name, relayed } = member;
  // A peer's report stands in for a member that only this host cannot reach.
  const finding = findings.find(
    (item) => item.where === name && isRelevant(item) && !(relayed && item.check === "down"),
  );
  if (finding !== undefined) return finding.problem;
  const gap = gaps.find((item) => item.where === name && (item.isUnheard ?? item.isUnconfirmed));
  if (gap !== undefined) return gap.reason;
  const status = relayed?.status ?? valueOf(member.status);
  if (status === undefined) return "does not respond";
  const { isReady, readError, about } = relayed ?? member;
  if (!isReady) return "serves no clients yet";
  if (status.leader === 0n) return "has no leader";
  // A linearizable read succeeds only once the member has applied everything that was committed before it.
  if (readError !== undefined) return `a linearizable read through it fails: ${readError}`;
  const [fault] = about?.health?.faults ?? [];
  if (fault !== undefined) return fault.message;
  if (about?.health?.corruptRecords) return "has corrupt records";
  if (about?.health?.lowDiskBytes !== undefined) return "its disk is nearly full";
  if (about?.divergence?.isStopped === true) return "its history differs from another member's";
  const lag = getCommitIndex(state) - status.raftAppliedIndex;
  if (lag > LAG_ENTRIES_MAX) return `lags ${lag} log entries behind the other members`;
  const listed = member.memberList && valueOf(member.memberList);
  const voters = listed?.map(({ ID, isLearner }) => ({ id: ID, isLearner }));
  const isChanging = voters !== undefined && listVoterIds(voters) !== listVoterIds(state.members);
  return isChanging ? "lists other voters, so the membership is changing" : undefined;
}

export function getCommitIndex(state: ClusterState): number {
  return Math.max(0, ...responsiveMembers(state).map(([, { raftIndex }]) => raftIndex));
}

/** A Kvorum leader promotes a learner that has joined by itself, possibly just as that learner stops. */
function mayBePromoted({ isLearner, isReadReplica, about }: MemberState): boolean {
  return isLearner && !isReadReplica && about !== undefined && about.migration?.isShadow !== true;
}

/** `diagnosis` is the result of `QUICK_CHECKS`. */
export function judgeStop(
  state: ClusterState,
  diagnosis: Diagnosis,
  stopping: readonly MemberState[],
): StopVerdict {
  if (state.memberListError !== undefined) {
    const problem = describeUnlisted(state);
    return { obstacles: [{ where: CLUSTER, problem }], remaining: [], quorum: 0 };
  }
  const staying = state.members.filter(({ id }) => stopping.every((other) => other.id !== id));
  const voterCount =
    state.members.filter(({ isLearner }) => !isLearner).length +
    stopping.filter(mayBePromoted).length;
  const quorum = quorumSize(voterCount);
  const voters = staying
    .filter(({ isLearner }) => !isLearner)
    .map((member) => ({ member, problem: findMemberProblem(member, state, diagnosis) }));
  const healthy = voters.flatMap(({ member, problem }) => (problem === undefined ? member : []));
  const remaining = findLargestConnected(healthy);
  const isClusterWide = ({ check, where }: Finding): boolean =>
    state.members.every(({ name }) => name !== where) ||
    (CLUSTER_WIDE_CHECKS.has(check) && staying.some(({ name }) => name === where));
  const obstacles: Obstacle[] = diagnosis.findings.filter(
    (finding) => isRelevant(finding) && isClusterWide(finding),
  );
  if (remaining.length < quorum) {
    obstacles.push(
      ...voters.flatMap(({ member, problem }) =>
        problem === undefined ? [] : { where: member.name, problem },
      ),
      ...listPairs(healthy).flatMap(([a, b]) => listLinkProblems(a, b)),
      {
        where: CLUSTER,
        problem: `${remaining.length} of ${voterCount} voters would remain healthy and connected, and quorum requires ${quorum}`,
      },
    );
  }
  const distinct = new Map(
    obstacles.map(({ where, problem }) => [`${where} ${problem}`, { where, problem }]),
  );
  return { obstacles: [...distinct.values()], remaining, quorum };
}

/** Explains a missing member list. */
export function describeUnlisted(state: ClusterState): string {
  const [failure] = state.members.flatMap(({ name, status }) =>
    "missing" in status ? { name, ...status } : [],
  );
  const reason =
    failure && responsiveMembers(state).length === 0
      ? `${failure.name}: ${failure.missing}`
      : state.memberListError;
  return `cannot list the members: ${reason}; ${failure?.advice ?? "check --endpoints and the credentials"}`;
}

/** Returns how many voters may fail now, or undefined if the cluster is not known to be sound with all of them. */
export function countTolerated(state: ClusterState, diagnosis: Diagnosis): number | undefined {
  const { obstacles, remaining, quorum } = judgeStop(state, diagnosis, []);
  return obstacles.length > 0 ? undefined : remaining.length - quorum;
}

export function formatTolerance(count: number | undefined): string {
  if (count === undefined) {
    return `The cluster is not known to have a healthy quorum; see ${kvorumctl("status")}.`;
  }
  return `The cluster tolerates ${count === 0 ? "no" : count} failure${count > 1 ? "s" : ""} now.`;
}
