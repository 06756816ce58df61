/**
 * Derives the members of an etcd cluster as etcd's Raft does. Before 3.7, that is a Raft snapshot plus the later entries
 * that pass validation. The database can list members that are long gone, miss a promotion, or hold the removed IDs of the
 * cluster from which it was restored.
 */
import { decodeMemberChange, toChangeKind } from "../../store/membership/member-change.ts";
import { formatId, type ClusterMember } from "../../store/membership/member.ts";
import { decodeConfChangeV1 } from "../../consensus/raft/codec.ts";
import {
  type ConfState,
  createConfState,
  type Entry,
  type Snapshot,
} from "../../consensus/raft/messages.ts";
import { decodeRaftRequest, peekRequestKind } from "../../store/state/raft-request.ts";
import { decodeV2Membership, type Membership } from "./etcd-protocol/v2-store.ts";

export function toConfState(members: readonly ClusterMember[]): ConfState {
  const state = createConfState();
  for (const { id, isLearner } of members) (isLearner ? state.learners : state.voters).push(id);
  return state;
}

/** Raft's configuration decides who is a member and who votes. `database` supplies what the snapshot's v2 store lacks. */
export function getSnapshotMembership(
  { metadata, data }: Snapshot,
  database: Membership,
): Membership {
  const { voters, learners } = metadata.confState;
  const stored = decodeV2Membership(data) ?? database;
  const members = [...voters, ...learners].map((id) => {
    const member = [...stored.members, ...database.members].find((known) => known.id === id);
    if (member === undefined) throw new Error(`etcd's snapshot lacks member ${formatId(id)}`);
    return { ...member, isLearner: learners.includes(id) };
  });
  return withoutStaleRemovals({ members, removed: stored.removed });
}

/** A restore by etcd 3.4 keeps the removed IDs, and can assign one of them again. */
export function withoutStaleRemovals({ members, removed }: Membership): Membership {
  const current = new Set(members.map(({ id }) => formatId(id)));
  return { members, removed: removed.filter((id) => !current.has(id)) };
}

/**
 * Applies entries in Kvorum's format, and skips the changes that etcd rejects. `learnersMax` returns the limit under
 * which a learner was added, which the log does not record.
 */
export function replayMembership(
  start: Membership,
  entries: readonly Entry[],
  learnersMax: (id: bigint) => number,
): Membership {
  const members = new Map(start.members.map((member) => [member.id, member]));
  const removed = new Set(start.removed);
  const update = (id: bigint, fields: Partial<ClusterMember>): void => {
    if (members.has(id)) members.set(id, { ...members.get(id)!, ...fields });
  };
  const applyChange = (data: Uint8Array): void => {
    const { type, nodeId: id, context } = decodeConfChangeV1(data);
    const { member, isPromote } = decodeMemberChange(context);
    const kind = toChangeKind(type);
    if (removed.has(formatId(id))) return;
    if (kind === "remove") {
      if (members.delete(id)) removed.add(formatId(id));
      return;
    }
    if (isPromote) return update(id, { isLearner: false });
    const others = [...members.values()].filter((other) => other.id !== id);
    if (others.some(({ peerURLs }) => peerURLs.some((url) => member.peerURLs.includes(url)))) {
      return;
    }
    if (kind === "update") return update(id, { peerURLs: member.peerURLs });
    const isFull = others.filter(({ isLearner }) => isLearner).length >= learnersMax(id);
    if (!members.has(id) && !(member.isLearner && isFull)) members.set(id, member);
  };
  for (const { type, data } of entries) {
    if (type !== "EntryNormal") applyChange(data);
    else if (peekRequestKind(data) === "clusterMemberAttrSet") {
      const { request } = decodeRaftRequest(data);
      if (request?.kind !== "clusterMemberAttrSet") continue;
      const { memberID, memberAttributes: attributes } = request.message;
      if (attributes) {
        update(memberID, { name: attributes.name, clientURLs: attributes.clientUrls });
      }
    }
  }
  return {
    members: [...members.values()].sort((a, b) => (a.id < b.id ? -1 : 1)),
    removed: [...removed],
  };
}
