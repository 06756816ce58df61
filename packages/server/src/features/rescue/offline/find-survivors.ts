/** Decides which surviving member to recover from, and whether it may be missing writes. */
import { quorumSize } from "@kvorum/proto";
import { ValueError } from "../../../base/lib/value-error.ts";
import type { LogPosition } from "../../../member/log/stable-log.ts";
import type { ClusterMember } from "../../../store/membership/member.ts";
import { isUncommitted } from "../../../store/membership/rescue.ts";
import type { DataLocation, RescueDeps } from "../../../store/state/opened-directory.ts";
import { type ProbePeer, requireMembersStopped } from "./require-members-stopped.ts";
import { type CorruptDirectory, readSurvivor, type Survivor } from "./survivor.ts";

export interface SurvivorRanking {
  /** Ordered from most to least up to date; the first is the one to recover from. Never empty. */
  readonly survivors: readonly [Survivor, ...Survivor[]];
  /** The voting members whose data is not among the survivors. */
  readonly lost: readonly ClusterMember[];
  /** True if the lost members form a quorum, and so could have committed a write that no survivor has. */
  readonly mayLackWrites: boolean;
  /** The survivors that applied other entries than the first one, so each may hold writes that the other lacks. */
  readonly diverged: readonly Survivor[];
  /** True if the survivors form a quorum and could resume without a rescue. */
  readonly hasQuorum: boolean;
}

/** Throws `ValueError` unless the directories belong to distinct members of one cluster. */
export function rankSurvivors(candidates: readonly [Survivor, ...Survivor[]]): SurvivorRanking {
  requireDistinctMembersOfOneCluster(candidates);
  const current = candidates.filter((survivor) => !isRemoved(survivor, candidates));
  const rank = (survivor: Survivor): number =>
    current.includes(survivor) ? Number(isSuperseded(survivor, current)) : 2;
  const isLeaving = ({ self, leaving }: Survivor): number => Number(leaving.includes(self.id));
  const isReplica = ({ self }: Survivor): number => Number(self.isReadReplica === true);
  const survivors = [...candidates].sort(
    (a, b) =>
      rank(a) - rank(b) ||
      newestFirst(a.lastEntry, b.lastEntry) ||
      isLeaving(a) - isLeaving(b) ||
      isReplica(a) - isReplica(b),
  );
  const newest = survivors[0]!;
  const voters = getVoters(newest);
  const lost = voters.filter(({ id }) => !candidates.some(({ self }) => self.id === id));
  const quorum = quorumSize(voters.length);
  return {
    survivors: [newest, ...survivors.slice(1)],
    lost,
    mayLackWrites: lost.length >= quorum || newest.logDamage !== undefined,
    diverged: survivors.filter((other) => contradicts(newest, other) || contradicts(other, newest)),
    hasQuorum: voters.length - lost.length >= quorum,
  };
}

function contradicts({ compareStamp }: Survivor, { stamp }: Survivor): boolean {
  return stamp !== undefined && compareStamp(stamp) === "diverged";
}

function getVoters({ members }: Survivor): ClusterMember[] {
  return members.filter(({ isLearner }) => !isLearner);
}

/**
 * True if the cluster has removed this member by a request: another survivor has committed the removal, or a quorum
 * holds it. That stands even if the member was then rescued, and so has removed all others.
 */
function isRemoved(survivor: Survivor, survivors: readonly Survivor[]): boolean {
  const { id } = survivor.self;
  if (survivors.some((other) => other.hasRemoved(id) && !other.hasExcluded(id))) return true;
  const voters = getVoters(survivor);
  const holders = survivors.filter(({ self, leaving }) => !self.isLearner && leaving.includes(id));
  return holders.length >= quorumSize(voters.length);
}

/** True if the member's log holds its removal, and too few survivors lack it to show that it was not committed. */
export function mayBeRemoved(survivor: Survivor, survivors: readonly Survivor[]): boolean {
  const { id } = survivor.self;
  const without = survivors.filter(({ self, leaving }) => !self.isLearner && !leaving.includes(id));
  const voters = getVoters(survivor).length;
  return survivor.leaving.includes(id) && !isUncommitted(voters, without.length);
}

/**
 * True if another survivor has continued without this member after an earlier rescue. The
 * removed member's log may still end in a later term, so comparing logs is not enough.
 */
function isSuperseded({ self, hasRemoved }: Survivor, survivors: readonly Survivor[]): boolean {
  return survivors.some((other) => other.hasRemoved(self.id) && !hasRemoved(other.self.id));
}

/** Raft's up-to-date rule: the higher term of the last entry wins, then the longer log. */
function newestFirst(a: LogPosition, b: LogPosition): number {
  return b.term - a.term || b.index - a.index;
}

function requireDistinctMembersOfOneCluster(survivors: readonly Survivor[]): void {
  const [first] = survivors;
  for (const [position, survivor] of survivors.entries()) {
    if (first !== undefined && !isSameCluster(first, survivor)) {
      throw new ValueError(
        `${first.dataDir} and ${survivor.dataDir} belong to different clusters: pass the directories of one cluster only`,
      );
    }
    const duplicate = survivors.slice(0, position).find(({ self }) => self.id === survivor.self.id);
    if (duplicate !== undefined) {
      throw new ValueError(
        `${duplicate.dataDir} and ${survivor.dataDir} belong to the same member: pass only the one that it used last`,
      );
    }
  }
}

function isSameCluster(a: Survivor, b: Survivor): boolean {
  const hasDifferentOrigin =
    a.originId !== undefined && b.originId !== undefined && a.originId !== b.originId;
  return a.clusterId === b.clusterId && !hasDifferentOrigin;
}

/** The surviving data directories of a cluster, ranked with the best one to recover from first. */
export interface RecoverableData extends SurvivorRanking {
  /** Corrupt directories that no member can start from. They are left untouched. */
  readonly damaged: readonly CorruptDirectory[];
  /** The members whose probe timed out, so that they may still be running. */
  readonly silent: readonly ClusterMember[];
}

/**
 * Inspects the data directories without modifying them. Rejects if none is intact, if they do not belong to
 * distinct members of one cluster, if one is in use, or if a member of the cluster is still running.
 */
export async function findSurvivors(
  deps: RescueDeps,
  locations: readonly DataLocation[],
  probe: ProbePeer,
  dropFrom?: number,
): Promise<RecoverableData> {
  const survivors: Survivor[] = [];
  const corrupt: CorruptDirectory[] = [];
  for (const location of locations) {
    const result = await readSurvivor(deps, location, dropFrom);
    if ("reason" in result) corrupt.push(result);
    // A damaged log cannot be ranked, because its end is unknown.
    else if (result.logDamage !== undefined && locations.length > 1)
      corrupt.push({ dataDir: result.dataDir, reason: result.logDamage.reason });
    else survivors.push(result);
  }
  const [first, ...others] = survivors;
  if (first === undefined) {
    const reasons = corrupt.map(({ dataDir, reason }) => `${dataDir} (${reason})`);
    throw new ValueError(`no member can start from ${reasons.join(", or from ")}`);
  }
  const ranking = rankSurvivors([first, ...others]);
  const { dropped, lastEntry } = ranking.survivors[0];
  if (dropped?.length === 0) {
    throw new ValueError(
      `the newest log ends at entry ${lastEntry.index}, before ${dropFrom}: check the index, and pass the directory of a member that has stopped at it`,
    );
  }
  const silent = await requireMembersStopped(ranking.survivors, probe);
  return { ...ranking, damaged: corrupt, silent };
}
