/**
 * Estimates the memory needed for the response of a transaction or a delete. Neither can be aborted once started, so
 * the memory is reserved in advance.
 */
import {
  type DeleteRangeRequest,
  EtcdError,
  RangeRequest,
  type RequestOp,
  type TxnRequest,
} from "@kvorum/proto";
import { CorruptRecordError } from "../records/corrupt-records.ts";
import { estimateRange, measureRange } from "../range/range-reader.ts";
import type { Store } from "../store.ts";

/** A transaction that reads at most this many single keys, such as a compare-and-swap, needs no estimate. */
const SMALL_TXN_KEYS = 2;

export function mayReadManyKeys(request: TxnRequest): boolean {
  return maxKeysRead(request) > SMALL_TXN_KEYS;
}

function maxKeysRead({ success, failure }: TxnRequest): number {
  return Math.max(success.reduce(addKeysRead, 0), failure.reduce(addKeysRead, 0));
}

function addKeysRead(sum: number, op: RequestOp): number {
  if (op.requestTxn !== undefined) return sum + maxKeysRead(op.requestTxn);
  const read = op.requestDeleteRange?.prevKv === true ? op.requestDeleteRange : op.requestRange;
  if (read === undefined) return sum;
  return read.rangeEnd.length === 0 ? sum + 1 : Infinity;
}

export function estimateTxn(store: Store, request: TxnRequest): number {
  return sumReadSizes(request, Infinity, (read) => estimateRange(store.state, read));
}

/** Reads the records to get their actual size, and stops once it exceeds `bytesMax`. */
export function measureTxn(store: Store, request: TxnRequest, bytesMax: number): number {
  return sumReadSizes(request, bytesMax, (read, remaining) =>
    measureRange(store.state, read, remaining),
  );
}

type RangeSizer = (read: RangeRequest, bytesMax: number) => number;

/** Uses the larger branch, because the comparisons may have a different outcome at apply time. */
function sumReadSizes(
  { success, failure }: TxnRequest,
  bytesMax: number,
  sizeOf: RangeSizer,
): number {
  const sizes = [success, failure].map((ops) => {
    let bytes = 0;
    for (const op of ops) {
      if (bytes > bytesMax) break;
      bytes += sizeOfOp(op, bytesMax - bytes, sizeOf);
    }
    return bytes;
  });
  return Math.max(...sizes);
}

function sizeOfOp(op: RequestOp, bytesMax: number, sizeOf: RangeSizer): number {
  if (op.requestTxn !== undefined) return sumReadSizes(op.requestTxn, bytesMax, sizeOf);
  const read = op.requestRange ?? toPrevKvRange(op.requestDeleteRange);
  try {
    return read === undefined || read.countOnly ? 0 : sizeOf(read, bytesMax);
  } catch (error) {
    // The request itself reports these errors if this branch runs.
    if (error instanceof EtcdError || error instanceof CorruptRecordError) return 0;
    throw error;
  }
}

function toPrevKvRange(deletion: DeleteRangeRequest | undefined): RangeRequest | undefined {
  if (deletion?.prevKv !== true) return undefined;
  return RangeRequest.create({ key: deletion.key, rangeEnd: deletion.rangeEnd });
}
