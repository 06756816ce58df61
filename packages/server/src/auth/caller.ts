/** Identifies the connection a request arrived on, for key history and scheduling. It grants no permissions. */
export interface ClientIdentity {
  /** IP address; empty if unknown. */
  readonly address: string;
  /** The common name in the client's certificate; empty if there is none, or if the client has authenticated. */
  readonly name: string;
  /** Numbers the connection within this process, for fair scheduling. It is not replicated. */
  readonly connection?: number | undefined;
}

/** The identity behind a request, as known to the member that received it. */
export interface Caller {
  /** Empty for a client that has not authenticated. */
  readonly user: string;
  /** The auth revision at which the user was authenticated, or 0 for an unauthenticated client. */
  readonly authRevision: number;
  /** Undefined for members and for unidentified clients. */
  readonly client?: ClientIdentity | undefined;
}

export const ANONYMOUS: Caller = { user: "", authRevision: 0 };

/** The identity for requests that members issue internally. No client can authenticate as this caller. */
export const MEMBER: Caller = { user: "root", authRevision: 0 };

/**
 * Returns the current caller. Call it for every check, because permissions can change while a request waits.
 * Throws an `EtcdError` if the client's credentials have become invalid.
 */
export type GetCaller = () => Caller;

export function isMember({ user, authRevision }: Caller): boolean {
  return authRevision === 0 && user === MEMBER.user;
}

const PORT = /:\d+$/;

/** The IP address in `host:port`; empty if unknown. */
export function getHost(address: string): string {
  return PORT.test(address) ? address.replace(PORT, "").replace(/^\[(.*)\]$/, "$1") : "";
}
