/**
 * Estimates the memory for the response of a transaction or a deletion. These run to their end once they have
 * begun, so they reserve it in advance.
 */
import {
  type DeleteRangeRequest,
  EtcdError,
  RangeRequest,
  type RequestOp,
  type TxnRequest,
} from "@kvorum/proto";
import { DamagedRecordError } from "./damaged-records.ts";
import { estimateRange } from "./range-reader.ts";
import type { Store } from "./store.ts";

/** A transaction that reads no more single keys, such as a compare-and-swap, is not worth an estimate. */
const FEW_KEYS = 2;

export function mayReadMuch(request: TxnRequest): boolean {
  return keysReadMax(request) > FEW_KEYS;
}

function keysReadMax({ success, failure }: TxnRequest): number {
  return Math.max(success.reduce(addKeysRead, 0), failure.reduce(addKeysRead, 0));
}

function addKeysRead(sum: number, op: RequestOp): number {
  if (op.requestTxn !== undefined) return sum + keysReadMax(op.requestTxn);
  const read = op.requestDeleteRange?.prevKv === true ? op.requestDeleteRange : op.requestRange;
  if (read === undefined) return sum;
  return read.rangeEnd.length === 0 ? sum + 1 : Infinity;
}

/** Takes the larger branch, because the comparisons may have another outcome when they are applied. */
export function estimateTxn(store: Store, { success, failure }: TxnRequest): number {
  const sizes = [success, failure].map((ops) => {
    let bytes = 0;
    for (const { requestRange, requestDeleteRange, requestTxn } of ops) {
      if (requestRange !== undefined) bytes += estimate(store, requestRange);
      if (requestDeleteRange !== undefined) bytes += estimateDeletion(store, requestDeleteRange);
      if (requestTxn !== undefined) bytes += estimateTxn(store, requestTxn);
    }
    return bytes;
  });
  return Math.max(...sizes);
}

function estimateDeletion(store: Store, { key, rangeEnd, prevKv }: DeleteRangeRequest): number {
  return prevKv ? estimate(store, RangeRequest.create({ key, rangeEnd })) : 0;
}

function estimate(store: Store, request: RangeRequest): number {
  try {
    return request.countOnly ? 0 : estimateRange(store.state, request);
  } catch (error) {
    // The request itself reports these, if its branch runs.
    if (error instanceof EtcdError || error instanceof DamagedRecordError) return 0;
    throw error;
  }
}
