/**
 * Reads the ranges and previous versions in a transaction's response, in slices and outside apply. Each read names the
 * revision and sub revision that it sees, so later writes do not affect it.
 */
import {
  EtcdError,
  EtcdErrors,
  isError,
  isPromise,
  type RangeResponse,
  type TxnRequest,
  TxnResponse,
  ResponseHeader,
  ResponseOp,
} from "@kvorum/proto";
import { type ReadMemory, runWithAdmission } from "../../../base/memory/read-memory.ts";
import { runSliced, type Slicer } from "../../../base/lib/steps.ts";
import { LargeRangeResponse } from "../range/large-range.ts";
import { readRange, readRangeSync } from "../range/range-reader.ts";
import { planRange, type RangePlan } from "../range/range.ts";
import { DECODED_KEY_BYTES, STORED_KEY_BYTES } from "../range/selection.ts";
import { ResponseUnavailableError } from "../records/corrupt-records.ts";
import type { LaggingReader, StoreState } from "../store-state.ts";
import type { Store } from "../store.ts";
import { checkRevision, chooseBranch } from "./branch.ts";
import { type ReadView, RECORD_READ_KEYS } from "./compare.ts";
import { encodeTxnResponse } from "./large-response.ts";

/** A response with more operations or bytes is encoded in slices. */
const SMALL_RESPONSE_OPS = 256;
const SMALL_RESPONSE_BYTES = 256 * 1024;
/** A reservation anticipates the remaining reads up to this factor, since each wait for more restarts them all. */
const RESERVATION_GROWTH_MAX = 4;

export interface ReadContext {
  readonly slicer: Slicer;
  readonly memory: ReadMemory | undefined;
}

export class ResponseReads {
  /** The number of operations in the response. */
  responses = 0;
  readonly plans: RangePlan[] = [];
  readonly #assigns: ((result: RangeResponse) => void)[] = [];
  #reservedBytes = 0;

  /** False if the response is complete, and small enough to encode at once. */
  get isNeeded(): boolean {
    return this.plans.length > 0 || this.responses > SMALL_RESPONSE_OPS;
  }

  add(plan: RangePlan, assign: (result: RangeResponse) => void): void {
    this.plans.push(plan);
    this.#assigns.push(assign);
  }

  /** Forgets the reads, but not how much memory they needed. */
  clear(): void {
    this.plans.length = 0;
    this.#assigns.length = 0;
  }

  /** `results` corresponds to `plans`. */
  assign(results: readonly RangeResponse[]): void {
    for (const [i, result] of results.entries()) this.#assigns[i]!(result);
  }

  /** The revisions must be pinned. If it throws `ReadQueued`, it retains nothing and can be called again. */
  async complete(
    state: StoreState,
    response: TxnResponse,
    { slicer, memory }: ReadContext,
  ): Promise<TxnResponse> {
    const results: RangeResponse[] = [];
    let heldBytes = 0;
    const share = memory && this.#share(memory, () => [heldBytes, results.length]);
    for (const plan of this.plans) {
      if (slicer.shouldYield) await slicer.pause();
      checkCanceled(memory);
      // A round trip to the engine's threads for each single key would take far longer than reading it.
      const read = plan.range.isPoint
        ? readRangeSync(state, plan)
        : readRange({ state, plan, slicer, memory: share });
      // Each `await` lets all other requests run, after which this one would find its slice expired.
      const result = isPromise(read) ? await read : read;
      const bytes = retainedBytes(result);
      if (plan.range.isPoint) slicer.count(RECORD_READ_KEYS, bytes);
      share?.reserve(bytes, bytes);
      heldBytes += bytes;
      results.push(result);
    }
    this.assign(results);
    const isSmall =
      heldBytes <= SMALL_RESPONSE_BYTES &&
      this.responses <= SMALL_RESPONSE_OPS &&
      !results.some((result) => result instanceof LargeRangeResponse);
    return isSmall ? response : runSliced(encodeTxnResponse(response, slicer), slicer);
  }

  /** The memory of one read, on top of what the finished reads hold. */
  #share(memory: ReadMemory, progress: () => [heldBytes: number, finished: number]): ReadMemory {
    return {
      readBytesMax: memory.readBytesMax,
      reserve: (bytes, measuredBytes = 0) => {
        const [heldBytes, finished] = progress();
        if (heldBytes + bytes > this.#reservedBytes) {
          const growth = Math.min(this.plans.length / (finished + 1), RESERVATION_GROWTH_MAX);
          this.#reservedBytes = Math.ceil((heldBytes + bytes) * growth);
        }
        memory.reserve(this.#reservedBytes, heldBytes + measuredBytes);
      },
    };
  }
}

function retainedBytes(result: RangeResponse): number {
  if (result instanceof LargeRangeResponse) return result.size * STORED_KEY_BYTES + result.bytes;
  // A decoded record is held twice, once as read and once as encoded.
  return result.kvs.reduce(
    (sum, { key, value }) => sum + DECODED_KEY_BYTES + 2 * (key.length + value.length),
    STORED_KEY_BYTES,
  );
}

/** The response of an applied transaction, which still lacks some reads. */
export class PendingResponse implements LaggingReader {
  readonly response: TxnResponse;
  readonly reads: ResponseReads;
  readonly #state: StoreState;
  readonly #compactRevision: number;
  readonly #appliedAt: number | undefined;

  /** `appliedAt` is undefined if the transaction changed nothing. */
  constructor(
    state: StoreState,
    response: TxnResponse,
    reads: ResponseReads,
    appliedAt: number | undefined,
  ) {
    this.response = response;
    this.reads = reads;
    this.#state = state;
    this.#compactRevision = state.compactRevision;
    this.#appliedAt = appliedAt;
  }

  /**
   * Call it before the next entry is applied, which may be a compaction. The memory that the reads wait for may be held by
   * a slow client, so the response pins its revision only while it reads.
   */
  async complete(context: ReadContext): Promise<TxnResponse> {
    const state = this.#state;
    state.laggingReaders.add(this);
    try {
      return await runWithAdmission(() => {
        const revision = this.#oldestRevision;
        if (revision < state.retainedRevision) throw EtcdError.from(EtcdErrors.compacted);
        return state.pins.hold(revision, () => this.reads.complete(state, this.response, context));
      });
    } catch (error) {
      throw this.#describeFailure(error);
    } finally {
      state.laggingReaders.delete(this);
    }
  }

  needsHistoryBelow(revision: number): boolean {
    const oldest = this.#oldestRevision;
    return oldest >= this.#state.retainedRevision && oldest < revision;
  }

  /** A read within the transaction's own revision needs the versions that the transaction has replaced. */
  get #oldestRevision(): number {
    const first = this.reads.plans.reduce((min, plan) => Math.min(min, plan.atRevision), Infinity);
    return Math.max(first - 1, this.#compactRevision);
  }

  /** The client must not take a failed read for a failed write. */
  #describeFailure(error: unknown): unknown {
    const isRejection = isError(error) && "code" in error && typeof error.code === "number";
    if (this.#appliedAt === undefined || !isRejection) return error;
    return new ResponseUnavailableError(this.#appliedAt, error);
  }
}

/** Runs `read` on the current revision, which no compaction removes until it has finished or its call is canceled. */
export function withReadView<T>(
  store: Store,
  { slicer, memory }: ReadContext,
  read: (view: ReadView) => T | Promise<T>,
): Promise<T> {
  const { state, currentRevision: revision, compactRevision } = store;
  const count = (keys: number, bytes?: number): void => {
    checkCanceled(memory);
    slicer.count(keys, bytes);
  };
  return state.pins.hold(compactRevision, () =>
    read({ state, revision, compactRevision, meter: { count } }),
  );
}

function checkCanceled(memory: ReadMemory | undefined): void {
  if (memory?.isCanceled === true) throw EtcdError.from(EtcdErrors.contextCanceled);
}

/** Serves a transaction that has only ranges, without apply. `admit` runs before each attempt, and may throw. */
export function readTxn(
  store: Store,
  request: TxnRequest,
  context: ReadContext,
  admit: () => void,
): Promise<TxnResponse> {
  const { slicer } = context;
  const reads = new ResponseReads();
  const attempt = async (view: ReadView): Promise<TxnResponse> => {
    const branch = runSliced(chooseBranch(view, request), slicer);
    const { succeeded, ops } = isPromise(branch) ? await branch : branch;
    const header = ResponseHeader.create({ revision: view.revision });
    reads.clear();
    const responses = ops.map(({ requestRange }) => {
      const op = ResponseOp.create();
      checkRevision(view, requestRange!);
      reads.add(planRange(view, requestRange!, view.revision), (result) => {
        op.responseRange = result;
      });
      return op;
    });
    reads.responses = responses.length;
    const response = await reads.complete(
      view.state,
      TxnResponse.create({ header, succeeded, responses }),
      context,
    );
    store.counts.txns += 1;
    store.counts.ranges += ops.length;
    return response;
  };
  return Promise.resolve(
    runWithAdmission(() => {
      admit();
      return withReadView(store, context, attempt);
    }),
  );
}
