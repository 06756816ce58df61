/**
 * Compares a member's data with the cluster that the others run. Only a removed member whose history that cluster
 * holds discards its data. In every other case the data may be the last copy, and an operator chooses.
 */
import { formatTimestamp } from "../../base/env/timestamp.ts";
import { formatSetAside } from "../../base/lib/set-aside.ts";
import type { Member } from "../../member/member.ts";
import { formatId } from "../../store/membership/member.ts";
import { describeProblems, listNames, type Probed } from "./probe-member.ts";
import type {
  AutoJoinSettings,
  DataSummary,
  MemberState,
  ProbeRequest,
  RemovedMember,
} from "./protocol.ts";

export interface LocalData {
  readonly memberId: string;
  readonly clusterId: string;
  readonly data: DataSummary;
}

export function describeLocalData({ core, identity, lastWriteMs }: Member): LocalData {
  const { keysTotal: keys, currentRevision: revision } = core.state.store;
  return {
    memberId: formatId(identity.memberId),
    clusterId: formatId(identity.clusterId),
    data: { keys, revision, lastWriteMs },
  };
}

export function createComparisonRequest({ core: { state }, identity }: Member): ProbeRequest {
  const memberId = formatId(identity.memberId);
  return {
    removed: { memberId, stamp: state.logHash.stamp, revision: state.store.currentRevision },
  };
}

/** A member that a rescue excluded may hold committed entries beyond its stamp, which covers only the applied ones. */
export function compareWith(
  member: Member,
  { memberId, stamp, revision }: RemovedMember,
): Pick<MemberState, "hasRemoved" | "holdsHistory"> {
  const { cluster, logHash, store } = member.core.state;
  if (member.featureDetails().rescue?.excluded.includes(memberId) === true) {
    return { holdsHistory: false };
  }
  const comparison = logHash.compare(stamp);
  return {
    hasRemoved: cluster.isRemoved(BigInt(`0x${memberId}`)),
    holdsHistory:
      comparison === "unknown" ? revision <= store.currentRevision : comparison === "same",
  };
}

/** Returns the members that have a leader. */
export function withLeader(peers: readonly Probed[]): (Probed & MemberState)[] {
  return peers.flatMap((peer) => {
    const member = peer.response?.member;
    return member?.leaderUrls.length ? [{ ...peer, ...member }] : [];
  });
}

function formatData(data: DataSummary | undefined): string {
  if (data === undefined) return "contents not reported";
  const { keys, revision, lastWriteMs } = data;
  const time = lastWriteMs
    ? `, last write ${formatTimestamp(lastWriteMs).replace(/\.\d+/, "")}`
    : "";
  return `${keys} ${keys === 1 ? "key" : "keys"}, revision ${revision}${time}`;
}

export function describeClusters(peers: readonly Probed[]): string {
  const led = withLeader(peers);
  const describe = (id: string): string => {
    const members = led.filter(({ clusterId }) => clusterId === id);
    const data = members.find((member) => member.data !== undefined)?.data;
    return `cluster ${id} (${formatData(data)}) runs on ${listNames(members)}`;
  };
  return [...new Set(led.map(({ clusterId }) => clusterId))].map(describe).join(" and ");
}

export function describeConflict(
  settings: AutoJoinSettings,
  local: LocalData,
  peers: readonly Probed[],
): string {
  const isSameCluster = withLeader(peers).some(({ clusterId }) => clusterId === local.clusterId);
  const situation = isSameCluster
    ? `this member (${formatData(local.data)}) was removed, but ${describeClusters(peers)} and may lack some of its writes`
    : `this member belongs to cluster ${local.clusterId} (${formatData(local.data)}), but ${describeClusters(peers)}`;
  return (
    `${situation}. Keep this member's data, which may be the only copy. ` +
    "To continue with it, stop the others and start them on their original volumes, " +
    'or see "A volume returns" in docs/guides/auto-join.md. ' +
    "To continue with their data instead, stop this member, set its data aside with " +
    `\`${formatSetAside(settings, local.memberId)}\`, and start it`
  );
}

/** Returns why a removed member must keep its data, or undefined if it may discard it. */
export function findReasonToKeep(
  settings: AutoJoinSettings,
  local: LocalData,
  peers: readonly Probed[],
): string | undefined {
  const led = withLeader(peers);
  if (led.length === 0) {
    return `waiting for a leader of cluster ${local.clusterId}, which removed this member${describeProblems(peers)}`;
  }
  const own = led.filter(({ clusterId }) => clusterId === local.clusterId);
  // A follower may lag, so one confirmation is enough.
  const isHeld = own.some(({ holdsHistory }) => holdsHistory === true);
  return isHeld ? undefined : describeConflict(settings, local, peers);
}
