/**
 * The record of a rescue, and the report in which members exchange such records. Both are stored or sent as JSON, so
 * IDs are hexadecimal strings. Times are in milliseconds since the Unix epoch.
 */
import type { RescueSummary } from "@kvorum/proto";

export interface ExcludedMember {
  readonly id: string;
  readonly name: string;
  readonly peerURLs: readonly string[];
}

export interface Rescue extends RescueSummary {
  /** True for `--force-new-cluster`, which takes effect without an operator's confirmation. */
  readonly isForced: boolean;
  readonly excluded: readonly ExcludedMember[];
}

export interface RescueReport {
  /** The reporting member. */
  readonly id: string;
  readonly name: string;
  /** See `Cluster.originId`. Empty if unknown. */
  readonly originId: string;
  /** The IDs in its membership. */
  readonly members: readonly string[];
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
 * The response to a report. `unsupported` and `removed` come from a member of the same cluster that exchanges no
 * reports; `removed` means that it has removed the sender. `untrusted` comes from a member
 * that rejects the sender's certificate. Undefined if no member of the cluster responded.
 */
export type RescueReply = RescueReport | "unsupported" | "removed" | "untrusted" | undefined;

export function excludes({ excluded }: Rescue, memberId: string): boolean {
  return excluded.some(({ id }) => id === memberId);
}

type Guard = (value: unknown) => boolean;

const isString: Guard = (value) => typeof value === "string";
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
    isForced: (flag) => typeof flag === "boolean",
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
