/** Derives the membership from log entries that have not been applied, and may not be committed. */
import { decodeMemberChange, toChangeKind } from "../../store/membership/member-change.ts";
import { type ClusterMember, toVoter } from "../../store/membership/member.ts";
import { decodeConfChangeV1 } from "../../consensus/raft/codec.ts";
import type { Entry } from "../../consensus/raft/messages.ts";
import type { StateMachine } from "../../store/state/state-machine.ts";
import type { StableLog } from "./stable-log.ts";

/** The membership in the store, and the applied position that it reflects. */
type ReplicatedMembers = Pick<StateMachine, "cluster" | "applied">;

type ReadableLog = Pick<StableLog, "entries" | "lastIndex" | "initialState">;

/** Returns the entries after `index`, up to the end of the log. */
export function entriesAfter(stableLog: ReadableLog, index: number): Entry[] {
  return stableLog.entries(index + 1, stableLog.lastIndex() + 1, Infinity);
}

export function uncommittedEntries(stableLog: ReadableLog): Entry[] {
  return entriesAfter(stableLog, stableLog.initialState().hardState.commit);
}

/** Returns the ID of the member that the entry removes, if it is a removal. */
export function removedBy({ type, data }: Entry): bigint | undefined {
  if (type !== "EntryConfChange") return undefined;
  const change = decodeConfChangeV1(data);
  return change.type === "ConfChangeRemoveNode" ? change.nodeId : undefined;
}

export function committedMembers(
  state: ReplicatedMembers,
  stableLog: ReadableLog,
): Map<bigint, ClusterMember> {
  const { commit } = stableLog.initialState().hardState;
  const entries = stableLog.entries(state.applied.index + 1, commit + 1, Infinity);
  return applyChanges(state.cluster.members(), entries);
}

/** Returns the membership that a rescue of `memberId` starts from: after the whole log, except its own pending removal. */
export function latestMembers(
  state: ReplicatedMembers,
  stableLog: ReadableLog,
  memberId: bigint,
): Map<bigint, ClusterMember> {
  const pending = uncommittedEntries(stableLog).filter((entry) => removedBy(entry) !== memberId);
  return applyChanges(committedMembers(state, stableLog).values(), pending);
}

/**
 * Like `Cluster.apply`, it changes only what an entry is about, since the rest of the entry's member record may be
 * blank. An addition that apply will reject is included, because removing an unknown member is harmless.
 */
export function applyChanges(
  initial: Iterable<ClusterMember>,
  entries: readonly Entry[],
): Map<bigint, ClusterMember> {
  const members = new Map([...initial].map((member) => [member.id, member]));
  for (const { type, data } of entries) {
    if (type !== "EntryConfChange") continue;
    const change = decodeConfChangeV1(data);
    const { member, isPromote } = decodeMemberChange(change.context);
    const { id, peerURLs } = member;
    const kind = toChangeKind(change.type);
    const known = members.get(id);
    if (kind === "remove") members.delete(id);
    else if (known === undefined) {
      if (kind === "add" && !isPromote) members.set(id, member);
    } else if (kind === "update") members.set(id, { ...known, peerURLs });
    else if (isPromote) members.set(id, toVoter(known));
  }
  return members;
}
