/**
 * Applies a transaction in three phases. First it evaluates the comparisons against the pre-transaction state,
 * descending only into the branches that will run. Then it validates every operation in those branches.
 * Finally it executes them, which cannot fail. A transaction is therefore atomic, and all members reach the
 * same result.
 *
 * The member that responds reads the ranges and previous versions afterward, while later entries are applied.
 */
import {
  type DeleteRangeRequest,
  DeleteRangeResponse,
  type PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  RequestOp,
  ResponseHeader,
  ResponseOp,
  TxnRequest,
  TxnResponse,
} from "@kvorum/proto";
import { type Meter, runToEnd, type Steps } from "../../../base/lib/steps.ts";
import { scan } from "../index/scan.ts";
import { type KeyInterval, toKeyInterval } from "../key-interval.ts";
import type { Store } from "../store.ts";
import { checkPut, type LeaseTable, putInTxn } from "./apply-kv.ts";
import { type Branch, checkRevision, chooseBranch, listOps } from "./branch.ts";
import { type ReadView, RECORD_READ_KEYS } from "./compare.ts";
import { withPrevKvs } from "./large-response.ts";
import type { Preparation } from "./long-write.ts";
import { checkDeletedKeys, checkDeletedRanges, type Protection } from "./protection.ts";
import { PendingResponse, ResponseReads } from "./response-reads.ts";
import type { WriteTxn } from "./write-txn.ts";

/** This many single keys are read for the response during apply, which suffices for a compare-and-swap. */
export const INLINE_READS_MAX = 2;
/** Keys deleted in one step; fewer if `keysMin` is small. */
const STEP_KEYS = 128;
/** Writing a key takes about as long as visiting this many. */
const WRITE_KEYS = 2;
const LONG_KEY_BYTES = 16 * 1024;

export interface WriteOptions {
  readonly leases: LeaseTable;
  readonly protections: readonly Protection[];
  /** False if no client is waiting. Ranges are then validated but not read. */
  readonly needsResponse: boolean;
  /** A write that changes or visits this many keys is executed incrementally. */
  readonly keysMin: number;
  readonly meter: Meter;
}

export type TxnResult = TxnResponse | PendingResponse;

/**
 * Throws an `EtcdError` before making any change if an operation that would run is invalid, or a
 * `CorruptRecordError` if the outcome depends on a corrupt record. If only the response needs a corrupt
 * record, the transaction takes effect and `ResponseUnavailableError` is thrown.
 */
export function* prepareTxn(
  store: Store,
  request: TxnRequest,
  options: WriteOptions,
): Preparation<TxnResult> {
  const { state, currentRevision: revision, compactRevision } = store;
  const view = { state, revision, compactRevision, meter: options.meter };
  const branch = yield* chooseBranch(view, request);
  const isLarge = yield* checkOps(store, view, listOps(branch), options);
  const begin = (txn: WriteTxn): Execution => new Execution(store, txn, options);
  if (!isLarge) {
    return () => {
      const execution = begin(store.beginWrite());
      return execution.commit(runToEnd(execution.run(branch)));
    };
  }
  const execution = begin(store.beginIncrementalWrite());
  const response = yield* execution.run(branch);
  return () => execution.commit(response);
}

/** A standalone delete is applied as a transaction of one operation. */
export function toDeleteTxn(request: DeleteRangeRequest): TxnRequest {
  return TxnRequest.create({ success: [RequestOp.create({ requestDeleteRange: request })] });
}

export function toPutTxn(request: PutRequest): TxnRequest {
  return TxnRequest.create({ success: [RequestOp.create({ requestPut: request })] });
}

/** Deletes existing keys in one revision. `onCommit` runs just before that revision becomes visible. */
export function* prepareDeleteKeys(
  store: Store,
  keys: Iterable<string> & { readonly size: number },
  { protections, keysMin, meter }: Pick<WriteOptions, "protections" | "keysMin" | "meter">,
  onCommit: () => void,
): Preparation<void> {
  yield* checkDeletedKeys(keys, protections, meter);
  function* deleteAll(txn: WriteTxn): Steps<WriteTxn> {
    for (const key of keys) {
      txn.deleteRange({ start: key, end: `${key}\0`, isPoint: true });
      meter.count(WRITE_KEYS, key.length);
      yield;
    }
    return txn;
  }
  // A few keys can still be megabytes long.
  const isLarge =
    keys.size * WRITE_KEYS >= Math.min(keysMin, STEP_KEYS) ||
    [...keys].some((key) => key.length > LONG_KEY_BYTES);
  const prepared = isLarge ? yield* deleteAll(store.beginIncrementalWrite()) : undefined;
  return () => {
    const txn = prepared ?? runToEnd(deleteAll(store.beginWrite()));
    onCommit();
    txn.end();
  };
}

/** Returns true if the operations are too much work for one event-loop iteration. */
function* checkOps(
  store: Store,
  view: ReadView,
  ops: readonly RequestOp[],
  { leases, protections, keysMin, meter }: WriteOptions,
): Steps<boolean> {
  const deletes: KeyInterval[] = [];
  let keys = ops.length;
  let keptValues = 0;
  for (const { requestRange, requestPut, requestDeleteRange } of ops) {
    if (requestRange !== undefined) {
      checkRevision(view, requestRange);
    } else if (requestPut !== undefined) {
      const keptBytes = checkPut(store, requestPut, leases);
      if (requestPut.ignoreValue) keptValues++;
      meter.count(requestPut.ignoreValue ? RECORD_READ_KEYS : 0, keptBytes);
    } else if (requestDeleteRange !== undefined) {
      deletes.push(toKeyInterval(requestDeleteRange.key, requestDeleteRange.rangeEnd));
    }
    meter.count(1);
    yield;
  }
  if (deletes.length > 0) yield* checkDeletedRanges(view.state.index, deletes, protections, meter);
  const visit = (key: string): boolean => {
    keys += 1 + key.length / 1024;
    return keys * WRITE_KEYS < keysMin;
  };
  for (const range of deletes) {
    if (!range.isPoint && keys * WRITE_KEYS < keysMin) {
      yield* scan(view.state.index, range, { visit }, meter);
    }
  }
  return keys * WRITE_KEYS >= keysMin || keptValues > INLINE_READS_MAX;
}

/** Executes the operations of one transaction, and notes what their responses must read. */
class Execution {
  readonly #store: Store;
  readonly #txn: WriteTxn;
  readonly #options: WriteOptions;
  readonly #reads = new ResponseReads();
  #inlineReads = 0;

  constructor(store: Store, txn: WriteTxn, options: WriteOptions) {
    this.#store = store;
    this.#txn = txn;
    this.#options = options;
  }

  *run(branch: Branch): Steps<TxnResponse> {
    let nested = 0;
    const responses: ResponseOp[] = [];
    for (const { requestRange, requestPut, requestDeleteRange, requestTxn } of branch.ops) {
      const op = ResponseOp.create();
      if (requestRange !== undefined) this.#range(requestRange, op);
      else if (requestPut !== undefined) op.responsePut = this.#put(requestPut);
      else if (requestDeleteRange !== undefined) yield* this.#delete(requestDeleteRange, op);
      else if (requestTxn !== undefined) op.responseTxn = yield* this.run(branch.nested[nested++]!);
      responses.push(op);
      this.#reads.responses++;
      this.#options.meter.count(1);
      yield;
    }
    const { succeeded } = branch;
    return TxnResponse.create({ header: ResponseHeader.create(), succeeded, responses });
  }

  commit(response: TxnResponse): TxnResult {
    const txn = this.#txn;
    txn.end();
    response.header = this.#header();
    txn.checkResponse(response);
    if (!this.#options.needsResponse || !this.#reads.isNeeded) return response;
    const appliedAt = txn.changeCount > 0 ? txn.revision : undefined;
    return new PendingResponse(this.#store.state, response, this.#reads, appliedAt);
  }

  #header(): ResponseHeader {
    return ResponseHeader.create({ revision: this.#txn.revision });
  }

  #range(request: RangeRequest, op: ResponseOp): void {
    op.responseRange = RangeResponse.create({ header: this.#header() });
    this.#read(request, (result) => {
      op.responseRange = result;
    });
  }

  #put(request: PutRequest): PutResponse {
    const response = PutResponse.create();
    if (request.prevKv) {
      this.#read(RangeRequest.create({ key: request.key }), ({ kvs: [prevKv] }) => {
        if (prevKv !== undefined) response.prevKv = prevKv;
      });
    }
    const { counts } = this.#store;
    const bytesBefore = counts.putBytes;
    putInTxn(this.#txn, request);
    this.#options.meter.count(WRITE_KEYS, counts.putBytes - bytesBefore);
    response.header = this.#header();
    return response;
  }

  *#delete({ key, rangeEnd, prevKv }: DeleteRangeRequest, op: ResponseOp): Steps<void> {
    const txn = this.#txn;
    const { keysMin, meter } = this.#options;
    const response = DeleteRangeResponse.create();
    op.responseDeleteRange = response;
    if (prevKv) {
      this.#read(RangeRequest.create({ key, rangeEnd }), (result) => {
        op.responseDeleteRange = withPrevKvs(response, result);
      });
    }
    const range = toKeyInterval(key, rangeEnd);
    const before = txn.changeCount;
    if (range.isPoint) {
      txn.deleteRange(range);
    } else {
      this.#store.counts.deletes += 1;
      const stepKeys = Math.min(STEP_KEYS, keysMin);
      let next = txn.deleteSlice(range.start, range.end, stepKeys);
      while (next !== undefined) {
        meter.count(stepKeys * WRITE_KEYS);
        yield;
        next = txn.deleteSlice(next, range.end, stepKeys);
      }
    }
    response.deleted = txn.changeCount - before;
    response.header = this.#header();
    meter.count(Math.min(response.deleted, STEP_KEYS) * WRITE_KEYS);
  }

  /** Passes the range, as it is at this point of the transaction, to `assign`, either now or after the commit. */
  #read(request: RangeRequest, assign: (result: RangeResponse) => void): void {
    if (!this.#options.needsResponse) return;
    const txn = this.#txn;
    const isPoint = request.rangeEnd.length === 0;
    if (isPoint && !txn.isIncremental && this.#inlineReads++ < INLINE_READS_MAX) {
      const result = txn.range(request);
      this.#options.meter.count(RECORD_READ_KEYS, result.kvs[0]?.value.length);
      assign(result);
    } else {
      this.#reads.add(txn.planRange(request), assign);
    }
  }
}
