import { EtcdErrors } from "@kvorum/proto";
import { leaseExpiredError } from "../rpc/keep-alive.ts";
import type { KeyspaceClient } from "../rpc/keyspace-client.ts";
import { CallScope } from "../transport/call-scope.ts";
import { CALL_OPTIONS, checkCallOptions } from "../transport/check-argument.ts";
import type { CallOptions } from "../transport/options.ts";
import { toEtcdError } from "../transport/to-etcd-error.ts";
import { SESSION_OPTIONS } from "./check-recipe.ts";

const DEFAULT_TTL_SECONDS = 60;
/** If this many exchanges in a row are slow, the link itself is, and another would not help. */
const EXCHANGES_MAX = 4;

export interface SessionOptions extends CallOptions {
  /** The lease TTL. Default: 60. Servers raise it to their minimum. */
  readonly ttlSeconds?: number | undefined;
  /**
   * Time for the owner to stop its work between a reported loss and the earliest expiry of the lease. It is
   * added to `ttlSeconds` for a new lease, and capped at half the TTL of an existing one. Default: 0.
   */
  readonly graceSeconds?: number | undefined;
  /** An existing lease to resume instead of granting a new one, for example after a restart. */
  readonly leaseId?: bigint | undefined;
}

export interface GrantedLease {
  readonly id: bigint;
  readonly ttlSeconds: number;
  /** The monotonic time until which the session is valid. The lease is valid for `graceMs` longer. */
  readonly expiresAt: number;
  readonly graceMs: number;
  readonly latencyMs: number;
}

/**
 * Grants or resumes a lease. Its TTL must be counted from the start of the call, which may have waited for a connection
 * or a leader, so a slow call is followed by a renewal.
 */
export async function obtainLease(
  client: KeyspaceClient,
  options: SessionOptions,
): Promise<GrantedLease> {
  checkCallOptions(options, [...CALL_OPTIONS, ...SESSION_OPTIONS, "leaseId"]);
  const {
    ttlSeconds = DEFAULT_TTL_SECONDS,
    graceSeconds: grace = 0,
    leaseId,
    timeoutMs,
    ...rest
  } = options;
  // A negative grace period would outlive the lease.
  const graceSeconds = Math.max(0, grace);
  const deadline = new CallScope(timeoutMs);
  let id = leaseId;
  for (let count = 1; ; count++) {
    const sentAt = performance.now();
    const callOptions = { ...rest, timeoutMs: timeoutMs && deadline.callOptions().timeoutMs };
    const exchange =
      id === undefined
        ? client.lease.grant({ TTL: Math.ceil(ttlSeconds + graceSeconds) }, callOptions)
        : client.lease.keepAliveOnce(id, callOptions);
    const response = await exchange.catch((error: unknown) => {
      if (leaseId !== undefined || !toEtcdError(error).is(EtcdErrors.leaseNotFound)) throw error;
      return undefined;
    });
    id = response?.ID;
    const TTL = response?.TTL ?? 0;
    const graceMs = 1000 * (leaseId === undefined ? graceSeconds : Math.min(graceSeconds, TTL / 2));
    const [validMs, latencyMs] = [TTL * 1000 - graceMs, performance.now() - sentAt];
    const isLast = count === EXCHANGES_MAX;
    if (id !== undefined && latencyMs < (isLast ? validMs : validMs / 3)) {
      return { id, ttlSeconds: TTL, expiresAt: sentAt + validMs, graceMs, latencyMs };
    }
    if (isLast) throw leaseExpiredError();
  }
}
