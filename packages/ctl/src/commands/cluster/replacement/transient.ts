import { EtcdError, GrpcCode } from "@kvorum/proto";

/** Codes of errors that a retry cannot fix. */
const PERMANENT_ERROR_CODES: ReadonlySet<number> = new Set([
  GrpcCode.InvalidArgument,
  GrpcCode.PermissionDenied,
  GrpcCode.Unauthenticated,
  GrpcCode.Unimplemented,
]);

/** Reports whether a membership request may succeed later, as after an election. */
export function isTransient(error: unknown): error is EtcdError {
  return error instanceof EtcdError && !PERMANENT_ERROR_CODES.has(error.code);
}
