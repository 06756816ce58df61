/**
 * Sizes up a transaction before it is proposed. Once it is in the log, every member must apply it and its response must
 * be built, whatever that costs.
 */
import { EtcdError, RangeRequest, type RequestOp, type TxnRequest } from "@kvorum/proto";
import { bytesToKey } from "../../../base/lib/bytes.ts";
import type { Steps } from "../../../base/lib/steps.ts";
import { scan, type Visitor } from "../index/scan.ts";
import { type KeyInterval, mergeIntervals, toKeyInterval } from "../key-interval.ts";
import { recordAt } from "../range/range-reader.ts";
import { planRange, type RangePlan, visiblePosition } from "../range/range.ts";
import { DECODED_KEY_BYTES, STORED_KEY_BYTES } from "../range/selection.ts";
import { INLINE_READS_MAX } from "./apply-txn.ts";
import { chooseBranch, listOps } from "./branch.ts";
import { type ReadView, RECORD_READ_KEYS } from "./compare.ts";
import { comparesValue } from "./txn-check.ts";

const SIMPLE_TXN_OPS = 256;
/** An estimate of the response reads every this many-th record, so it reads at most 16 of the first 2,048. */
const SAMPLE_INTERVAL = 128;
const SAMPLED_KEYS = 2048;
/** Apply visits the deleted keys between the live ones too. */
const GROUP_KEYS = 32;

/** True for a few operations on single keys, such as a compare-and-swap, whose cost does not depend on the data. */
export function isSimpleTxn({ compare, success, failure }: TxnRequest): boolean {
  if (compare.length + success.length + failure.length > SIMPLE_TXN_OPS) return false;
  if (compare.some(({ rangeEnd }) => rangeEnd.length > 0)) return false;
  const reads = Math.max(success.reduce(addRecordsRead, 0), failure.reduce(addRecordsRead, 0));
  return reads <= INLINE_READS_MAX && compare.filter(comparesValue).length <= INLINE_READS_MAX;
}

function addRecordsRead(sum: number, op: RequestOp): number {
  const { requestRange, requestPut, requestDeleteRange, requestTxn } = op;
  const range = requestRange ?? requestDeleteRange;
  if (requestTxn !== undefined || (range?.rangeEnd.length ?? 0) > 0) return Infinity;
  const isRead = (requestPut ?? requestDeleteRange)?.prevKv ?? true;
  return isRead || requestPut?.ignoreValue === true ? sum + 1 : sum;
}

/**
 * Estimates the keys that apply visits on every member, in the more expensive branch, because the comparisons may have
 * a different outcome by then. Stops counting above `keysMax`.
 */
export function* estimateApplyKeys(
  view: ReadView,
  request: TxnRequest,
  keysMax: number,
): Steps<number> {
  const compared = request.compare.map(({ key, rangeEnd }) => toKeyInterval(key, rangeEnd));
  let keys = compared.length;
  for (const range of yield* mergeIntervals(
    compared.filter(({ isPoint }) => !isPoint),
    view.meter,
  )) {
    keys += yield* countVisits(view, range);
  }
  let branchKeysMax = 0;
  for (const ops of [request.success, request.failure]) {
    let branchKeys = ops.length;
    const deleted: KeyInterval[] = [];
    for (const { requestDeleteRange: deletion, requestTxn } of ops) {
      if (keys + branchKeys > keysMax) return keys + branchKeys;
      if (requestTxn !== undefined) {
        branchKeys += yield* estimateApplyKeys(view, requestTxn, keysMax - keys - branchKeys);
      } else if (deletion !== undefined && deletion.rangeEnd.length > 0) {
        deleted.push(toKeyInterval(deletion.key, deletion.rangeEnd));
        // Where deletes overlap, the later ones skip whole groups of keys.
        branchKeys += Math.floor((yield* countVisits(view, deleted.at(-1)!)) / GROUP_KEYS);
      }
    }
    for (const range of yield* mergeIntervals(deleted, view.meter)) {
      branchKeys += yield* countVisits(view, range);
    }
    branchKeysMax = Math.max(branchKeysMax, branchKeys);
  }
  view.meter.count(1);
  yield;
  return keys + branchKeysMax;
}

function* countVisits({ state, meter }: ReadView, range: KeyInterval): Steps<number> {
  let visits = 0;
  const visitor: Visitor = {
    visit: () => {
      visits++;
      return true;
    },
    trySkip: ({ live }) => {
      visits += live === 0 ? 1 : Math.max(live, GROUP_KEYS);
      return true;
    },
  };
  yield* scan(state.index, range, visitor, meter);
  return visits;
}

/**
 * Returns the size of the values that the puts with `ignore_value` write again, if the transaction ran now. Throws
 * `CorruptRecordError` if its outcome depends on a corrupt record.
 */
export function* measureKeptValues(view: ReadView, request: TxnRequest): Steps<number> {
  let bytes = 0;
  for (const { requestPut } of listOps(yield* chooseBranch(view, request))) {
    if (requestPut?.ignoreValue !== true) continue;
    const length = recordAt(view.state, bytesToKey(requestPut.key), view.revision)?.length ?? 0;
    bytes += length;
    view.meter.count(RECORD_READ_KEYS, length);
    yield;
  }
  return bytes;
}

export interface ResponseSizing {
  /** If true, every record is read instead of a sample. */
  readonly isExact: boolean;
  /** Sizing stops above this. */
  readonly bytesMax: number;
}

/** Returns the memory that the response of the larger branch needs. */
export function* sizeResponse(
  view: ReadView,
  request: TxnRequest,
  sizing: ResponseSizing,
): Steps<number> {
  let largest = 0;
  for (const ops of [request.success, request.failure]) {
    let bytes = 0;
    for (const op of ops) {
      if (bytes > sizing.bytesMax) break;
      const rest = { ...sizing, bytesMax: sizing.bytesMax - bytes };
      const read = toRead(op);
      if (op.requestTxn !== undefined) bytes += yield* sizeResponse(view, op.requestTxn, rest);
      else if (read !== undefined && !read.countOnly) bytes += yield* sizeRead(view, read, rest);
    }
    largest = Math.max(largest, bytes);
  }
  return largest;
}

function toRead({
  requestRange,
  requestPut,
  requestDeleteRange,
}: RequestOp): RangeRequest | undefined {
  if (requestPut?.prevKv === true) return RangeRequest.create({ key: requestPut.key });
  if (requestDeleteRange?.prevKv !== true) return requestRange;
  return RangeRequest.create({
    key: requestDeleteRange.key,
    rangeEnd: requestDeleteRange.rangeEnd,
  });
}

function* sizeRead(view: ReadView, read: RangeRequest, sizing: ResponseSizing): Steps<number> {
  try {
    return yield* sizePlan(view, planRange(view, read, view.revision, "visited-only"), sizing);
  } catch (error) {
    // The request itself reports a compacted revision or a corrupt record if this branch runs.
    if (error instanceof EtcdError) return 0;
    throw error;
  }
}

function* sizePlan(
  { state, meter }: ReadView,
  plan: RangePlan,
  { isExact, bytesMax }: ResponseSizing,
): Steps<number> {
  const { limit } = plan.request;
  const keysMax = limit > 0 && plan.order !== "values" ? limit : Infinity;
  const keyBytes = STORED_KEY_BYTES + (plan.order === "keys" ? 0 : DECODED_KEY_BYTES);
  let [count, samples, sampleBytes] = [0, 0, 0];
  const visitor: Visitor = {
    visit: (key, keyIndex, step) => {
      const position = visiblePosition(plan, keyIndex);
      if (position < 0) return true;
      if (isExact || (count < SAMPLED_KEYS && count % SAMPLE_INTERVAL === 0)) {
        const { length } = plan.needsRecords
          ? state.readRecord(key, keyIndex.mainAt(position), keyIndex.subAt(position))
          : key;
        step.count(RECORD_READ_KEYS, length);
        samples++;
        sampleBytes += length;
      }
      return ++count < keysMax && sampleBytes <= bytesMax;
    },
    trySkip: ({ live, maxRevision }) => {
      if (maxRevision > plan.atRevision) return false;
      if (live > 0 && (isExact || count < SAMPLED_KEYS)) return false;
      count += live;
      return true;
    },
  };
  yield* scan(state.index, plan.range, visitor, meter);
  return Math.ceil(Math.min(count, keysMax) * (keyBytes + sampleBytes / Math.max(samples, 1)));
}
