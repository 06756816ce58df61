import type { NoLeaderError, UnreachableError } from "../diagnostics/errors.ts";
import type { TlsOptions } from "../net/tls.ts";
import type { RetryPolicy } from "./retry.ts";

/** How to reach a cluster. All times are milliseconds, all sizes bytes. */
export interface TransportOptions {
  /**
   * host:port, http://…, https://…, unix://… or unixs://…; at least one. http means no TLS, https and unixs
   * mean TLS. The others use TLS when `tls` is given.
   */
  readonly endpoints: readonly string[];
  /**
   * "roundRobin" (default): calls and streams go to the connected endpoints in turn. "pinned": they stay
   * with one endpoint, at first a random one, as long as it works. Both avoid an endpoint for a while after
   * a failure.
   */
  readonly balancing?: "roundRobin" | "pinned" | undefined;
  /**
   * Maximum wait for a connection, within the call's own timeout. Default: the call's own timeout. Without
   * either, a call waits forever, because a cluster that is down may come back.
   */
  readonly dialTimeoutMs?: number | undefined;
  /**
   * For programs whose users wait. A call fails at once with "context deadline exceeded" when no endpoint
   * can be reached for a lasting reason, such as an expired certificate. After a call without an answer,
   * the client checks if the cluster has a leader. Default: false.
   */
  readonly failFast?: boolean | undefined;
  /**
   * With `failFast`: called with the reason why a call has to wait, because no endpoint can be reached at
   * the moment or there is no leader. May be called several times, and with undefined when the wait is
   * over.
   */
  readonly onWait?: ((cause: UnreachableError | NoLeaderError | undefined) => void) | undefined;
  /** Timeout of unary calls that do not set their own. Default: no limit. */
  readonly commandTimeoutMs?: number | undefined;
  readonly tls?: TlsOptions | undefined;
  /**
   * Silence after which a connection with open calls is probed. Probes end the streams of a member that
   * hangs. At least 10 s, as in Go. 0: never. Default: 30 s.
   */
  readonly keepaliveTimeMs?: number | undefined;
  /** How long to wait for the answer to a probe before the connection counts as dead. Default: 10 s. */
  readonly keepaliveTimeoutMs?: number | undefined;
  /** Largest response. Default: 2^31 - 1. */
  readonly maxRecvBytes?: number | undefined;
  /** Largest request. Default: 2 MiB. */
  readonly maxSendBytes?: number | undefined;
  readonly log?: ClientLog | undefined;
  /**
   * Called before each request is sent, with the path of its method, such as "/etcdserverpb.KV/Put". The call fails
   * with what it throws. Watches and keep-alives, which change nothing, are not asked about.
   *
   * If the decision depends on where the request goes, the guard returns a check of the endpoint.
   */
  readonly guard?: ((method: string, request: object) => EndpointCheck | void) | undefined;
}

/**
 * Called before each attempt of a call, with the endpoint that is about to get it. The call fails if it rejects. Its
 * time does not count towards the call's timeout, so it needs a limit of its own.
 */
export type EndpointCheck = (endpoint: string) => Promise<void>;

export type ClientLog = (
  level: "debug" | "warn",
  message: string,
  fields: Readonly<Record<string, string | number>>,
) => void;

/** Options of every call. */
export interface CallOptions {
  /** Time for the whole call: connecting, retries and the answer. 0: no limit. */
  readonly timeoutMs?: number | undefined;
  /** Aborting fails the call with Canceled; the server may have processed it nevertheless. */
  readonly signal?: AbortSignal | undefined;
  /** Fail, at once or later, when the asked member knows no leader. */
  readonly hasLeader?: boolean | undefined;
  /** Ask this endpoint and no other; it need not be among the client's. */
  readonly endpoint?: string | undefined;
  /** Send no auth token. */
  readonly withoutToken?: boolean | undefined;
}

/** Options of calls that change something. */
export interface WriteOptions extends CallOptions {
  /**
   * "repeatable" when processing the call twice does no harm. It is then sent again even if a server may
   * have processed it already. Default: "nonRepeatable".
   */
  readonly retry?: RetryPolicy | undefined;
}
