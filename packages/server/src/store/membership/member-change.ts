/**
 * The context of a membership entry in the Raft log: the request ID (used to respond to the caller), the
 * affected member, and whether a learner is being promoted.
 */
import type { ConfChangeType } from "../../consensus/raft/messages.ts";
import { decodeMember, encodeMember } from "./member-codec.ts";
import type { ClusterMember } from "./member.ts";

export interface MemberChange {
  /** The ID of the request waiting for this change, or 0n for bootstrap entries. */
  readonly requestId: bigint;
  readonly isPromote: boolean;
  readonly member: ClusterMember;
}

export function encodeMemberChange(change: MemberChange): Uint8Array {
  const promote = change.isPromote ? "1" : "0";
  return Buffer.from(`${change.requestId},${promote},${encodeMember(change.member)}`);
}

/** Throws SyntaxError on malformed input. */
export function decodeMemberChange(bytes: Uint8Array): MemberChange {
  const text = Buffer.from(bytes).toString();
  const match = /^(\d+),([01]),(\{.*\})$/s.exec(text);
  if (match === null) throw new SyntaxError(`malformed membership change: ${text.slice(0, 80)}`);
  return {
    requestId: BigInt(match[1] ?? 0),
    isPromote: match[2] === "1",
    member: decodeMember(match[3] ?? ""),
  };
}

/** Maps a ConfChange type to its effect on the membership records. */
export function toChangeKind(type: ConfChangeType): "add" | "remove" | "update" {
  switch (type) {
    case "ConfChangeAddNode":
    case "ConfChangeAddLearnerNode":
      return "add";
    case "ConfChangeRemoveNode":
      return "remove";
    case "ConfChangeUpdateNode":
      return "update";
  }
}
