/**
 * Rebuilds the response of a transaction that was applied earlier. The request and the revision determine all of it,
 * except for its summary: the branch of each transaction, and the number of keys that each deletion removed.
 */
import {
  DeleteRangeResponse,
  EtcdError,
  EtcdErrors,
  PutResponse,
  RangeRequest,
  type RangeResponse,
  type RequestOp,
  ResponseHeader,
  ResponseOp,
  type TxnRequest,
  TxnResponse,
} from "@kvorum/proto";
import { planRange, type RangePlan } from "../range/range.ts";
import type { StoreState } from "../store-state.ts";
import { withPrevKvs } from "./large-response.ts";
import { ResponseReads } from "./response-reads.ts";

/** Passes the numbers of the summary to `write`, in the order of execution. */
export function summarizeTxn(response: TxnResponse, write: (value: number) => void): void {
  write(response.succeeded ? 1 : 0);
  for (const { responseDeleteRange, responseTxn } of response.responses) {
    if (responseDeleteRange !== undefined) write(responseDeleteRange.deleted);
    else if (responseTxn !== undefined) summarizeTxn(responseTxn, write);
  }
}

/** A read within a transaction can need a version that a later operation of the same revision replaced. */
export function getOldestRevision({ atRevision, beforeSub }: RangePlan): number {
  return beforeSub === Infinity ? atRevision : atRevision - 1;
}

export class RepeatedResponse {
  readonly response: TxnResponse;
  /** The reads that the response still lacks. */
  readonly reads: ResponseReads = new ResponseReads();
  readonly #state: StoreState;
  readonly #beginRevision: number;
  readonly #readSummary: () => number;
  #changeCount = 0;

  /** `beginRevision` is the store's revision before the transaction. Throws if a compaction has removed what it read. */
  constructor(
    state: StoreState,
    request: TxnRequest,
    beginRevision: number,
    readSummary: () => number,
  ) {
    this.#state = state;
    this.#beginRevision = beginRevision;
    this.#readSummary = readSummary;
    this.response = this.#txn(request);
    this.response.header = this.#header();
  }

  get #revision(): number {
    return this.#beginRevision + (this.#changeCount > 0 ? 1 : 0);
  }

  #header(): ResponseHeader {
    return ResponseHeader.create({ revision: this.#revision });
  }

  #txn({ success, failure }: TxnRequest): TxnResponse {
    const succeeded = this.#readSummary() === 1;
    const responses = (succeeded ? success : failure).map((op) => this.#operation(op));
    this.reads.responses += responses.length;
    return TxnResponse.create({ header: ResponseHeader.create(), succeeded, responses });
  }

  #operation({ requestRange, requestPut, requestDeleteRange, requestTxn }: RequestOp): ResponseOp {
    const op = ResponseOp.create();
    if (requestRange !== undefined) {
      this.#read(requestRange, (result) => (op.responseRange = result));
    } else if (requestPut !== undefined) {
      const response = PutResponse.create();
      op.responsePut = response;
      const { key, prevKv } = requestPut;
      if (prevKv) this.#read({ key }, ({ kvs }) => (response.prevKv = kvs[0]));
      this.#changeCount += 1;
      response.header = this.#header();
    } else if (requestDeleteRange !== undefined) {
      const deleted = this.#readSummary();
      const response = DeleteRangeResponse.create({ deleted });
      op.responseDeleteRange = response;
      const { key, rangeEnd, prevKv } = requestDeleteRange;
      if (prevKv && deleted > 0) {
        this.#read(
          { key, rangeEnd },
          (kvs) => (op.responseDeleteRange = withPrevKvs(response, kvs)),
        );
      }
      this.#changeCount += deleted;
      response.header = this.#header();
    } else if (requestTxn !== undefined) {
      op.responseTxn = this.#txn(requestTxn);
    }
    return op;
  }

  #read(request: Partial<RangeRequest>, assign: (result: RangeResponse) => unknown): void {
    const whole = planRange(this.#state, RangeRequest.create(request), this.#revision);
    const plan =
      whole.atRevision > this.#beginRevision ? { ...whole, beforeSub: this.#changeCount } : whole;
    if (getOldestRevision(plan) < this.#state.compactRevision) {
      throw EtcdError.from(EtcdErrors.compacted);
    }
    this.reads.add(plan, assign);
  }
}
