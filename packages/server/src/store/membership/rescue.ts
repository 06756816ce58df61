/**
 * The record of a rescue, and the report in which members exchange such records. Both are stored or sent as JSON, so
 * IDs are hexadecimal strings. Times are in milliseconds since the Unix epoch.
 */
import { quorumSize, type RescueSummary } from "@kvorum/proto";

export interface ExcludedMember {
  readonly id: string;
  readonly name: string;
  readonly peerURLs: readonly string[];
}

export interface Rescue extends RescueSummary {
  /** True for `--force-new-cluster`, which takes effect without an operator's confirmation. */
  readonly isForced: boolean;
  readonly excluded: readonly ExcludedMember[];
  /** True if the member's log held its own removal, which the old cluster may have committed. */
  readonly wasLeaving?: boolean | undefined;
  /** The members whose data directories the rescue compared with its own, and fenced. */
  readonly fenced?: readonly string[] | undefined;
}

export interface RescueReport {
  /** The reporting member. */
  readonly id: string;
  readonly name: string;
  /** See `Cluster.originId`. Empty if unknown. */
  readonly originId: string;
  /** The IDs in its membership. */
  readonly members: readonly string[];
  /** The members whose removal is in its log but not applied. Releases before 0.4.0 omit this and `removed`. */
  readonly leaving?: readonly string[] | undefined;
  /** In a response: the requester's members that it has removed, other than by a rescue. */
  readonly removed?: readonly string[] | undefined;
  /** The rescues that its side descends from, oldest first. */
  readonly rescues: readonly Rescue[];
  readonly fencedBy?: Rescue | undefined;
  /** The IDs of the rescues that it has decided not to stop for. */
  readonly dismissed: readonly string[];
  /** The latest time at which each peer was certainly connected to it. */
  readonly connected: readonly { readonly id: string; readonly timeMs: number }[];
  /** The time since which it has had its current leader. */
  readonly leaderSinceMs?: number | undefined;
}

/**
 * The response to a report. `removed` comes from a member of the same cluster that exchanges no reports, and has removed
 * the sender. `untrusted` comes from a member that rejects the sender's certificate. Undefined if no member of the cluster responded.
 */
export type RescueReply = RescueReport | "removed" | "untrusted" | undefined;

export function excludes({ excluded }: Rescue, memberId: string): boolean {
  return excluded.some(({ id }) => id === memberId);
}

/** True if so many voters lack an entry that no quorum can have it. */
export function isUncommitted(voters: number, votersWithout: number): boolean {
  return voters - votersWithout < quorumSize(voters);
}

type Guard = (value: unknown) => boolean;

const isString: Guard = (value) => typeof value === "string";
const isBoolean: Guard = (value) => typeof value === "boolean";
const isId: Guard = (value) => typeof value === "string" && /^[0-9a-f]{1,16}$/.test(value);
const isTime: Guard = (value) => typeof value === "number" && value >= 0 && value < 8e15;
const listOf = (isItem: Guard): Guard => {
  return (value) => Array.isArray(value) && value.every(isItem);
};
const optional = (isPresent: Guard): Guard => {
  return (value) => value === undefined || isPresent(value);
};

function hasFields(value: unknown, fields: Readonly<Record<string, Guard>>): boolean {
  if (typeof value !== "object" || value === null) return false;
  return Object.entries(fields).every(([name, isValid]) => isValid(Reflect.get(value, name)));
}

export function isRescue(value: unknown): value is Rescue {
  return hasFields(value, {
    id: isId,
    memberId: isId,
    name: isString,
    timeMs: isTime,
    isForced: isBoolean,
    wasLeaving: optional(isBoolean),
    fenced: optional(listOf(isId)),
    excluded: listOf((member) =>
      hasFields(member, { id: isId, name: isString, peerURLs: listOf(isString) }),
    ),
  });
}

function isRescueReport(value: unknown): value is RescueReport {
  return hasFields(value, {
    id: isId,
    name: isString,
    originId: isString,
    members: listOf(isId),
    leaving: optional(listOf(isId)),
    removed: optional(listOf(isId)),
    rescues: listOf(isRescue),
    fencedBy: optional(isRescue),
    dismissed: listOf(isId),
    connected: listOf((peer) => hasFields(peer, { id: isId, timeMs: isTime })),
    leaderSinceMs: optional(isTime),
  });
}

/** Throws SyntaxError if the text is not a report. */
export function decodeRescueReport(text: string): RescueReport {
  const value: unknown = JSON.parse(text);
  if (!isRescueReport(value)) throw new SyntaxError("malformed rescue report");
  return value;
}
