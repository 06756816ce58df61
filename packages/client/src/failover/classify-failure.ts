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
  WRITE_ID_EXPIRED,
} from "@kvorum/proto";
import { NO_RESPONSE } from "../diagnostics/errors.ts";
import { isWithdrawn } from "../transport/to-etcd-error.ts";

export type FailureKind =
  /** The request has not reached a server. */
  | "unsent"
  /** A member or a proxy did not process it, for a reason that another member, a login or time may remove. */
  | "refused"
  /** The request may have been processed. */
  | "lost"
  /** It was processed, and another attempt would get the same unusable response. */
  | "unreadable"
  /** The cluster or a proxy has rejected the request itself. */
  | "rejected";

/** The message of a call that had no connection. */
const NOT_SENT = "No connection established";

// grpc-js uses these messages for RST_STREAM, with a status code that depends on the frame's.
const RESET =
  /^(Received RST_STREAM|Call cancelled$|Bandwidth exhausted|Protocol not secure enough|Stream refused by server)/;

/** The errors of a member name their Go package, as do those of the gRPC library. */
const MEMBER_ERROR =
  /^(etcdserver|kvorum|mvcc|auth|election|mutex|raft|membership|lease|grpc): |^(Request|Response) message /;

/** The response was lost after the server had processed the request, although the status code does not say so. */
const RESPONSE_LOST = /^(context deadline exceeded|context canceled|etcdserver: request timed out)/;

/** `isOpenEnded` marks a call that may have written before it lost its leader. `isDirect` rules out that a proxy has made up the status. */
export function classifyFailure(
  error: EtcdError,
  isOpenEnded: boolean,
  isDirect: boolean,
): FailureKind {
  if (isNotSent(error) || isWithdrawn(error)) return "unsent";
  if (isUnreadable(error)) return "unreadable";
  if (isOpenEnded && error.is(EtcdErrors.noLeader)) return "lost";
  if (isRefusal(error) || isStaleToken(error) || isProxyRefusal(error)) return "refused";
  if (mayBeApplied(error) || (isProxyFailure(error) && !isDirect)) return "lost";
  return error.message === WRITE_ID_EXPIRED.message ? "refused" : "rejected";
}

/** True when the request certainly did not reach a server. */
export function isNotSent({ code, message }: EtcdError): boolean {
  return code === GrpcCode.Unavailable && message.startsWith(NOT_SENT);
}

/** True after REFUSED_STREAM, or if a GOAWAY has rejected the call. */
export function isStreamRefused({ message }: EtcdError): boolean {
  return message === "Stream refused by server";
}

/** True if the member refused the request without processing it, for a reason that need not apply to other members. */
export function isRefusal(error: EtcdError): boolean {
  return (
    error.is(EtcdErrors.noLeader) ||
    error.is(EtcdErrors.notSupportedForLearner) ||
    error.is(EtcdErrors.clusterIdMismatch) ||
    error.message.startsWith(FAILOVER_REFUSAL)
  );
}

/** True if a write that failed with this error may have been applied, or may still be. */
export function mayBeApplied(error: EtcdError): boolean {
  if (isNotSent(error) || isRefusal(error) || error.is(EtcdErrors.unhealthy)) {
    return false;
  }
  return (
    isOutcomeUnknown(error) ||
    isReset(error) ||
    isUnreadable(error) ||
    RESPONSE_LOST.test(error.message)
  );
}

/** A server rejects a large request with the same status, so only grpc-js's own text shows that it was the response. */
function isUnreadable({ cause, message }: EtcdError): boolean {
  const isTooLarge = isError(cause) && cause.message.includes("Received message larger than max");
  return isTooLarge || message.startsWith("Response message parsing error");
}

/** True if the stream or its connection ended without a status from the server. */
function isReset({ message }: EtcdError): boolean {
  return RESET.test(message);
}

/** True if the same member may serve the request later. */
export function isUnavailable(error: EtcdError): boolean {
  if (error.code === GrpcCode.Unknown) return classifyError(error) === "unavailable";
  return canonicalCode(error) === GrpcCode.Unavailable || isReset(error);
}

/** True if a proxy got no response from the member that it chose, or if the status may be a proxy's own. */
export function isProxyFailure({ code, message, status, cause }: EtcdError): boolean {
  if (message.startsWith("Received HTTP status code")) return /5\d\d$/.test(message);
  const isReceived = isError(cause) && "metadata" in cause;
  const isVague = code === GrpcCode.Unknown || code === GrpcCode.Internal;
  return isReceived && isVague && status === undefined && !MEMBER_ERROR.test(message);
}

/** True if a proxy has no route or no capacity for the request at the moment, as while it reloads. */
export function isProxyRefusal({ message }: EtcdError): boolean {
  return /^Received HTTP status code (404|408|425|429)$/.test(message);
}

/** True if a proxy did not forward the request. It may forward other methods, so its endpoint stays in use. */
export function isProxyRejection({ message }: EtcdError): boolean {
  return /^Received HTTP status code [34]\d\d$/.test(message);
}

/** True if the error is specific to the endpoint: it is down, has no leader, timed out or is a learner. */
export function isEndpointFailure(error: EtcdError): boolean {
  if (error.is(EtcdErrors.unhealthy)) return false;
  if (isNotSent(error) || error.code === GrpcCode.DeadlineExceeded) return true;
  return isUnavailable(error) || isRefusal(error);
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
  if (isNotSent(error) || isStreamRefused(error)) return "not connected";
  if (isReset(error) || error.message === "Connection dropped") return "connection lost";
  return error.message.replace(FAILOVER_REFUSAL, "").replace(/^etcdserver: /, "");
}
