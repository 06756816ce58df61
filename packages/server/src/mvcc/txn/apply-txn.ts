/**
 * Applies a transaction in three steps. First it evaluates the comparisons against the pre-transaction state,
 * descending only into the branches that will run. Then it validates every operation in those branches.
 * Finally it executes them, which cannot fail. A transaction is therefore atomic, and all members reach the
 * same result, including those that discard the response.
 */
import {
  type Compare,
  Compare_CompareResult,
  Compare_CompareTarget,
  EtcdError,
  EtcdErrors,
  KeyValue,
  type RangeRequest,
  RangeResponse,
  type RequestOp,
  ResponseHeader,
  ResponseOp,
  type TxnRequest,
  TxnResponse,
} from "@kvorum/proto";
import { bytesToKey, compareBytes, EMPTY } from "../../lib/bytes.ts";
import { checkPut, deleteRangeInTxn, type LeaseTable, putInTxn } from "./apply-kv.ts";
import type { KeyIndex } from "../index/key-index.ts";
import { toKeyInterval } from "../key-interval.ts";
import type { Store } from "../store.ts";
import type { WriteTxn } from "./write-txn.ts";

export interface TxnOptions {
  readonly leases: LeaseTable;
  /** True if no client is waiting for the response. Ranges are then validated but not read. */
  readonly skipRanges?: boolean;
}

/**
 * Throws an `EtcdError` before making any change if an operation that would run is invalid, or a
 * `CorruptRecordError` if the outcome depends on a corrupt record. If only the response needs a corrupt
 * record, the transaction takes effect and `ResponseUnavailableError` is thrown.
 */
export function applyTxn(store: Store, request: TxnRequest, options: TxnOptions): TxnResponse {
  const branch = chooseBranch(store, request);
  checkBranch(store, branch, options.leases);
  store.counts.txns += 1;
  const txn = store.beginWrite();
  const response = executeBranch(txn, branch, options.skipRanges ?? false);
  txn.end();
  response.header = ResponseHeader.create({ revision: txn.revision });
  return txn.checkResponse(response);
}

/** Throws `CorruptRecordError` if the transaction's outcome depends on a corrupt record. */
export function checkTxnReadable(store: Store, request: TxnRequest): void {
  checkIgnoreValuePuts(store, chooseBranch(store, request));
}

function checkIgnoreValuePuts(store: Store, { ops, nested }: Branch): void {
  for (const { requestPut } of ops) {
    if (requestPut?.ignoreValue === true) store.newestRecord(bytesToKey(requestPut.key));
  }
  for (const branch of nested) checkIgnoreValuePuts(store, branch);
}

/** The operations that will run, and the selected branches of nested transactions, in order. */
interface Branch {
  readonly succeeded: boolean;
  readonly ops: readonly RequestOp[];
  readonly nested: readonly Branch[];
}

function chooseBranch(store: Store, request: TxnRequest): Branch {
  const succeeded = request.compare.every((compare) => applyCompare(store, compare));
  const ops = succeeded ? request.success : request.failure;
  const nested: Branch[] = [];
  for (const { requestTxn } of ops) {
    if (requestTxn !== undefined) nested.push(chooseBranch(store, requestTxn));
  }
  return { succeeded, ops, nested };
}

function checkBranch(store: Store, branch: Branch, leases: LeaseTable): void {
  let nested = 0;
  for (const { requestRange, requestPut, requestTxn } of branch.ops) {
    if (requestRange !== undefined) {
      checkRevision(store, requestRange);
    } else if (requestPut !== undefined) {
      checkPut(store, requestPut, leases);
    } else if (requestTxn !== undefined) {
      checkBranch(store, branch.nested[nested++]!, leases);
    }
  }
}

/**
 * Stricter than a standalone range: a negative revision is treated as compacted, except −1 before the first compaction.
 */
function checkRevision(store: Store, { revision }: RangeRequest): void {
  if (revision > store.currentRevision) throw EtcdError.from(EtcdErrors.futureRevision);
  if (revision !== 0 && revision < store.compactRevision) {
    throw EtcdError.from(EtcdErrors.compacted);
  }
}

function executeBranch(txn: WriteTxn, branch: Branch, skipRanges: boolean): TxnResponse {
  let nested = 0;
  const responses: ResponseOp[] = [];
  for (const op of branch.ops) {
    if (op.requestTxn !== undefined) {
      const responseTxn = executeBranch(txn, branch.nested[nested++]!, skipRanges);
      responses.push(ResponseOp.create({ responseTxn }));
    } else {
      responses.push(executeOp(txn, op, skipRanges));
    }
  }
  return TxnResponse.create({
    header: ResponseHeader.create(),
    succeeded: branch.succeeded,
    responses,
  });
}

function executeOp(txn: WriteTxn, op: RequestOp, skipRanges: boolean): ResponseOp {
  const { requestRange, requestPut, requestDeleteRange } = op;
  if (requestRange !== undefined) {
    const responseRange = skipRanges
      ? RangeResponse.create({ header: ResponseHeader.create({ revision: txn.revision }) })
      : txn.range(requestRange);
    return ResponseOp.create({ responseRange });
  }
  if (requestPut !== undefined) {
    return ResponseOp.create({ responsePut: putInTxn(txn, requestPut) });
  }
  if (requestDeleteRange !== undefined) {
    return ResponseOp.create({ responseDeleteRange: deleteRangeInTxn(txn, requestDeleteRange) });
  }
  return ResponseOp.create();
}

/**
 * Every existing key in the range must satisfy the comparison. If there are none, it is evaluated against a
 * missing key, whose numeric fields are all 0 and for which value comparisons always fail.
 */
function applyCompare(store: Store, compare: Compare): boolean {
  let keyCount = 0;
  let allSatisfied = true;
  store.visitLive(toKeyInterval(compare.key, compare.rangeEnd), (keyIndex, key) => {
    keyCount++;
    allSatisfied = satisfies(compare.result, compareKey(store, compare, key, keyIndex));
    return allSatisfied;
  });
  if (keyCount > 0) return allSatisfied;
  const isValue = compare.target === Compare_CompareTarget.VALUE;
  return !isValue && satisfies(compare.result, compareKey(store, compare, "", undefined));
}

/** Compares the key's target field with the one in `compare`. Returns a negative number, zero or a positive number. */
function compareKey(
  store: Store,
  compare: Compare,
  key: string,
  keyIndex: KeyIndex | undefined,
): number {
  switch (compare.target) {
    case Compare_CompareTarget.VERSION:
      return (keyIndex?.version ?? 0) - (compare.version ?? 0);
    case Compare_CompareTarget.CREATE:
      return (keyIndex?.created ?? 0) - (compare.createRevision ?? 0);
    case Compare_CompareTarget.MOD:
      return (keyIndex?.main ?? 0) - (compare.modRevision ?? 0);
    case Compare_CompareTarget.LEASE:
      return compareBigints(keyIndex?.lease ?? 0n, compare.lease ?? 0n);
    case Compare_CompareTarget.VALUE:
      return compareBytes(readValue(store, key), compare.value ?? EMPTY);
    default:
      return 0;
  }
}

function readValue(store: Store, key: string): Uint8Array {
  const record = store.newestRecord(key);
  return record === undefined ? EMPTY : KeyValue.decode(record).value;
}

function compareBigints(a: bigint, b: bigint): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}

/** An unknown result enum value is always satisfied. */
function satisfies(result: number, order: number): boolean {
  switch (result) {
    case Compare_CompareResult.EQUAL:
      return order === 0;
    case Compare_CompareResult.NOT_EQUAL:
      return order !== 0;
    case Compare_CompareResult.GREATER:
      return order > 0;
    case Compare_CompareResult.LESS:
      return order < 0;
    default:
      return true;
  }
}
