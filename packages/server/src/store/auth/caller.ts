import type { CallState } from "../../base/lib/call-state.ts";
import type { ClientIdentity } from "../../base/lib/client-share.ts";

/** The identity behind a request, as known to the member that received it. */
export interface Caller {
  /** A member's own requests skip every permission check. No name or revision gives a client that privilege. */
  readonly kind: "client" | "member";
  /** Empty for a client that has not authenticated, or whose certificate names no user. */
  readonly user: string;
  /** The auth revision at which the user was authenticated, or 0 for an unauthenticated client. */
  readonly authRevision: number;
  /** Undefined for members and for unidentified clients. */
  readonly client?: ClientIdentity | undefined;
  /** The call that waits for the request. It is not replicated. */
  readonly call?: CallState | undefined;
}

export const ANONYMOUS: Caller = { kind: "client", user: "", authRevision: 0 };

/** The caller of the requests that members issue themselves. The log identifies it by this name and revision. */
export const MEMBER: Caller = { kind: "member", user: "root", authRevision: 0 };

/**
 * Returns the current caller. Call it for every check, because permissions can change while a request waits.
 * Throws an `EtcdError` if the client's credentials have become invalid.
 */
export type GetCaller = () => Caller;

/** True for a trusted certificate that names no user. As in etcd, it may make the requests that need no permission. */
export function isNonUser({ user, authRevision }: Caller): boolean {
  return user === "" && authRevision > 0;
}

export function isMember({ kind }: Caller): boolean {
  return kind === "member";
}
