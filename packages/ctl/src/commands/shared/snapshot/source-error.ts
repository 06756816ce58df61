/** Classifies the failures of a download by the attempts that can still succeed. */
import { EtcdError, GrpcCode } from "@kvorum/proto";
import { DigestError } from "../snapshot-digest.ts";

/** The other members would reject the caller too. */
const CALLER_ERRORS: readonly number[] = [
  GrpcCode.PermissionDenied,
  GrpcCode.Unauthenticated,
  GrpcCode.InvalidArgument,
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

export function isSourceFailure(error: unknown): boolean {
  if (error instanceof EtcdError) return !CALLER_ERRORS.includes(error.code);
  return error instanceof SourceError || error instanceof DigestError;
}
