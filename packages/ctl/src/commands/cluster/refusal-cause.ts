/** Derives the cause of a refused member change from the members, because etcd's errors name none of them. */
import { EtcdErrors, type EtcdStatus, findSharedUrl, quorumSize } from "@kvorum/proto";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { nameOf } from "../../diagnosis/added-names.ts";
import { sanitize } from "../../diagnosis/format-findings.ts";
import { hexId } from "../../printers/table-data.ts";
import { roleOf } from "./find-added.ts";
import type { MemberInfo } from "./replacement/cluster-view.ts";

export interface RefusedChange {
  readonly members: readonly MemberInfo[];
  /** The existing member that the change concerns. */
  readonly target?: MemberInfo | undefined;
  readonly peerUrls?: readonly string[];
  readonly addsVoter?: boolean;
  readonly removes?: boolean;
}

export function memberLabel(member: MemberInfo): string {
  return `${sanitize(nameOf(member) || member.peerUrls.join(","))} (${hexId(member.id)})`;
}

/** Returns undefined for a member that seems to be running. */
export function describeAbsence({ name, isRunning, isServing }: MemberInfo): string | undefined {
  if (name === "" && isRunning !== true) return "has not started";
  if (isRunning === false) return isServing ? "is cut off from the leader" : "is down";
  return isRunning === undefined && !isServing ? "does not respond" : undefined;
}

function listAbsent(members: readonly MemberInfo[]): string[] {
  return members
    .flatMap((member) => {
      const absence = describeAbsence(member);
      return absence === undefined ? [] : `${memberLabel(member)} ${absence}`;
    })
    .toSorted();
}

/** Returns undefined unless too few voters are running. */
export function describeLostQuorum(members: readonly MemberInfo[]): string | undefined {
  const voters = members.filter(({ isLearner }) => !isLearner);
  const absent = listAbsent(voters);
  const quorum = quorumSize(voters.length);
  if (absent.length === 0 || voters.length - absent.length >= quorum) return undefined;
  return `quorum requires ${quorum} of ${voters.length} voters, and ${absent.join(", ")}; see ${kvorumctl("status")}`;
}

export function describeQuorumCheck({
  members,
  target,
  addsVoter,
  removes,
}: RefusedChange): string {
  const voters = members.filter((member) => !member.isLearner && !(removes && member === target));
  if (voters.length === 0) return "it is the only voter; add another one first";
  const absent = listAbsent(voters);
  if (absent.length === 0) {
    const names = voters
      .map((member) => sanitize(nameOf(member)))
      .toSorted()
      .join(", ");
    return `the voters ${names} have not all been connected to each other for five seconds; try again, or see ${kvorumctl("status")}`;
  }
  const remedy = `first start or remove ${absent.length === 1 ? "that member" : "those members"}`;
  // etcd applies its check to learners too.
  const isKvorum = members.some(({ response }) => response?.details !== undefined);
  return `${absent.join(", ")}, so the change would risk the quorum; ${remedy}${addsVoter && isKvorum ? ", or use --learner" : ""}`;
}

function describeTakenUrl({ members, target, peerUrls = [] }: RefusedChange): string | undefined {
  for (const member of members.filter((other) => other !== target)) {
    const url = findSharedUrl(member.peerUrls, peerUrls);
    if (url === undefined) continue;
    return `${memberLabel(member)} already has the peer URL ${sanitize(url)}; choose another`;
  }
  return undefined;
}

function describeLearnerLimit({ members }: RefusedChange): string {
  const learners = members.filter(({ isLearner, isReadReplica }) => isLearner && !isReadReplica);
  return `the members' --max-learners allows no further learner; ${learners.length === 0 ? "raise it" : `first promote or remove ${learners.map(memberLabel).join(" or ")}`}`;
}

function describeUnready({ target }: RefusedChange): string {
  const absence = target && describeAbsence(target);
  return absence === undefined
    ? `it has not caught up with the leader; try again, or see its progress with ${kvorumctl("status")}`
    : `it ${absence}, and must run and catch up first`;
}

function describeUnknownId({ members }: RefusedChange): string {
  return `no member has this ID; the members are ${members.map(memberLabel).toSorted().join(", ")}`;
}

function describeTransferee(change: RefusedChange): string {
  const { target } = change;
  if (target === undefined) return describeUnknownId(change);
  return `a ${roleOf(target)} cannot lead: choose a voter, or first run ${kvorumctl("member promote", [hexId(target.id)])}`;
}

export function describeLeader({ members }: RefusedChange): string | undefined {
  const leader = members.find(({ isLeader }) => isLeader);
  if (leader === undefined) return describeLostQuorum(members);
  return `only the leader ${memberLabel(leader)} can do that; add ${sanitize(leader.clientUrls.join(","))} to --endpoints`;
}

type DescribeCause = (change: RefusedChange) => string | undefined;

export const CAUSES: ReadonlyMap<EtcdStatus | undefined, DescribeCause> = new Map<
  EtcdStatus,
  DescribeCause
>([
  [EtcdErrors.unhealthy, describeQuorumCheck],
  [EtcdErrors.memberNotEnoughStarted, describeQuorumCheck],
  [EtcdErrors.peerUrlExists, describeTakenUrl],
  [EtcdErrors.memberExists, describeTakenUrl],
  [EtcdErrors.memberBadUrls, () => "each of --peer-urls must have the form SCHEME://HOST:PORT"],
  [EtcdErrors.tooManyLearners, describeLearnerLimit],
  [EtcdErrors.memberNotFound, describeUnknownId],
  [EtcdErrors.memberNotLearner, () => "it is already a voter"],
  [EtcdErrors.learnerNotReady, describeUnready],
  [EtcdErrors.badLeaderTransferee, describeTransferee],
  [EtcdErrors.notLeader, describeLeader],
]);
