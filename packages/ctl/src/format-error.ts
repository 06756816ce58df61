import { EtcdError, EtcdErrors, type EtcdStatus, PROTECTED_PREFIX_MESSAGE } from "@kvorum/proto";

/** Errors that the Go client does not map to named errors. It prints them in gRPC's full "rpc error" form. */
const UNMAPPED_ERRORS: ReadonlySet<EtcdStatus> = new Set<EtcdStatus>([
  EtcdErrors.watchCanceled,
  EtcdErrors.canceled,
  EtcdErrors.deadlineExceeded,
  EtcdErrors.permissionNotGiven,
  EtcdErrors.invalidClientApiVersion,
  EtcdErrors.timeoutWaitAppliedIndex,
  EtcdErrors.authNoPasswordUser,
  EtcdErrors.timeoutLeaderTransfer,
  EtcdErrors.notPrimaryLessor,
  EtcdErrors.missingLeader,
  EtcdErrors.electionNoLeader,
  EtcdErrors.electionNotLeader,
  EtcdErrors.sessionExpired,
  EtcdErrors.unknownMethod,
]);

/** Errors that a server formats in gRPC's full form when it uses them as a watch cancel reason. */
const FULL_FORM_CANCEL_REASONS: ReadonlySet<EtcdStatus> = new Set<EtcdStatus>([
  EtcdErrors.permissionDenied,
  EtcdErrors.invalidAuthToken,
  EtcdErrors.userEmpty,
  EtcdErrors.authOldRevision,
]);

/** Returns etcdctl's message for a canceled watch: the cancel reason as the server sent it. */
export function formatWatchError(error: unknown): string {
  if (!(error instanceof EtcdError)) return formatError(error);
  const isFullForm = error.status !== undefined && FULL_FORM_CANCEL_REASONS.has(error.status);
  return isFullForm ? error.toRpcString() : error.message;
}

/** Returns etcdctl's message for an RPC error. */
export function formatError(error: unknown): string {
  // A failure while disposing takes precedence, as one in a `finally` block does.
  if (error instanceof SuppressedError) return formatError(error.error);
  if (!(error instanceof EtcdError)) return error instanceof Error ? error.message : String(error);
  if (error.message.startsWith(PROTECTED_PREFIX_MESSAGE)) return error.message;
  const isMapped = error.status !== undefined && !UNMAPPED_ERRORS.has(error.status);
  return isMapped ? error.message : error.toRpcString();
}
