/** The classification of errors by which every retry loop decides. Each loop names the classes that it accepts. */
import { EtcdErrors, type EtcdStatus } from "./error-codes.ts";
import { canonicalCode, EtcdError } from "./etcd-error.ts";
import { GrpcCode } from "./grpc-status.ts";

export type ErrorClass =
  /** A member has failed, an election is in progress, or the request timed out. */
  | "unavailable"
  /** No endpoint is usable, and waiting alone will not help: an expired certificate, for example. */
  | "misconfigured"
  /** A limit or a full queue rejected the request, which had no effect. Retry only with a backoff. */
  | "overloaded"
  /** A quota or a size limit. */
  | "exhausted"
  /** The endpoint is a learner. A voting member can serve the request. */
  | "learner"
  /** Another member is joining, or the membership has just changed. */
  | "reconfiguring"
  /** The lease or the leadership is gone. Only a new session can succeed. */
  | "sessionLost"
  /** A broken stream or a fault in the server. */
  | "internal"
  /** The request is invalid, forbidden or unsupported, or the error is not an API error. */
  | "permanent"
  /** The result depends on the cluster's state, as with a missing key or a compacted revision. */
  | "other";

const BY_STATUS: readonly (readonly [EtcdStatus, ErrorClass])[] = [
  [EtcdErrors.tooManyRequests, "overloaded"],
  [EtcdErrors.notSupportedForLearner, "learner"],
  [EtcdErrors.tooManyLearners, "reconfiguring"],
  [EtcdErrors.memberNotEnoughStarted, "reconfiguring"],
  [EtcdErrors.electionNotLeader, "sessionLost"],
  [EtcdErrors.leaseNotFound, "sessionLost"],
  [EtcdErrors.sessionExpired, "sessionLost"],
];

const BY_CODE: ReadonlyMap<number, ErrorClass> = new Map([
  [GrpcCode.Unavailable, "unavailable"],
  [GrpcCode.DeadlineExceeded, "unavailable"],
  [GrpcCode.ResourceExhausted, "exhausted"],
  [GrpcCode.Internal, "internal"],
  [GrpcCode.InvalidArgument, "permanent"],
  [GrpcCode.PermissionDenied, "permanent"],
  [GrpcCode.Unauthenticated, "permanent"],
  [GrpcCode.Unimplemented, "permanent"],
]);

/**
 * grpc-js reports most HTTP errors as Unknown. grpc-proxy and etcd 3.4 do the same with an error of their own context, and
 * a removed etcd member with a proposal that it may have forwarded.
 */
const UPSTREAM_FAILURE =
  /^(Received HTTP status code 5\d\d|context deadline exceeded|context canceled|raft: stopped)$/;

function classifyCode(error: { readonly code: number; readonly message?: string }): ErrorClass {
  if (error.code === GrpcCode.Unknown && UPSTREAM_FAILURE.test(error.message ?? "")) {
    return "unavailable";
  }
  return BY_CODE.get(canonicalCode(error)) ?? "other";
}

export function classifyError(error: unknown): ErrorClass {
  if (!(error instanceof EtcdError)) return "permanent";
  // The client's `UnreachableError` has this property.
  const cause = error.cause as { readonly isTransient?: boolean } | null | undefined;
  if (cause?.isTransient === false) return "misconfigured";
  // Match by prefix, because a member may append an explanation.
  const known = BY_STATUS.find(
    ([status]) =>
      error.is(status) || (error.code === status.code && error.message.startsWith(status.message)),
  );
  return known?.[1] ?? classifyCode(error);
}

/**
 * Reports whether the cluster is unavailable, or the error is in one of the classes in `also`. Repeat a write only if
 * it is idempotent, or if `isOutcomeUnknown` is false.
 */
export function isTransient(error: unknown, ...also: readonly ErrorClass[]): boolean {
  return ["unavailable", ...also].includes(classifyError(error));
}

/** Reports whether a write that failed with this status may have been applied, or may still be. */
export function isOutcomeUnknown(error: { readonly code: number }): boolean {
  return canonicalCode(error) === GrpcCode.Canceled || classifyCode(error) === "unavailable";
}
