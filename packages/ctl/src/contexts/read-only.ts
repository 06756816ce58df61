/** Prevents a client from writing to the cluster of a read-only context. */
import type { Client, ClientOptions } from "@kvorum/client";
import {
  type AlarmRequest,
  AlarmRequest_AlarmAction,
  Auth,
  Backup,
  type DowngradeRequest,
  DowngradeRequest_DowngradeAction,
  findMethod,
  KV,
  Maintenance,
  type RequestOp,
  type RestoreRequest,
  type TxnRequest,
} from "@kvorum/proto";
import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";

function isWriteOp({ requestPut, requestDeleteRange, requestTxn }: RequestOp): boolean {
  if (requestTxn !== undefined) return hasWrites(requestTxn);
  return requestPut !== undefined || requestDeleteRange !== undefined;
}

const hasWrites = ({ success, failure }: TxnRequest): boolean =>
  success.some(isWriteOp) || failure.some(isWriteOp);

export function isMutation(method: string, request: object): boolean {
  switch (method) {
    case KV.txn.path:
      return hasWrites(request as TxnRequest);
    case Maintenance.alarm.path:
      return (request as AlarmRequest).action !== AlarmRequest_AlarmAction.GET;
    case Backup.restore.path:
      // A member rejects a preview that has a step.
      return (request as RestoreRequest).preview === undefined;
    case Maintenance.downgrade.path:
      return (request as DowngradeRequest).action !== DowngradeRequest_DowngradeAction.VALIDATE;
    case Auth.authenticate.path:
      // It creates a token, but reading requires one.
      return false;
    default:
      return findMethod(method)?.options.idempotency !== "no-side-effects";
  }
}

export function readOnlyError(context: string): CtlError {
  const text = `context ${context} is read-only, so nothing was changed; use --allow-changes to override`;
  return new CtlError(ExitCode.error, text);
}

export interface WriteGuard {
  readonly guard: ClientOptions["guard"];
  /** Rejects with the error that the guard would raise on the client's first write. */
  checkWritable(client: Client): Promise<void>;
  close(): void;
}

/** Returns the guard for a client whose endpoints came from the read-only context. */
export function rejectAllWrites(context: string): WriteGuard {
  return {
    guard: (method, request) => {
      if (isMutation(method, request)) throw readOnlyError(context);
    },
    checkWritable: () => Promise.reject(readOnlyError(context)),
    close: () => undefined,
  };
}
