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
  RequestOp,
  TxnRequest,
  type TxnResponse,
} from "@kvorum/proto";
import type { GetCaller } from "../../auth/caller.ts";
import { type ReadMemory, runWithAdmission } from "../../lib/read-memory.ts";
import type { AsyncResult, Reply } from "../../lib/reply.ts";
import { applyTxn, checkTxnReadable } from "../../mvcc/txn/apply-txn.ts";
import { CorruptRecordError } from "../../mvcc/records/corrupt-records.ts";
import { rangeStream } from "../../mvcc/range/range-stream.ts";
import {
  checkDeleteRangeRequest,
  checkPutRequest,
  checkRangeRequest,
  checkRangeStreamRequest,
  checkTxnRequest,
  dependsOnValues,
  isReadOnlyTxn,
  isSerializableTxn,
} from "../../mvcc/txn/txn-check.ts";
import { estimateTxn, mayReadManyKeys, measureTxn } from "../../mvcc/txn/txn-size.ts";
import { hasPut, putCost, txnCost } from "../apply/quota.ts";
import type { ServiceOptions } from "../member-services.ts";
import type { SpaceGuard } from "../space/space-guard.ts";

/** Target chunk size for a streamed range, chosen so that the data is still in the CPU cache when it is sent. */
const STREAM_CHUNK_BYTES = 512 * 1024;

export interface KvServiceOptions extends ServiceOptions {
  readonly space: SpaceGuard;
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
    return this.#options.reads.runLinearizable(() => this.#range(request, getCaller, memory));
  }

  async *rangeStream(
    request: RangeRequest,
    getCaller: GetCaller,
    memory?: ReadMemory,
  ): AsyncGenerator<RangeResponse> {
    checkRangeStreamRequest(request);
    const { reads, state, requestBytesMax } = this.#options;
    if (!request.serializable) await reads.wait();
    if (state.auth.isEnabled) state.permissions.range(getCaller(), request);
    const chunkBytes = Math.min(requestBytesMax, STREAM_CHUNK_BYTES);
    yield* rangeStream(state.store, request, chunkBytes, memory);
  }

  put(request: PutRequest, getCaller: GetCaller): Reply<PutResponse> {
    checkPutRequest(request);
    this.#options.space.check(putCost(request));
    if (request.ignoreValue) {
      this.#checkReadable(
        TxnRequest.create({ success: [RequestOp.create({ requestPut: request })] }),
        getCaller,
      );
    }
    return this.#options.proposals.submit("put", request, getCaller());
  }

  deleteRange(
    request: DeleteRangeRequest,
    getCaller: GetCaller,
    memory?: ReadMemory,
  ): AsyncResult<DeleteRangeResponse> {
    checkDeleteRangeRequest(request);
    const { proposals } = this.#options;
    if (!request.prevKv || request.rangeEnd.length === 0) {
      return proposals.submit("deleteRange", request, getCaller());
    }
    const asTxn = TxnRequest.create({
      success: [RequestOp.create({ requestDeleteRange: request })],
    });
    return runWithAdmission(() => {
      this.#reserve(asTxn, getCaller, memory);
      return proposals.submit("deleteRange", request, getCaller());
    });
  }

  txn(request: TxnRequest, getCaller: GetCaller, memory?: ReadMemory): AsyncResult<TxnResponse> {
    const { state, txnOpsMax } = this.#options;
    checkTxnRequest(request, state.settings.values.txnOpsMax ?? txnOpsMax);
    if (isReadOnlyTxn(request)) return this.#readOnlyTxn(request, getCaller, memory);
    if (!mayReadManyKeys(request)) return this.#proposeTxn(request, getCaller);
    return runWithAdmission(() => {
      this.#reserve(request, getCaller, memory);
      return this.#proposeTxn(request, getCaller);
    });
  }

  #proposeTxn(request: TxnRequest, getCaller: GetCaller): Reply<TxnResponse> {
    const { proposals, space } = this.#options;
    if (hasPut(request)) space.check(txnCost(request));
    if (dependsOnValues(request)) this.#checkReadable(request, getCaller);
    return proposals.submit("txn", request, getCaller());
  }

  async compact(request: CompactionRequest, getCaller: GetCaller): Promise<CompactionResponse> {
    const { proposals } = this.#options;
    const { header, removed } = await proposals.submit("compaction", request, getCaller());
    if (request.physical) {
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
      if (state.auth.isEnabled) state.permissions.range(getCaller(), request);
      return state.store.range(request, { memory });
    });
  }

  /** Reserves memory for the response. Reserves none for an unauthorized caller, whose request is rejected later. */
  #reserve(request: TxnRequest, getCaller: GetCaller, memory: ReadMemory | undefined): void {
    const { state } = this.#options;
    try {
      if (state.auth.isEnabled) state.permissions.txn(getCaller(), request);
    } catch (error) {
      if (error instanceof EtcdError) return;
      throw error;
    }
    if (memory === undefined) return;
    const estimate = estimateTxn(state.store, request);
    if (estimate <= memory.readBytesMax) return memory.reserve(estimate);
    // One large value in the sample inflates the estimate, so measure before rejecting the request.
    const bytes = measureTxn(state.store, request, memory.readBytesMax);
    memory.reserve(bytes, bytes);
  }

  /**
   * Rejects a request that this member could not apply because of a corrupt record. This must happen before
   * the request is proposed, because a member that cannot apply an entry has to stop.
   */
  #checkReadable(request: TxnRequest, getCaller: GetCaller): void {
    const { state } = this.#options;
    try {
      checkTxnReadable(state.store, request);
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
    if (!isSerializableTxn(request)) await reads.wait();
    if (mayReadManyKeys(request)) {
      await runWithAdmission(() => this.#reserve(request, getCaller, memory));
    }
    while (state.store.incrementalWrite !== undefined) await state.store.incrementalWrite;
    if (state.auth.isEnabled) state.permissions.txn(getCaller(), request);
    return applyTxn(state.store, request, { leases: state.lessor });
  }
}
