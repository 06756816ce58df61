/** Classifies the failures of a download by the attempts that can still succeed. */
import { EtcdError, GrpcCode, isTransient } from "@kvorum/proto";
import { DigestError } from "../snapshot-digest.ts";

/** The other members would reject the caller too. */
const CALLER_ERRORS: readonly number[] = [
  GrpcCode.PermissionDenied,
  GrpcCode.Unauthenticated,
  GrpcCode.InvalidArgument,
];

/** A stream ends with one of these when a member stops, a connection breaks or a proxy resets the stream. */
const INTERRUPTIONS: readonly number[] = [
  GrpcCode.Unavailable,
  GrpcCode.Internal,
  GrpcCode.Canceled,
];

/** A failure of one member, which another may not share. */
export class SourceError extends Error {
  override readonly name = "SourceError";
}

/** The snapshot may lack acknowledged writes. The next call may reach another member, or one that has caught up. */
export class StaleError extends SourceError {}

/** No further call to the endpoint can tell which cluster is meant. */
export class MixedClustersError extends SourceError {
  constructor() {
    super("the endpoint leads to several clusters; use a member's own address");
  }
}

/** Reports whether the member that has failed with this error may succeed on another call. */
export function mayRecover(error: unknown): boolean {
  if (error instanceof EtcdError) return INTERRUPTIONS.includes(error.code) || isTransient(error);
  return error instanceof StaleError;
}

export function isSourceFailure(error: unknown): boolean {
  if (error instanceof EtcdError) return !CALLER_ERRORS.includes(error.code);
  return error instanceof SourceError || error instanceof DigestError;
}
