/** Translates member errors for v2 clients, and classifies them for retrying a change. */
import {
  EtcdError,
  EtcdErrors,
  type EtcdStatus,
  GrpcCode,
  isOutcomeUnknown,
  PROTECTED_PREFIX_MESSAGE,
} from "@kvorum/proto";
import type { AsyncResult } from "../../../base/lib/reply.ts";
import { TreeError } from "../tree-error.ts";

const NOT_ALLOWED: readonly EtcdStatus[] = [
  EtcdErrors.permissionDenied,
  EtcdErrors.userEmpty,
  EtcdErrors.invalidAuthToken,
];
const CONFLICTS: readonly EtcdStatus[] = [
  EtcdErrors.compacted,
  EtcdErrors.keyNotFound,
  EtcdErrors.leaseNotFound,
];

function isOneOf(error: unknown, statuses: readonly EtcdStatus[]): boolean {
  return error instanceof EtcdError && statuses.some((status) => error.is(status));
}

/** Reports whether a key, a lease or the revision that was read no longer exists, so that a retry may succeed. */
export function isConflict(error: unknown): boolean {
  return isOneOf(error, CONFLICTS);
}

/** Reports whether the change may have been applied, or may still be. */
export function mayBeApplied(error: unknown): boolean {
  if (isOneOf(error, [EtcdErrors.tooManyRequests])) return false;
  return error instanceof EtcdError && (error.code === GrpcCode.Unknown || isOutcomeUnknown(error));
}

/** Returns undefined if the caller lacks permission. */
export function ignorePermissionDenied<T>(
  request: () => T | AsyncResult<T>,
): Promise<T | undefined> {
  return ignoreError(EtcdErrors.permissionDenied, request);
}

export async function ignoreError<T>(
  status: EtcdStatus,
  request: () => T | AsyncResult<T>,
): Promise<T | undefined> {
  try {
    return await request();
  } catch (error) {
    if (isOneOf(error, [status])) return undefined;
    throw error;
  }
}

/** Converts an `EtcdError`, because v2 clients understand only `TreeError`s. Other errors are returned unchanged. */
export function toTreeError(error: unknown): unknown {
  if (!(error instanceof EtcdError)) return error;
  if (isOneOf(error, NOT_ALLOWED)) return new TreeError("unauthorized", "Insufficient credentials");
  if (error.message.startsWith(PROTECTED_PREFIX_MESSAGE)) {
    return new TreeError("dirNotEmpty", error.message);
  }
  // Most operations in a transaction are guards on ancestor directories, so too many operations means that the path is
  // too deep.
  if (error.is(EtcdErrors.tooManyOps)) return new TreeError("invalidField", "the path is too deep");
  // Clients of v2 take a status of 500 for a failed member, and repeat the request on the next one.
  if (error.is(EtcdErrors.tooManyRequests)) {
    return new TreeError("raftInternal", error.message, 0, 429);
  }
  return new TreeError("raftInternal", error.message);
}
