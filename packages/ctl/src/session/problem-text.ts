/** One line about an error, for a place on the screen. */
import { NoLeaderError, UnreachableError } from "@kvorum/client";
import { EtcdError, EtcdErrors, GrpcCode } from "@kvorum/proto";
import { errorText } from "../error-text.ts";
import { adviceOn } from "./advice.ts";

const isReason = (error: unknown): error is UnreachableError | NoLeaderError =>
  error instanceof UnreachableError || error instanceof NoLeaderError;

export function problemText(error: unknown): string {
  if (isReason(error)) return error.message;
  if (error instanceof EtcdError) {
    if (isReason(error.cause)) return error.cause.message;
    if (error.code === GrpcCode.DeadlineExceeded) return "no answer in time";
    if (error.code === GrpcCode.Unimplemented) return "this server does not have it";
    if (error.is(EtcdErrors.permissionDenied)) return "the roles of the user do not allow it";
    const advice = adviceOn(error);
    return `${error.message}${advice === undefined ? "" : `; ${advice}`}`;
  }
  return errorText(error);
}

/** True if the same call may succeed later, without anybody's doing. */
export function isConnectionProblem(error: unknown): boolean {
  if (isReason((error as Error).cause)) return true;
  const codes: readonly number[] = [GrpcCode.Unavailable, GrpcCode.DeadlineExceeded];
  return error instanceof EtcdError && codes.includes(error.code);
}
