/**
 * Decides whether a member stops for a rescue that it has heard of. Fencing a healthy cluster is an outage, so any
 * evidence that the rescue did not replace this cluster prevents it.
 */
import {
  excludes,
  isUncommitted,
  type Rescue,
  type RescueReport,
} from "../../store/membership/rescue.ts";

export function descendsFrom({ rescues }: Pick<RescueReport, "rescues">, rescue: Rescue): boolean {
  return rescues.some(({ id }) => id === rescue.id);
}

/**
 * Reports whether the member is on the side that the rescue left behind. The rescued member must still be in its
 * membership. A rescued member has removed all others, so two rescues never fence each other.
 *
 * A member that the rescue does not name may have joined either side. Its membership shows which, but only once it has
 * caught up, because it replays the membership from before the rescue.
 */
export function isLeftBehind(
  local: RescueReport,
  rescue: Rescue,
  { isCaughtUp }: { isCaughtUp: boolean },
): boolean {
  if (local.id === rescue.memberId || descendsFrom(local, rescue)) return false;
  if (!local.members.includes(rescue.memberId)) return false;
  if (excludes(rescue, local.id)) return true;
  return isCaughtUp && local.members.some((id) => excludes(rescue, id));
}

/** Returns the reason not to stop for the rescue, if any. `replies` come from the URLs of the member's peers. */
export function findObjection(
  rescue: Rescue,
  local: RescueReport,
  replies: readonly RescueReport[],
): string | undefined {
  const { memberId, timeMs } = rescue;
  const side = [local, ...replies.filter(({ members }) => members.includes(local.id))];
  const hasSeenOriginal = ({ id, connected }: RescueReport): boolean =>
    id === memberId || connected.some((peer) => peer.id === memberId && peer.timeMs > timeMs);
  if (side.some(hasSeenOriginal)) return describeOriginal(rescue);
  if (rescue.isForced && side.some(({ leaderSinceMs = Infinity }) => leaderSinceMs < timeMs)) {
    return "this cluster has had the same leader since before --force-new-cluster was used";
  }
  const objector = side.find(({ dismissed }) => dismissed.includes(rescue.id));
  return objector && `${objector.name} has decided to continue`;
}

/**
 * True while the cluster may have removed the rescued member before the rescue, unknown to this member. A removed
 * member has no authority, so the decision waits until enough voters lack the removal. They are never more than the
 * old side needs to elect a leader.
 *
 * The rescued member counts as one of them, or a member that returns alone would never be fenced. That is wrong only if
 * its directory is a copy from before it acknowledged its removal, which no reachable member can tell.
 *
 * A read replica could wait forever, because the lost voters never answer, so one without a leader does not wait. Its
 * fence is therefore no evidence for the others.
 */
export function mayBeRemoved(
  rescue: Rescue,
  local: RescueReport,
  replies: readonly RescueReport[],
  { voters, replicas }: Readonly<Record<"voters" | "replicas", readonly string[]>>,
): boolean {
  const { id: rescueId, memberId, wasLeaving = false } = rescue;
  const own = replies.filter(({ id }) => id === memberId);
  if (own.some(({ dismissed }) => dismissed.includes(rescueId))) return true;
  const side = [local, ...replies.filter(({ members }) => members.includes(local.id))];
  if (side.some(({ members }) => !members.includes(memberId))) return true;
  if (side.some(({ id, fencedBy }) => fencedBy?.id === rescueId && !replicas.includes(id))) {
    return false;
  }
  if (rescue.fenced?.includes(local.id) === true) return false;
  const without = side.filter(({ leaving }) => leaving?.includes(memberId) !== true);
  const isLeaderlessReplica = replicas.includes(local.id) && local.leaderSinceMs === undefined;
  if (isLeaderlessReplica && !wasLeaving && without.length === side.length) return false;
  const ids = new Set([...without.map(({ id }) => id), ...(wasLeaving ? [] : [memberId])]);
  return !isUncommitted(voters.length, voters.filter((id) => ids.has(id)).length);
}

function describeOriginal({ name }: Rescue): string {
  return `${name} has run in this cluster since the rescue, so the rescue used a copy of its data`;
}
