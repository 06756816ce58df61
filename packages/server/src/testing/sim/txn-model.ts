/**
 * Interprets a transaction on a plain list of keys. It shares no code with the MVCC store, whose sliced and unsliced
 * paths could otherwise agree on a wrong result.
 */
import {
  type Compare,
  Compare_CompareResult as Result,
  Compare_CompareTarget as Target,
  type DeleteRangeRequest,
  DeleteRangeResponse,
  KeyValue,
  type PutRequest,
  PutResponse,
  type RangeRequest,
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
  RangeResponse,
  type RequestOp,
  ResponseOp,
  type TxnRequest,
  TxnResponse,
} from "@kvorum/proto";

/** Returns all keys at a revision, in order. */
export type KeysAt = (revision: number) => readonly KeyValue[];

interface Interval {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}

const SORT_ORDERS: Readonly<Record<number, (a: KeyValue, b: KeyValue) => number>> = {
  [SortTarget.KEY]: (a, b) => Buffer.compare(a.key, b.key),
  [SortTarget.VERSION]: (a, b) => a.version - b.version,
  [SortTarget.CREATE]: (a, b) => a.createRevision - b.createRevision,
  [SortTarget.MOD]: (a, b) => a.modRevision - b.modRevision,
  [SortTarget.VALUE]: (a, b) => Buffer.compare(a.value, b.value),
};

export class TxnModel {
  /** The keys after the operations so far. */
  keys: readonly KeyValue[];
  readonly deleted: KeyValue[] = [];
  readonly #keysAt: KeysAt;
  readonly #startRevision: number;
  #hasWritten = false;

  constructor(keysAt: KeysAt, revision: number) {
    this.#keysAt = keysAt;
    this.#startRevision = revision;
    this.keys = keysAt(revision);
  }

  get revision(): number {
    return this.#startRevision + Number(this.#hasWritten);
  }

  /** The response has no headers. Comparisons, nested ones too, see the keys as they were before the transaction. */
  run(request: TxnRequest): TxnResponse {
    const before = this.#keysAt(this.#startRevision);
    const succeeded = request.compare.every((compare) => holds(compare, select(before, compare)));
    const responses = (succeeded ? request.success : request.failure).map((op) => this.#runOp(op));
    return TxnResponse.create({ succeeded, responses });
  }

  #runOp({ requestRange, requestPut, requestDeleteRange, requestTxn }: RequestOp): ResponseOp {
    if (requestRange) return ResponseOp.create({ responseRange: this.#range(requestRange) });
    if (requestPut) return ResponseOp.create({ responsePut: this.#put(requestPut) });
    if (requestTxn) return ResponseOp.create({ responseTxn: this.run(requestTxn) });
    return ResponseOp.create({ responseDeleteRange: this.#delete(requestDeleteRange!) });
  }

  #range(request: RangeRequest): RangeResponse {
    const { revision, limit, minModRevision, maxCreateRevision, sortTarget } = request;
    const found = select(revision === 0 ? this.keys : this.#keysAt(revision), request);
    if (request.countOnly) return RangeResponse.create({ count: found.length });
    const direction = request.sortOrder === SortOrder.DESCEND ? -1 : 1;
    const matches = found
      .filter((kv) => kv.modRevision >= minModRevision)
      .filter((kv) => maxCreateRevision === 0 || kv.createRevision <= maxCreateRevision)
      .sort((a, b) => direction * SORT_ORDERS[sortTarget]!(a, b));
    // etcd answers keys_only from its index, which has no leases, unless it needs the values for sorting.
    const omitted = {
      value: Buffer.alloc(0),
      ...(sortTarget !== SortTarget.VALUE && { lease: 0n }),
    };
    const kvs = matches
      .slice(0, limit || Infinity)
      .map((kv) => (request.keysOnly ? { ...kv, ...omitted } : kv));
    return RangeResponse.create({ kvs, count: found.length, more: kvs.length < matches.length });
  }

  #put({ key, value, lease, prevKv }: PutRequest): PutResponse {
    this.#hasWritten = true;
    const previous = this.keys.find((kv) => Buffer.compare(kv.key, key) === 0);
    const written = KeyValue.create({
      key,
      value,
      lease,
      createRevision: previous?.createRevision ?? this.revision,
      modRevision: this.revision,
      version: (previous?.version ?? 0) + 1,
    });
    this.keys = [...this.keys.filter((kv) => kv !== previous), written].sort(
      SORT_ORDERS[SortTarget.KEY],
    );
    return PutResponse.create(prevKv && previous ? { prevKv: previous } : {});
  }

  #delete(request: DeleteRangeRequest): DeleteRangeResponse {
    const found = select(this.keys, request);
    this.#hasWritten ||= found.length > 0;
    this.deleted.push(...found);
    this.keys = this.keys.filter((kv) => !found.includes(kv));
    return DeleteRangeResponse.create({
      deleted: found.length,
      prevKvs: request.prevKv ? found : [],
    });
  }
}

function select(keys: readonly KeyValue[], { key, rangeEnd }: Interval): KeyValue[] {
  if (rangeEnd.length === 0) return keys.filter((kv) => Buffer.compare(kv.key, key) === 0);
  const isOpen = rangeEnd.length === 1 && rangeEnd[0] === 0;
  return keys.filter(
    (kv) => Buffer.compare(kv.key, key) >= 0 && (isOpen || Buffer.compare(kv.key, rangeEnd) < 0),
  );
}

/** An empty range compares like one key whose numbers are all 0, and which has no value. */
function holds(compare: Compare, keys: readonly KeyValue[]): boolean {
  if (keys.length === 0 && compare.target === Target.VALUE) return false;
  return (keys.length === 0 ? [KeyValue.create()] : keys).every((kv) => {
    const order = compareField(kv, compare);
    if (compare.result === Result.GREATER) return order > 0;
    if (compare.result === Result.LESS) return order < 0;
    return (order === 0) === (compare.result === Result.EQUAL);
  });
}

function compareField(kv: KeyValue, compare: Compare): number {
  if (compare.target === Target.VERSION) return kv.version - compare.version!;
  if (compare.target === Target.CREATE) return kv.createRevision - compare.createRevision!;
  if (compare.target === Target.MOD) return kv.modRevision - compare.modRevision!;
  if (compare.target === Target.LEASE) return Number(kv.lease - compare.lease!);
  return Buffer.compare(kv.value, compare.value!);
}
