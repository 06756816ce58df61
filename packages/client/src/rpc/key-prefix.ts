/**
 * The prefix of a namespace. It is added to the keys of requests, and removed from the keys of responses.
 * Requests are copied, because they belong to the caller. Responses are changed in place.
 */
import {
  type Compare,
  type DeleteRangeRequest,
  type DeleteRangeResponse,
  EMPTY_BYTES,
  EtcdError,
  EtcdErrors,
  type Event,
  type KeyRange,
  type KeyValue,
  prefixEnd,
  type PutRequest,
  type PutResponse,
  type RangeRequest,
  type RangeResponse,
  type RequestOp,
  type ResponseOp,
  type TxnRequest,
  type TxnResponse,
} from "@kvorum/proto";

export class KeyPrefix {
  readonly bytes: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }

  get isEmpty(): boolean {
    return this.bytes.length === 0;
  }

  add<Request extends KeyRange>(request: Request): Request {
    return this.isEmpty ? request : { ...request, ...addPrefixToRange(this.bytes, request) };
  }

  addToPut(request: PutRequest): PutRequest {
    if (this.isEmpty) return request;
    return { ...request, key: this.add({ key: request.key, rangeEnd: EMPTY_BYTES }).key };
  }

  addToTxn(request: TxnRequest): TxnRequest {
    if (this.isEmpty) return request;
    return {
      compare: request.compare.map((item) => this.add<Compare>(item)),
      success: request.success.map((op) => this.#addToOp(op)),
      failure: request.failure.map((op) => this.#addToOp(op)),
    };
  }

  #addToOp({ requestRange, requestPut, requestDeleteRange, requestTxn }: RequestOp): RequestOp {
    return {
      requestRange: requestRange && this.add<RangeRequest>(requestRange),
      requestPut: requestPut && this.addToPut(requestPut),
      requestDeleteRange: requestDeleteRange && this.add<DeleteRangeRequest>(requestDeleteRange),
      requestTxn: requestTxn && this.addToTxn(requestTxn),
    };
  }

  stripKeys(kvs: readonly KeyValue[]): void {
    if (!this.isEmpty) {
      for (const kv of kvs) {
        this.#strip(kv);
      }
    }
  }

  stripInterval(range: KeyRange): KeyRange {
    return this.isEmpty ? range : stripInterval(this.bytes, range);
  }

  stripRange(response: RangeResponse): RangeResponse {
    this.stripKeys(response.kvs);
    return response;
  }

  stripPut(response: PutResponse): PutResponse {
    this.#strip(response.prevKv);
    return response;
  }

  stripDeleteRange(response: DeleteRangeResponse): DeleteRangeResponse {
    this.stripKeys(response.prevKvs);
    return response;
  }

  stripTxn(response: TxnResponse): TxnResponse {
    if (!this.isEmpty) {
      for (const op of response.responses) {
        this.#stripOp(op);
      }
    }
    return response;
  }

  stripEvents(events: readonly Event[]): void {
    if (!this.isEmpty) {
      for (const { kv, prevKv } of events) {
        this.#strip(kv);
        this.#strip(prevKv);
      }
    }
  }

  /** Returns the keys that are within the namespace, with its prefix removed. */
  keysWithin(keys: readonly Uint8Array[]): Uint8Array[] {
    const { length } = this.bytes;
    return keys
      .filter((key) => Buffer.compare(key.subarray(0, length), this.bytes) === 0)
      .map((key) => key.subarray(length));
  }

  #stripOp(op: ResponseOp): void {
    if (op.responseRange !== undefined) {
      this.stripRange(op.responseRange);
    } else if (op.responsePut !== undefined) {
      this.stripPut(op.responsePut);
    } else if (op.responseDeleteRange !== undefined) {
      this.stripDeleteRange(op.responseDeleteRange);
    } else if (op.responseTxn !== undefined) {
      this.stripTxn(op.responseTxn);
    }
  }

  #strip(kv: KeyValue | undefined): void {
    if (kv !== undefined) kv.key = kv.key.subarray(this.bytes.length);
  }
}

/**
 * Converts a range within a namespace to a range of stored keys, like clientv3/namespace. An open-ended range stops at
 * the end of the namespace. An empty key would address the prefix itself, so it throws `emptyKey`, as the server would.
 */
export function addPrefixToRange(prefix: Uint8Array, { key, rangeEnd }: KeyRange): KeyRange {
  if (key.length === 0) throw EtcdError.from(EtcdErrors.emptyKey);
  return { key: Buffer.concat([prefix, key]), rangeEnd: prefixRangeEnd(prefix, rangeEnd) };
}

/** The inverse of `addPrefixToRange`, for a range of stored keys that lies within the namespace. */
function stripInterval(prefix: Uint8Array, { key, rangeEnd }: KeyRange): KeyRange {
  const { length } = prefix;
  const isWithin = Buffer.compare(rangeEnd.subarray(0, length), prefix) === 0;
  const isOpenEnded = rangeEnd.length > 0 && (!isWithin || rangeEnd.length === length);
  return {
    key: key.subarray(length),
    rangeEnd: isOpenEnded ? Buffer.of(0) : rangeEnd.subarray(length),
  };
}

function prefixRangeEnd(prefix: Uint8Array, rangeEnd: Uint8Array): Uint8Array {
  if (rangeEnd.length === 0) return rangeEnd;
  const isOpenEnded = rangeEnd.length === 1 && rangeEnd[0] === 0;
  return isOpenEnded ? prefixEnd(prefix) : Buffer.concat([prefix, rangeEnd]);
}
