import {
  type AlarmRequest,
  AlarmRequest_AlarmAction,
  Auth,
  Backup,
  type DowngradeRequest,
  DowngradeRequest_DowngradeAction,
  KV,
  Maintenance,
  type RequestOp,
  type RestoreRequest,
  type TxnRequest,
} from "../gen/index.ts";
import { findMethod } from "../methods.ts";

function isWriteOp({ requestPut, requestDeleteRange, requestTxn }: RequestOp): boolean {
  if (requestTxn !== undefined) return hasWrites(requestTxn);
  return requestPut !== undefined || requestDeleteRange !== undefined;
}

const hasWrites = ({ success, failure }: TxnRequest): boolean =>
  success.some(isWriteOp) || failure.some(isWriteOp);

/** Reports whether a request can change the cluster. `method` is a gRPC path. */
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
