import { isError } from "@kvorum/proto";

/** The `code` of a system error (`ENOENT`, `EIO`, …); `undefined` for anything else. */
export function errorCode(error: unknown): string | undefined {
  if (isError(error) && "code" in error && typeof error.code === "string") {
    return error.code;
  }
  return undefined;
}

export function toError(thrown: unknown): Error {
  return isError(thrown) ? thrown : new Error(String(thrown));
}
