/** Describes errors in one line, for the UI and for diagnostic reports. */
import { isOutcomeUnknown, NoLeaderError, UnreachableError } from "@kvorum/client";
import { EtcdError, EtcdErrors, GrpcCode, isTransient } from "@kvorum/proto";
import { formatError } from "../format-error.ts";
import { hintFor } from "./hints.ts";

export const UNSUPPORTED = "not supported by this server";

const isConnectionError = (error: unknown): error is UnreachableError | NoLeaderError =>
  error instanceof UnreachableError || error instanceof NoLeaderError;

export function summarizeError(error: unknown): string {
  const outcome = isOutcomeUnknown(error) ? "; the outcome is unknown" : "";
  return `${summarizeCause(error)}${outcome}`;
}

function summarizeCause(error: unknown): string {
  if (isConnectionError(error)) return error.message;
  if (error instanceof EtcdError) {
    if (isConnectionError(error.cause)) return error.cause.message;
    if (error.code === GrpcCode.DeadlineExceeded) return "request timed out";
    if (error.code === GrpcCode.Unimplemented) return UNSUPPORTED;
    if (error.is(EtcdErrors.permissionDenied)) return "permission denied";
    const advice = hintFor(error);
    return `${error.message}${advice === undefined ? "" : `; ${advice}`}`;
  }
  return formatError(error);
}

/** True if the error is a connection failure or a timeout, so a retry may succeed. */
export function isConnectionErrorOrTimeout(error: unknown): boolean {
  return isConnectionError((error as Error).cause) || isTransient(error);
}
