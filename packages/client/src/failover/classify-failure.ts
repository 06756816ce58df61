/** Classifies a failed attempt: whether its endpoint is at fault, and whether the request may have taken effect. */
import {
  canonicalCode,
  classifyError,
  type EtcdError,
  EtcdErrors,
  FAILOVER_REFUSAL,
  GrpcCode,
  isError,
  isOutcomeUnknown,
} from "@kvorum/proto";
import { NO_RESPONSE } from "../diagnostics/errors.ts";

// grpc-js uses these messages for a call that had no connection, or that a GOAWAY or REFUSED_STREAM rejected.
const NOT_SENT =
  /^(No connection established|Name resolution failed|Channel closed before call|Stream refused by server)/;

/** The response was lost after the server had processed the request, although the status code does not say so. */
const RESPONSE_LOST =
  /^(Bandwidth exhausted|context deadline exceeded|context canceled|etcdserver: request timed out)/;

/**
 * Kvorum before 0.6.0 also responds with "no leader" when a proposal times out, and may still apply it. That timeout is
 * always longer than this.
 */
const PROPOSAL_TIMEOUT_MS_MIN = 5000;

/** True when the request certainly did not reach a server. */
export function isNotSent(error: EtcdError): boolean {
  return error.code === GrpcCode.Unavailable && NOT_SENT.test(error.message);
}

/** True if the member refused the request without processing it, for a reason that need not apply to other members. */
export function isRefusal(error: EtcdError, elapsedMs: number): boolean {
  return (
    (error.is(EtcdErrors.noLeader) && elapsedMs < PROPOSAL_TIMEOUT_MS_MIN) ||
    error.is(EtcdErrors.notSupportedForLearner) ||
    error.is(EtcdErrors.clusterIdMismatch) ||
    error.message.startsWith(FAILOVER_REFUSAL)
  );
}

/** True if a write that failed with this error may have been applied, or may still be. */
export function mayBeApplied(error: EtcdError, elapsedMs: number): boolean {
  if (isNotSent(error) || isRefusal(error, elapsedMs) || error.is(EtcdErrors.unhealthy)) {
    return false;
  }
  return (
    isOutcomeUnknown(error) ||
    isReset(error) ||
    isResponseTooLarge(error) ||
    RESPONSE_LOST.test(error.message)
  );
}

/** A server rejects a large request with the same status, so only grpc-js's own text shows that it was the response. */
function isResponseTooLarge({ cause }: EtcdError): boolean {
  return isError(cause) && cause.message.includes("Received message larger than max");
}

/** True if the stream or its connection ended without a status from the server. */
function isReset({ code, message }: EtcdError): boolean {
  return (
    (code === GrpcCode.Internal && message.startsWith("Received RST_STREAM")) ||
    (code === GrpcCode.Canceled && message === "Call cancelled")
  );
}

/** True if the same member may serve the request later. */
export function isUnavailable(error: EtcdError): boolean {
  if (error.code === GrpcCode.Unknown) return classifyError(error) === "unavailable";
  return canonicalCode(error) === GrpcCode.Unavailable || isReset(error);
}

/** True if a proxy got no response from the member that it chose. */
export function isProxyFailure({ message }: EtcdError): boolean {
  return /^Received HTTP status code 5\d\d$/.test(message);
}

/** True if a proxy did not forward the request. It may forward other methods, so its endpoint stays in use. */
export function isProxyRejection({ message }: EtcdError): boolean {
  return /^Received HTTP status code [34]\d\d$/.test(message);
}

/** True if the error is specific to the endpoint: it is down, has no leader, timed out or is a learner. */
export function isEndpointFailure(error: EtcdError): boolean {
  if (error.is(EtcdErrors.unhealthy)) return false;
  return isUnavailable(error) || error.code === GrpcCode.DeadlineExceeded || isRefusal(error, 0);
}

/** True if the member is running, but cannot reach a quorum at the moment. */
export function lacksQuorum(error: EtcdError): boolean {
  return (
    error.is(EtcdErrors.noLeader) ||
    error.is(EtcdErrors.leaderChanged) ||
    error.message.startsWith(EtcdErrors.timeout.message) ||
    error.message.startsWith(FAILOVER_REFUSAL)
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

/** Returns the cause as it follows an endpoint's address in a message. */
export function describeFailure(error: EtcdError): string {
  if (error.code === GrpcCode.DeadlineExceeded) return NO_RESPONSE.text;
  if (isNotSent(error)) return "not connected";
  if (isReset(error) || error.message === "Connection dropped") return "connection lost";
  return error.message.replace(FAILOVER_REFUSAL, "").replace(/^etcdserver: /, "");
}
