/** The decisions of a roll: what is left to do, in which order, and when a member has recovered. */
import { listUnsafe } from "../../../diagnosis/diagnose.ts";
import { isConnected } from "../../../diagnosis/liveness.ts";
import { type ClusterState, type MemberState, valueOf } from "../../../diagnosis/observations.ts";
import {
  findMemberProblem,
  judgeStop,
  listLinkProblems,
  type Obstacle,
} from "../../../diagnosis/stop-safety.ts";
import { formatObstacles, type Sample } from "./cluster-observer.ts";
import { findProcess, hasRestarted } from "./member-process.ts";
import type { Attempt } from "./roll-journal.ts";

export const isLeader = ({ id, status }: MemberState): boolean => valueOf(status)?.leader === id;

/** Fewer voters have no quorum without one of them. */
export const hasSpareVoter = ({ members }: ClusterState): boolean =>
  members.filter(({ isLearner }) => !isLearner).length >= 3;

/** Returns what an earlier run has left to do for the member: nothing, waiting for its recovery, or the command. */
export function findRemainingWork(
  member: MemberState,
  { state, diagnosis }: Sample,
  attempt: Attempt | undefined,
): "none" | "wait" | "run" {
  if (attempt?.hasSucceeded !== true) return "run";
  // The operator may have repaired what the member needs another restart for.
  if (findMemberProblem(member, state, diagnosis) !== undefined) return "run";
  if (attempt.after === undefined) {
    return hasRestarted(member, attempt.before, attempt.sinceMs) ? "wait" : "run";
  }
  // A later restart of the member may have undone the command.
  return findProcess(member)?.startMs === attempt.after.startMs ? "none" : "run";
}

/** Reports whether an interrupted command may still restart the member, as one that outlives its ssh does. */
export function mayStillRestart(member: MemberState, attempt: Attempt | undefined): boolean {
  if (attempt?.before === undefined || attempt.hasSucceeded === false) return false;
  return attempt.after === undefined && findProcess(member)?.startMs === attempt.before.startMs;
}

export function beginAttempt(
  member: MemberState,
  earlier: Attempt | undefined,
  nowMs: number,
): Attempt {
  const firstRelease = earlier?.firstRelease ?? earlier?.before?.release;
  return { before: findProcess(member), firstRelease, sinceMs: nowMs };
}

/** A command that has already changed the member's release may find nothing to restart when it is repeated. */
export function mayKeepProcess({ before, firstRelease }: Attempt): boolean {
  return before !== undefined && (firstRelease ?? before.release) !== before.release;
}

/**
 * Puts first the members that the quorum already lacks, then those without a vote, then the followers that can be spared,
 * and the leader last.
 */
export function orderMembers(
  members: readonly MemberState[],
  { state, diagnosis }: Sample,
): MemberState[] {
  const rank = (member: MemberState): number => {
    if (findMemberProblem(member, state, diagnosis) !== undefined) return 0;
    if (isLeader(member)) return 4;
    if (member.isLearner) return 1;
    return judgeStop(state, diagnosis, [member]).obstacles.length === 0 ? 2 : 3;
  };
  return members.toSorted((a, b) => rank(a) - rank(b));
}

/** Returns why a restart of the member could not be recognized. One that is down shows it by coming back. */
export function findMissingEvidence(member: MemberState, state: ClusterState): string | undefined {
  if (findProcess(member) !== undefined) return undefined;
  const { status, metrics } = member;
  const remedy = "add an address that reaches only this member to --endpoints";
  if ("missing" in status) {
    if (!isConnected(member, state) && status.advice === undefined) return undefined;
    return `its restart could not be verified: ${status.missing}; ${status.advice ?? remedy}`;
  }
  if (!member.isReady) return undefined;
  return "missing" in metrics
    ? `its restart could not be verified: ${metrics.missing} at ${member.endpoint}`
    : `its restart could not be verified: ${member.endpoint} does not report its process_start_time_seconds; ${remedy}`;
}

/** With accepted downtime, no quorum remains, so every member must be healthy beforehand instead. */
export function listObstacles(
  { state, diagnosis }: Sample,
  stopping: readonly MemberState[],
  allowsDowntime: boolean,
): readonly Obstacle[] {
  const describe = (
    members: readonly MemberState[],
    find: (member: MemberState) => string | undefined,
  ) =>
    members.flatMap((member) => {
      const problem = find(member);
      return problem === undefined ? [] : { where: member.name, problem };
    });
  const isDowntime = allowsDowntime && judgeStop(state, diagnosis, stopping).obstacles.length > 0;
  const { obstacles } = judgeStop(state, diagnosis, isDowntime ? [] : stopping);
  if (obstacles.length > 0) return obstacles;
  const voters = isDowntime ? state.members.filter(({ isLearner }) => !isLearner) : [];
  return [
    ...describe(voters, (member) => findMemberProblem(member, state, diagnosis)),
    ...describe(stopping, (member) => findMissingEvidence(member, state)),
  ];
}

/** Returns why a restarted member is not healthy yet. It must have applied the log up to `targetIndex`. */
export function findRecoveryProblem(
  member: MemberState,
  { state, diagnosis }: Sample,
  { before, firstRelease = before?.release }: Attempt,
  targetIndex: number,
): string | undefined {
  const problem = findMemberProblem(member, state, diagnosis);
  if (problem !== undefined) return problem;
  if ((valueOf(member.status)?.raftAppliedIndex ?? 0) < targetIndex) return "is catching up";
  const leader = state.members.find(isLeader);
  if (leader === undefined) return "its leader does not respond";
  const links = leader === member ? [] : listLinkProblems(member, leader);
  if (links.length > 0) return formatObstacles(links);
  const isConverted =
    member.about?.migration !== undefined && firstRelease?.startsWith("kvorum") !== true;
  if (!isConverted) return undefined;
  // These are the conditions of `migrate status`.
  const learner = state.members.find(
    ({ isLearner, isReadReplica, hasStarted }) => isLearner && !isReadReplica && hasStarted,
  );
  return listUnsafe(diagnosis)[0] ?? (learner && `${learner.name} is still a learner; promote it`);
}
