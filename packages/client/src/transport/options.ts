import type { MemberListResponse } from "@kvorum/proto";
import type { NoLeaderError, UnreachableError } from "../diagnostics/errors.ts";
import type { TlsOptions } from "../net/verify-host.ts";
import type { CallScope } from "./call-scope.ts";
import type { CertificateStore } from "./certificate-store.ts";
import type { PlaintextPolicy } from "./plaintext-policy.ts";

export type Balancing = "roundRobin" | "pinned" | "ordered";

/** "repeatable" means that the call is idempotent. */
export type RetryPolicy = "nonRepeatable" | "repeatable";

/** Options for connecting to a cluster. Durations are in milliseconds and sizes in bytes. */
export interface TransportOptions {
  /**
   * At least one endpoint, as host:port, http://…, https://…, unix://… or unixs://…. https and unixs always use TLS,
   * and http never does. The other forms use TLS if `tls` is set. If one endpoint uses TLS, a client with `authToken`
   * also requires TLS of every URL that is not listed here or passed to `setEndpoints`, such as a member's.
   */
  readonly endpoints: readonly string[];
  /**
   * "roundRobin" (default) spreads calls and streams over the healthy endpoints. "pinned" starts with a random
   * endpoint, and "ordered" with the first; both stay with an endpoint until it fails.
   */
  readonly balancing?: Balancing | undefined;
  /** The interval between probes of the endpoints in use. Default: 2.5 s. */
  readonly probeIntervalMs?: number | undefined;
  /**
   * Which cluster to use if the endpoints lead to several: the one with this ID, or with "majority" the one of most
   * endpoints, which costs the first call a round trip. Default: that of the first endpoint used. In every case, the
   * client follows a cluster that is restored under a new ID.
   */
  readonly clusterId?: bigint | "majority" | undefined;
  /** Called with the ID of the cluster in use and the ID of each endpoint that has reported one, when either changes. */
  readonly onClusterId?: ((id: bigint, reported: ReadonlyMap<string, bigint>) => void) | undefined;
  /** Called with the ID of another cluster that runs beside the client's own, and so is not its restored successor. */
  readonly onForeignCluster?: ((id: bigint) => void) | undefined;
  /** IDs from an earlier client's `onForeignCluster`. One wins a vote only with a majority of all endpoints. */
  readonly foreignClusterIds?: readonly bigint[] | undefined;
  /**
   * Called before the client follows its endpoints to another cluster ID. If it returns false, the client does not.
   * With this option, the client assumes that all endpoints once belonged to the cluster `clusterId`.
   */
  readonly isRestored?:
    | ((id: bigint, reported: ReadonlyMap<string, bigint>) => boolean)
    | undefined;
  /**
   * Called with each member list that the client's calls receive, and the endpoint that sent it. That includes the
   * responses to member changes, but not a serializable read without `hasLeader`, which may be arbitrarily stale.
   */
  readonly onMembers?: ((list: MemberListResponse, endpoint: string) => void) | undefined;
  /**
   * Maximum wait for a connection, within the call's own timeout. Default: the call's own timeout. Without
   * either, a call waits forever, because a cluster that is down may come back.
   */
  readonly dialTimeoutMs?: number | undefined;
  /**
   * For interactive applications. A call fails immediately with "context deadline exceeded" if every endpoint
   * is unreachable for a permanent reason, such as an expired certificate. After a call gets no response, the
   * client checks whether the cluster has a leader. Default: false.
   */
  readonly failFast?: boolean | undefined;
  /**
   * With `failFast`, reports why a call is waiting: no endpoint is reachable, or there is no leader. May be
   * called several times, and is called with undefined when the wait is over.
   */
  readonly onWait?: ((cause: UnreachableError | NoLeaderError | undefined) => void) | undefined;
  /** Timeout of unary calls that do not set their own. Default: no limit. */
  readonly commandTimeoutMs?: number | undefined;
  readonly tls?: TlsOptions | undefined;
  /**
   * Idle time after which a connection with open calls is pinged, to detect an unresponsive member and fail its
   * streams. At least 10 s, as in Go; 0 disables pings. Default: 30 s.
   */
  readonly keepaliveTimeMs?: number | undefined;
  /** How long to wait for a ping response before the connection is considered dead. Default: 10 s. */
  readonly keepaliveTimeoutMs?: number | undefined;
  /** Maximum response size. Default: 2^31 - 1. */
  readonly maxRecvBytes?: number | undefined;
  /** Maximum request size. Default: 2 MiB. */
  readonly maxSendBytes?: number | undefined;
  /** The HTTP/2 flow control window, which limits a stream's bytes per round trip and its unread bytes. Default: 4 MiB. */
  readonly receiveWindowBytes?: number | undefined;
  readonly log?: ClientLog | undefined;
  /** Default: each endpoint is dialed as it is written. @internal */
  readonly plaintext?: PlaintextPolicy | undefined;
  /** Set if `tls` is. @internal */
  readonly certificates?: CertificateStore | undefined;
  /** Reports whether a new connection should query the log position at once. @internal */
  readonly expectsWrites?: (() => boolean) | undefined;
  /**
   * Called before each request is sent, with the method path, such as "/etcdserverpb.KV/Put". If it throws, the call
   * fails with that error. It is not called for watches and keep-alives, which modify nothing.
   *
   * If the decision depends on the target endpoint, the guard can return an `EndpointCheck`.
   */
  readonly guard?: ((method: string, request: object) => EndpointCheck | void) | undefined;
}

/** Varies the first address of a name. */
export interface Rotation {
  /** The index of the first address to try, modulo their number. */
  readonly offset: number;
  /** An address that has failed, and is tried last. */
  readonly failed: string | undefined;
  readonly onResolved: (addresses: readonly string[]) => void;
}

export interface DialOptions extends TransportOptions {
  /** Default: the addresses of a name are tried in the order of the system's resolver. */
  readonly rotation?: Rotation | undefined;
  /** The address of the host, or of its proxy, in place of a lookup. */
  readonly ip?: string | undefined;
}

/**
 * Called with the target endpoint before each attempt. If it rejects, the call fails, except that it moves to another
 * endpoint after an error that is specific to this one, such as `clusterIdMismatch`. Its duration does not
 * count toward the call's timeout, so it needs its own timeout. `hasChoice` is false if the call can go nowhere else,
 * in which case the client neither sends nor checks a cluster ID. If it resolves to `pending`, the request is sent at
 * once, and the call fails if that promise rejects.
 */
export type EndpointCheck = (
  endpoint: string,
  hasChoice?: boolean,
) => Promise<void | { readonly pending: Promise<void> }>;

export type ClientLog = (
  level: "debug" | "warn",
  message: string,
  fields: Readonly<Record<string, string | number>>,
) => void;

export interface CallOptions {
  /** The timeout for the whole call, including connecting and retries. 0 means no limit. */
  readonly timeoutMs?: number | undefined;
  /** Gives a unary read another `timeoutMs` whenever its connection has received at least 32 KiB during the last. */
  readonly renewsTimeout?: boolean | undefined;
  /** Aborting fails the call with Canceled; the server may have processed it nevertheless. */
  readonly signal?: AbortSignal | undefined;
  /** Fails the call or stream if no endpoint has a leader, like clientv3's `WithRequireLeader`. */
  readonly hasLeader?: boolean | undefined;
  /** Sends the call to this endpoint only. It need not be one of the client's endpoints. */
  readonly endpoint?: string | undefined;
  /** Omits the auth token. */
  readonly withoutToken?: boolean | undefined;
  /** Aborts the call like `signal`. @internal */
  readonly parent?: CallScope | undefined;
}

export interface WriteOptions extends CallOptions {
  /**
   * "repeatable" declares the call idempotent, so that it is retried even if a server may already have
   * processed it and the cluster cannot deduplicate it. Default: "nonRepeatable".
   */
  readonly retry?: RetryPolicy | undefined;
  /** Called once if an attempt may be applied after the call has ended, or in addition to another attempt. */
  readonly onOutcomeUnknown?: (() => void) | undefined;
}
