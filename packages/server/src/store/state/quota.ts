/**
 * The space quota (`--quota-backend-bytes`). A request that would exceed it is rejected and raises the
 * NOSPACE alarm for this member. The alarm is replicated, so it blocks writes on every member until an
 * operator frees space and disarms it.
 */
import type { PutRequest, RequestOp, TxnRequest } from "@kvorum/proto";

const PUT_OVERHEAD_BYTES = 256;
export const LEASE_COST = 64;

export function putCost(request: PutRequest): number {
  return PUT_OVERHEAD_BYTES + request.key.length + request.value.length;
}

/** Returns the cost of the more expensive branch, including nested transactions. */
export function txnCost(request: TxnRequest): number {
  return Math.max(branchCost(request.success), branchCost(request.failure));
}

function branchCost(operations: readonly RequestOp[]): number {
  let bytes = 0;
  for (const operation of operations) {
    if (operation.requestPut !== undefined) bytes += putCost(operation.requestPut);
    if (operation.requestTxn !== undefined) bytes += txnCost(operation.requestTxn);
  }
  return bytes;
}

/** Reports whether either branch contains a put. Such transactions are rejected while NOSPACE is active. */
export function hasPut(request: TxnRequest): boolean {
  return [...request.success, ...request.failure].some(
    (operation) =>
      operation.requestPut !== undefined ||
      (operation.requestTxn !== undefined && hasPut(operation.requestTxn)),
  );
}
