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
import type { Who } from "../../auth/caller.ts";
import { type ReadMemory, whenAdmitted } from "../../lib/read-memory.ts";
import type { Later, Reply } from "../../lib/reply.ts";
import { applyTxn, checkTxnReadable } from "../../mvcc/apply-txn.ts";
import { DamagedRecordError } from "../../mvcc/damaged-records.ts";
import { rangeStream } from "../../mvcc/range-stream.ts";
import {
  checkDeleteRangeRequest,
  checkPutRequest,
  checkRangeRequest,
  checkRangeStreamRequest,
  checkTxnRequest,
  dependsOnValues,
  isReadOnlyTxn,
  isSerializableTxn,
} from "../../mvcc/txn-check.ts";
import { estimateTxn, mayReadMuch, measureTxn } from "../../mvcc/txn-size.ts";
import { hasPut, putCost, txnCost } from "../apply/quota.ts";
import type { StateMachine } from "../apply/state-machine.ts";
import type { LinearizableReads } from "../log/linearizable-reads.ts";
import type { Proposals } from "../log/proposals.ts";
import type { SpaceGuard } from "../space/space-guard.ts";

/** Target chunk size for a streamed range, chosen so that the data is still in the CPU cache when it is sent. */
const STREAM_CHUNK_BYTES = 512 * 1024;

export interface KvServiceOptions {
  readonly state: StateMachine;
  readonly proposals: Proposals;
  readonly reads: LinearizableReads;
  readonly space: SpaceGuard;
  /** The member's own flag value, which applies unless a cluster setting overrides it. */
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
    who: Who,
    memory?: ReadMemory,
  ): Later<RangeResponse> | RangeResponse {
    checkRangeRequest(request);
    if (request.serializable) return this.#range(request, who, memory);
    return this.#options.reads.after(() => this.#range(request, who, memory));
  }

  async *rangeStream(
    request: RangeRequest,
    who: Who,
    memory?: ReadMemory,
  ): AsyncGenerator<RangeResponse> {
    checkRangeStreamRequest(request);
    const { reads, state, requestBytesMax } = this.#options;
    if (!request.serializable) await reads.wait();
    if (state.auth.isEnabled) state.rights.range(who(), request);
    const chunkBytes = Math.min(requestBytesMax, STREAM_CHUNK_BYTES);
    yield* rangeStream(state.store, request, chunkBytes, memory);
  }

  put(request: PutRequest, who: Who): Reply<PutResponse> {
    checkPutRequest(request);
    this.#options.space.check(putCost(request));
    if (request.ignoreValue) {
      this.#checkReadable(
        TxnRequest.create({ success: [RequestOp.create({ requestPut: request })] }),
        who,
      );
    }
    return this.#options.proposals.submit("put", request, who());
  }

  deleteRange(
    request: DeleteRangeRequest,
    who: Who,
    memory?: ReadMemory,
  ): Later<DeleteRangeResponse> {
    checkDeleteRangeRequest(request);
    const { proposals } = this.#options;
    if (!request.prevKv || request.rangeEnd.length === 0) {
      return proposals.submit("deleteRange", request, who());
    }
    const asTxn = TxnRequest.create({
      success: [RequestOp.create({ requestDeleteRange: request })],
    });
    return whenAdmitted(() => {
      this.#reserve(asTxn, who, memory);
      return proposals.submit("deleteRange", request, who());
    });
  }

  txn(request: TxnRequest, who: Who, memory?: ReadMemory): Later<TxnResponse> {
    const { state, txnOpsMax } = this.#options;
    checkTxnRequest(request, state.settings.values.txnOpsMax ?? txnOpsMax);
    if (isReadOnlyTxn(request)) return this.#readOnlyTxn(request, who, memory);
    if (!mayReadMuch(request)) return this.#proposeTxn(request, who);
    return whenAdmitted(() => {
      this.#reserve(request, who, memory);
      return this.#proposeTxn(request, who);
    });
  }

  #proposeTxn(request: TxnRequest, who: Who): Reply<TxnResponse> {
    const { proposals, space } = this.#options;
    if (hasPut(request)) space.check(txnCost(request));
    if (dependsOnValues(request)) this.#checkReadable(request, who);
    return proposals.submit("txn", request, who());
  }

  async compact(request: CompactionRequest, who: Who): Promise<CompactionResponse> {
    const { proposals } = this.#options;
    const { header, removed } = await proposals.submit("compaction", request, who());
    if (request.physical) {
      await removed;
      await this.#options.space.live.refresh();
    }
    return CompactionResponse.create({ header });
  }

  #range(
    request: RangeRequest,
    who: Who,
    memory?: ReadMemory,
  ): Later<RangeResponse> | RangeResponse {
    const { state } = this.#options;
    return whenAdmitted(() => {
      if (state.auth.isEnabled) state.rights.range(who(), request);
      return state.store.range(request, { memory });
    });
  }

  /** Reserves no memory for an unauthorized caller, whose request is rejected when it takes effect. */
  #reserve(request: TxnRequest, who: Who, memory: ReadMemory | undefined): void {
    const { state } = this.#options;
    try {
      if (state.auth.isEnabled) state.rights.txn(who(), request);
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
  #checkReadable(request: TxnRequest, who: Who): void {
    const { state } = this.#options;
    try {
      checkTxnReadable(state.store, request);
    } catch (error) {
      // The error names keys, so only authorized callers get it. Other errors surface at apply time.
      if (!(error instanceof DamagedRecordError)) return;
      if (state.auth.isEnabled) state.rights.txn(who(), request);
      throw error;
    }
  }

  async #readOnlyTxn(request: TxnRequest, who: Who, memory?: ReadMemory): Promise<TxnResponse> {
    const { reads, state } = this.#options;
    if (!isSerializableTxn(request)) await reads.wait();
    if (mayReadMuch(request)) await whenAdmitted(() => this.#reserve(request, who, memory));
    while (state.store.longWrite !== undefined) await state.store.longWrite;
    if (state.auth.isEnabled) state.rights.txn(who(), request);
    return applyTxn(state.store, request, { leases: state.lessor });
  }
}
