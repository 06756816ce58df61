/**
 * Decides when a call is repeated, by the rules of etcd's own client, except those that could apply a write
 * twice.
 */
import { type EtcdError, EtcdErrors, GrpcCode, quorumOf } from "@kvorum/proto";
import { UnreachableError } from "../diagnostics/errors.ts";

/** "repeatable": processing it twice does no harm. */
export type RetryPolicy = "nonRepeatable" | "repeatable";

export const ATTEMPTS_MAX = 100;
const BACKOFF_MS = 25;
const BACKOFF_JITTER = 0.1;

// grpc-js itself repeats calls that a server refused before processing them. These errors are left: the
// call found no connection.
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

/**
 * True when another endpoint may do better, because this one is gone, has no leader, hangs or is a learner.
 */
export function isEndpointFailure(error: EtcdError): boolean {
  return (
    error.code === GrpcCode.Unavailable ||
    error.is(EtcdErrors.contextDeadlineExceeded) ||
    error.is(EtcdErrors.notSupportedForLearner)
  );
}

/** True when a member received the call and may have waited in vain for a leader. */
export function suggestsNoLeader(error: EtcdError): boolean {
  const isTimeout = error.is(EtcdErrors.contextDeadlineExceeded);
  return (
    (isTimeout || error.code === GrpcCode.Unavailable) && !(error.cause instanceof UnreachableError)
  );
}

/** True when a server refused the call because of its token, without processing it. */
export function isStaleToken(error: EtcdError): boolean {
  return (
    error.is(EtcdErrors.invalidAuthToken) ||
    error.is(EtcdErrors.authOldRevision) ||
    error.is(EtcdErrors.userEmpty)
  );
}

/**
 * Milliseconds to wait before an attempt; attempt 0 is the first. There is a pause after each quorum of
 * attempts.
 */
export function backoffMs(attempt: number, endpointCount: number): number {
  if (attempt === 0 || attempt % quorumOf(endpointCount) !== 0) return 0;
  return BACKOFF_MS * (1 + BACKOFF_JITTER * (Math.random() * 2 - 1));
}
