/** Serves KV requests. Writes go through the log, and linearizable reads wait for a ReadIndex round. */
import {
  type CompactionRequest,
  CompactionResponse,
  type DeleteRangeRequest,
  type DeleteRangeResponse,
  EtcdError,
  type PutRequest,
  type PutResponse,
  type RangeRequest,
  type RangeResponse,
  type TxnRequest,
  type TxnResponse,
} from "@kvorum/proto";
import { invalidArgument, orRejection, passes } from "../../base/lib/status-errors.ts";
import type { GetCaller } from "../../store/auth/caller.ts";
import { type ReadMemory, runWithAdmission } from "../../base/memory/read-memory.ts";
import { type AsyncResult, listenTo, Reply } from "../../base/lib/reply.ts";
import { type Meter, runSliced, runToEnd, type Slicer, type Steps } from "../../base/lib/steps.ts";
import { rangeStream } from "../../store/mvcc/range/range-stream.ts";
import { CorruptRecordError } from "../../store/mvcc/records/corrupt-records.ts";
import { UNKNOWN_REQUESTER } from "../../base/lib/client-share.ts";
import { toDeleteTxn, toPutTxn, type TxnResult } from "../../store/mvcc/txn/apply-txn.ts";
import type { ReadView } from "../../store/mvcc/txn/compare.ts";
import { sizeDeletion } from "../../store/mvcc/txn/deletion-size.ts";
import { PendingResponse, readTxn, withReadView } from "../../store/mvcc/txn/response-reads.ts";
import {
  checkDeleteRangeRequest,
  checkPutRequest,
  checkRangeRequest,
  checkRangeStreamRequest,
  checkTxnInSteps,
  checkTxnRequest,
  dependsOnValues,
  isReadOnlyTxn,
  isSerializableTxn,
} from "../../store/mvcc/txn/txn-check.ts";
import {
  estimateApplyKeys,
  isSimpleTxn,
  measureKeptValues,
  sizeResponse,
} from "../../store/mvcc/txn/txn-size.ts";
import { hasPut, putCost, txnCost } from "../../store/state/quota.ts";
import type { ServiceOptions } from "./service-options.ts";
import type { MemoryGuard } from "../memory/memory-guard.ts";
import type { SpaceGuard } from "../space/space-guard.ts";

/** Target chunk size for a streamed range, chosen so that the data is still in the CPU cache when it is sent. */
const STREAM_CHUNK_BYTES = 512 * 1024;

/**
 * Every write waits while a transaction is applied. One may visit all keys a few times, but nesting could otherwise
 * multiply that by thousands.
 */
const APPLY_PASSES_MAX = 4;
const APPLY_KEYS_ALLOWED = 2 ** 20;
/** The values that `ignore_value` writes again are committed at once. This is 128 values of the default maximum size. */
const KEPT_BYTES_MAX = 192 * 1024 * 1024;
/** A value counts each time that it is read. */
const COMPARED_BYTES_MAX = 2 * 1024 * 1024 * 1024;
/** A deletion of fewer keys is not worth a second scan to estimate its memory. */
const SIZED_KEYS_MIN = 8;

type Survey = [applyKeys: number, responseBytes: number, keptBytes: number];

export interface KvServiceOptions extends ServiceOptions {
  readonly space: SpaceGuard;
  readonly memory: Pick<MemoryGuard, "checkWrite" | "checkDeletion" | "checkRewrite">;
  /** The local `--max-txn-ops`, which applies unless a cluster setting overrides it. */
  readonly txnOpsMax: number;
  /** An upper bound on the target chunk size of a streamed range. */
  readonly requestBytesMax: number;
}

/** Permissions are checked when a request takes effect, which for writes is at apply time. */
export class KvService {
  readonly #options: KvServiceOptions;

  constructor(options: KvServiceOptions) {
    this.#options = options;
  }

  range(
    request: RangeRequest,
    getCaller: GetCaller,
    memory?: ReadMemory,
  ): AsyncResult<RangeResponse> | RangeResponse {
    checkRangeRequest(request);
    if (request.serializable) return this.#range(request, getCaller, memory);
    return this.#options.reads.runLinearizable(
      () => this.#range(request, getCaller, memory),
      getCaller,
    );
  }

  async *rangeStream(
    request: RangeRequest,
    getCaller: GetCaller,
    memory?: ReadMemory,
  ): AsyncGenerator<RangeResponse> {
    checkRangeStreamRequest(request);
    const { reads, state, requestBytesMax } = this.#options;
    if (!request.serializable) await reads.wait(getCaller);
    if (state.auth.isEnabled) state.permissions.range(getCaller(), request);
    const chunkBytes = Math.min(requestBytesMax, STREAM_CHUNK_BYTES);
    yield* rangeStream(state.store, request, chunkBytes, { memory, requester: getCaller() });
  }

  put(request: PutRequest, getCaller: GetCaller): AsyncResult<PutResponse> {
    checkPutRequest(request);
    const queued = this.#checkGrowth(putCost(request));
    if (queued === undefined) return this.#put(request, getCaller);
    return queued.then(() => this.#put(request, getCaller));
  }

  #put(request: PutRequest, getCaller: GetCaller): AsyncResult<PutResponse> {
    const { proposals } = this.#options;
    if (!request.ignoreValue) return proposals.submit("put", request, getCaller());
    return this.#afterReadCheck(toPutTxn(request), getCaller, () =>
      proposals.submit("put", request, getCaller()),
    );
  }

  deleteRange(
    request: DeleteRangeRequest,
    getCaller: GetCaller,
    memory?: ReadMemory,
  ): AsyncResult<DeleteRangeResponse> {
    checkDeleteRangeRequest(request);
    const { proposals } = this.#options;
    if (request.rangeEnd.length === 0) {
      return proposals.submit("deleteRange", request, getCaller()) as Reply<DeleteRangeResponse>;
    }
    const submit = (cost: number): Reply<TxnResult> =>
      proposals.submit("deleteRange", request, getCaller(), { cost }) as Reply<TxnResult>;
    return this.#survey(toDeleteTxn(request), getCaller, memory)
      .then((cost) => this.#respond(submit(cost), getCaller, memory))
      .then(({ responses }) => responses[0]!.responseDeleteRange!);
  }

  txn(request: TxnRequest, getCaller: GetCaller, memory?: ReadMemory): AsyncResult<TxnResponse> {
    const { state, txnOpsMax, proposals } = this.#options;
    const opsMax = state.settings.values.txnOpsMax ?? txnOpsMax;
    if (isReadOnlyTxn(request)) {
      checkTxnRequest(request, opsMax);
      return this.#readOnlyTxn(request, getCaller, memory);
    }
    if (!isSimpleTxn(request)) return this.#largeTxn(request, opsMax, getCaller, memory);
    checkTxnRequest(request, opsMax);
    const queued = hasPut(request) ? this.#checkGrowth(txnCost(request), request) : undefined;
    const submit = (): Reply<TxnResponse> =>
      this.#respond(proposals.submit("txn", request, getCaller()), getCaller, memory);
    if (queued !== undefined) {
      return queued.then(() => this.#afterReadCheck(request, getCaller, submit));
    }
    return dependsOnValues(request) ? this.#afterReadCheck(request, getCaller, submit) : submit();
  }

  /** Responds with the recorded result of an earlier attempt. */
  async repeatTxn(
    request: TxnRequest,
    getCaller: GetCaller,
    memory?: ReadMemory,
  ): Promise<TxnResponse> {
    const { state, txnOpsMax, proposals } = this.#options;
    const slicer = this.#slicerFor(getCaller);
    const opsMax = state.settings.values.txnOpsMax ?? txnOpsMax;
    await runSliced(checkTxnInSteps(request, opsMax, slicer), slicer);
    const repeated = proposals.submit("txn", request, getCaller(), { isRepeat: true });
    return this.#respond(repeated, getCaller, memory);
  }

  async #largeTxn(
    request: TxnRequest,
    opsMax: number,
    getCaller: GetCaller,
    memory: ReadMemory | undefined,
  ): Promise<TxnResponse> {
    const { proposals } = this.#options;
    const slicer = this.#slicerFor(getCaller);
    await runSliced(checkTxnInSteps(request, opsMax, slicer), slicer);
    if (hasPut(request)) await this.#checkGrowth(txnCost(request));
    const cost = await this.#survey(request, getCaller, memory);
    return this.#respond(
      proposals.submit("txn", request, getCaller(), { cost }),
      getCaller,
      memory,
    );
  }

  /** See `SpaceGuard.check`. */
  #checkGrowth(costBytes: number, txn?: TxnRequest): Promise<void> | undefined {
    this.#options.memory.checkWrite(txn);
    return this.#options.space.check(costBytes);
  }

  /** Reads what the response still lacks. That starts within apply, before a later entry can compact it away. */
  #respond(
    applied: Reply<TxnResult>,
    getCaller: GetCaller,
    memory: ReadMemory | undefined,
  ): Reply<TxnResponse> {
    const reply = new Reply<TxnResponse>();
    const onFailure = (error: unknown): void => reply.reject(error);
    const onReply = (result: TxnResult): void => {
      if (!(result instanceof PendingResponse)) return reply.resolve(result);
      const completed = result.complete({ slicer: this.#slicerFor(getCaller), memory });
      listenTo(completed, { onReply, onFailure });
    };
    applied.listen({ onReply, onFailure });
    return reply;
  }

  async compact(request: CompactionRequest, getCaller: GetCaller): Promise<CompactionResponse> {
    const { proposals } = this.#options;
    const { header, removed } = await proposals.submit("compaction", request, getCaller());
    if (request.physical) {
      this.#options.state.store.expediteCompactions();
      await removed;
      await this.#options.space.live.refresh();
    }
    return CompactionResponse.create({ header });
  }

  #range(
    request: RangeRequest,
    getCaller: GetCaller,
    memory?: ReadMemory,
  ): AsyncResult<RangeResponse> | RangeResponse {
    const { state } = this.#options;
    return runWithAdmission(() => {
      const requester = getCaller();
      if (state.auth.isEnabled) state.permissions.range(requester, request);
      if (request.rangeEnd.length === 0) return state.store.range(request, { memory, requester });
      return state.scheduler.measure(requester, () =>
        state.store.range(request, { memory, requester }),
      );
    });
  }

  /** Invalid credentials are reported when permissions are checked, after the request has been validated. */
  #slicerFor(getCaller: GetCaller): Slicer {
    const caller = orRejection(getCaller);
    return this.#options.state.scheduler.slicerFor(
      caller instanceof EtcdError ? UNKNOWN_REQUESTER : caller,
    );
  }

  #isPermitted(request: TxnRequest, getCaller: GetCaller): boolean {
    const { auth, permissions } = this.#options.state;
    return !auth.isEnabled || passes(() => permissions.txn(getCaller(), request));
  }

  /**
   * Rejects a write that is too expensive, reserves memory for its response, and returns the keys that applying it
   * visits. Does none of that for an unauthorized caller, whose proposal is rejected.
   */
  async #survey(
    request: TxnRequest,
    getCaller: GetCaller,
    memory: ReadMemory | undefined,
  ): Promise<number> {
    const { state, reads } = this.#options;
    if (!this.#isPermitted(request, getCaller)) {
      // This member may not have applied a grant yet.
      await reads.wait(getCaller);
      if (!this.#isPermitted(request, getCaller)) return 0;
    }
    const slicer = this.#slicerFor(getCaller);
    const survey = (view: ReadView): Promise<Survey> | Survey =>
      runSliced(this.#surveyInSteps(view, request, memory?.readBytesMax), slicer);
    const [keys, bytes, keptBytes] = await withReadView(state.store, { slicer, memory }, survey);
    if (keptBytes > 0) await this.#options.space.check(txnCost(request) + keptBytes);
    await runWithAdmission(() => memory?.reserve(bytes, bytes));
    return keys;
  }

  *#surveyInSteps(
    view: ReadView,
    request: TxnRequest,
    bytesMax: number | undefined,
  ): Steps<Survey> {
    const keysMax = APPLY_KEYS_ALLOWED + APPLY_PASSES_MAX * view.state.index.size;
    const keys = yield* estimateApplyKeys(view, request, keysMax);
    if (keys > keysMax) throw tooExpensive(`visit more than ${keysMax} keys`);
    if (keys >= SIZED_KEYS_MIN)
      this.#options.memory.checkDeletion(yield* sizeDeletion(view, request));
    let keptBytes = 0;
    if (dependsOnValues(request)) {
      const meter = limitBytes(view.meter, COMPARED_BYTES_MAX);
      keptBytes = yield* measureKeptValues({ ...view, meter }, request);
      if (keptBytes > KEPT_BYTES_MAX) throw tooExpensive(`rewrite ${keptBytes} bytes of values`);
      if (keptBytes > 0) this.#options.memory.checkRewrite(keptBytes);
    }
    if (bytesMax === undefined) return [keys, 0, keptBytes];
    const estimate = yield* sizeResponse(view, request, { isExact: false, bytesMax });
    if (estimate <= bytesMax) return [keys, estimate, keptBytes];
    // One large value in the sample inflates the estimate, so measure before rejecting the request.
    return [keys, yield* sizeResponse(view, request, { isExact: true, bytesMax }), keptBytes];
  }

  /** A few bytes of request can name a large value, so the check counts toward the iteration's work. */
  #afterReadCheck<T>(
    request: TxnRequest,
    getCaller: GetCaller,
    submit: () => Reply<T>,
  ): AsyncResult<T> {
    const slicer = this.#slicerFor(getCaller);
    const run = (): Reply<T> => {
      this.#checkReadable(request, getCaller, slicer);
      return submit();
    };
    return slicer.shouldYield ? slicer.pause().then(run) : run();
  }

  /**
   * Rejects a simple request that this member could not apply because of a corrupt record. This must happen before
   * the request is proposed, because a member that cannot apply an entry has to stop.
   */
  #checkReadable(request: TxnRequest, getCaller: GetCaller, meter: Meter): void {
    const { state } = this.#options;
    const { currentRevision: revision, compactRevision } = state.store;
    try {
      const view = { state: state.store.state, revision, compactRevision, meter };
      runToEnd(measureKeptValues(view, request));
    } catch (error) {
      // The error names keys, so only authorized callers get it. Other errors surface at apply time.
      if (!(error instanceof CorruptRecordError)) return;
      if (state.auth.isEnabled) state.permissions.txn(getCaller(), request);
      throw error;
    }
  }

  async #readOnlyTxn(
    request: TxnRequest,
    getCaller: GetCaller,
    memory?: ReadMemory,
  ): Promise<TxnResponse> {
    const { reads, state } = this.#options;
    if (!isSerializableTxn(request)) await reads.wait(getCaller);
    return readTxn(state.store, request, { slicer: this.#slicerFor(getCaller), memory }, () => {
      if (state.auth.isEnabled) state.permissions.txn(getCaller(), request);
    });
  }
}

function limitBytes(meter: Meter, bytesMax: number): Meter {
  let total = 0;
  return {
    count: (keys, bytes = 0) => {
      meter.count(keys, bytes);
      total += bytes;
      if (total > bytesMax) throw tooExpensive(`read more than ${bytesMax} bytes of values`);
    },
  };
}

function tooExpensive(work: string): EtcdError {
  return invalidArgument(
    `kvorum: the transaction would ${work} while all other writes wait; split it into several transactions`,
  );
}
