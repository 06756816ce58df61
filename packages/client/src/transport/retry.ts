/** The retry policy. It follows clientv3, except where that could apply a write twice. */
import { type EtcdError, EtcdErrors, GrpcCode, quorumSize } from "@kvorum/proto";
import { UnreachableError } from "../diagnostics/errors.ts";

/** "repeatable" means that the call is idempotent. */
export type RetryPolicy = "nonRepeatable" | "repeatable";

export const ATTEMPTS_MAX = 100;
const BACKOFF_MS = 25;
const BACKOFF_JITTER = 0.1;

// grpc-js itself retries calls that a server rejected before processing them. The only other unsent calls are those
// that had no connection, which fail with these messages.
const NOT_SENT = /^(No connection established|Name resolution failed|Channel closed before call)/;

/** True when the request certainly did not reach a server. */
export function isNotSent(error: EtcdError): boolean {
  return error.code === GrpcCode.Unavailable && NOT_SENT.test(error.message);
}

export function canRetry(error: EtcdError, policy: RetryPolicy, endpointCount: number): boolean {
  if (error.is(EtcdErrors.notSupportedForLearner)) return endpointCount > 1;
  if (error.code !== GrpcCode.Unavailable) return false;
  return policy === "repeatable" || isNotSent(error);
}

/** True if the error is specific to the endpoint: it is down, has no leader, timed out or is a learner. */
export function isEndpointFailure(error: EtcdError): boolean {
  return (
    error.code === GrpcCode.Unavailable ||
    error.is(EtcdErrors.contextDeadlineExceeded) ||
    error.is(EtcdErrors.notSupportedForLearner)
  );
}

/**
 * Reports whether a missing leader could explain the error: a member was reached, but the call timed out or got
 * Unavailable.
 */
export function suggestsNoLeader(error: EtcdError): boolean {
  const isTimeout = error.is(EtcdErrors.contextDeadlineExceeded);
  return (
    (isTimeout || error.code === GrpcCode.Unavailable) && !(error.cause instanceof UnreachableError)
  );
}

/** True when a server rejected the call because of its token, without processing it. */
export function isStaleToken(error: EtcdError): boolean {
  return (
    error.is(EtcdErrors.invalidAuthToken) ||
    error.is(EtcdErrors.authOldRevision) ||
    error.is(EtcdErrors.userEmpty)
  );
}

/**
 * Returns the backoff before an attempt, counted from 0. As in clientv3, it backs off only after a quorum of
 * endpoints has been tried.
 */
export function backoffMs(attempt: number, endpointCount: number): number {
  if (attempt === 0 || attempt % quorumSize(endpointCount) !== 0) return 0;
  return BACKOFF_MS * (1 + BACKOFF_JITTER * (Math.random() * 2 - 1));
}
