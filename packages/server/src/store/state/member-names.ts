/**
 * Stores the names of members that have not started. etcd's clients take a name in the member record for a started member,
 * and older releases drop unknown fields from that record. The name is therefore a marker among the invitations, which
 * every release since 0.2.0 applies, stores and sends in its Raft snapshots.
 */
import { InvitationChange } from "@kvorum/proto";
import { formatId, type ClusterMember } from "../membership/member.ts";
import type { Invitations } from "./invitations.ts";

/** The marker counts as redeemed, but not by the new member, because the leader would then promote or remove it. */
const REDEEMER_ID = 1n;

const recordId = (memberId: bigint): string => `${formatId(memberId)}/name`;

/** Returns the published name, or else the one under which the member was added or joined, or else an empty string. */
export function getMemberName(invitations: Invitations, { id, name }: ClusterMember): string {
  if (name !== "") return name;
  const joined = invitations.all.find((record) => record.memberId === id && record.name !== "");
  return (invitations.get(recordId(id)) ?? joined)?.name ?? "";
}

export function createNameRecord(
  invitations: Invitations,
  { id, name }: Pick<ClusterMember, "id" | "name">,
  nowMs: number,
): InvitationChange {
  return InvitationChange.create({
    id: recordId(id),
    name,
    memberId: REDEEMER_ID,
    expires: Math.floor(nowMs),
    time: invitations.discardTime(nowMs),
  });
}
