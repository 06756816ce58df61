/**
 * A model of etcd's ranges and transactions, which copies all keys for each revision and scans them for each request. It
 * shares no code with the MVCC store, whose sliced and unsliced paths could otherwise agree on a wrong result.
 */
import {
  type Compare,
  Compare_CompareResult,
  Compare_CompareTarget,
  DeleteRangeResponse,
  KeyValue,
  type PutRequest,
  PutResponse,
  type RangeRequest,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  RangeResponse,
  type RequestOp,
  ResponseHeader,
  ResponseOp,
  type TxnRequest,
  TxnResponse,
} from "@kvorum/proto";
import { EMPTY } from "../../../base/lib/bytes.ts";

type Order = (a: KeyValue, b: KeyValue) => number;

const BY_TARGET: Readonly<Record<number, Order>> = {
  [RangeRequest_SortTarget.KEY]: (a, b) => Buffer.compare(a.key, b.key),
  [RangeRequest_SortTarget.VERSION]: (a, b) => a.version - b.version,
  [RangeRequest_SortTarget.CREATE]: (a, b) => a.createRevision - b.createRevision,
  [RangeRequest_SortTarget.MOD]: (a, b) => a.modRevision - b.modRevision,
  [RangeRequest_SortTarget.VALUE]: (a, b) => Buffer.compare(a.value, b.value),
};

/** Returns all keys at a revision, in order. */
type KeysAt = (revision: number) => readonly KeyValue[];

export class TxnModel {
  /** The keys that all transactions so far have deleted. */
  readonly deleted: KeyValue[] = [];
  readonly #written = new Map<number, readonly KeyValue[]>();
  readonly #keysAt: KeysAt;
  #committed: number;
  /** The keys as the running transaction has left them; undefined until it changes one. */
  #changed: readonly KeyValue[] | undefined = undefined;

  /** Continues a history that ends at `revision`. The default is a new store's. */
  constructor(earlier: KeysAt = () => [], revision = 1) {
    this.#keysAt = (at) => this.#written.get(at) ?? earlier(at);
    this.#committed = revision;
  }

  get revision(): number {
    return this.#committed + (this.#changed === undefined ? 0 : 1);
  }

  get keys(): readonly KeyValue[] {
    return this.#changed ?? this.#keysAt(this.#committed);
  }

  /** Returns undefined, and changes nothing, if a put would keep the value of a missing key. */
  txn(request: TxnRequest): TxnResponse | undefined {
    if (!this.#isValid(request)) return undefined;
    const response = { ...this.#run(request), header: this.#header() };
    if (this.#changed !== undefined) this.#written.set(++this.#committed, this.#changed);
    this.#changed = undefined;
    return response;
  }

  range(request: RangeRequest): RangeResponse {
    const { revision, limit, sortOrder, sortTarget, keysOnly, countOnly } = request;
    const all = select(revision > 0 ? this.#keysAt(revision) : this.keys, request);
    const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
    const hasFilters = minModRevision + maxModRevision + minCreateRevision + maxCreateRevision > 0;
    const isLimitedFirst = limit > 0 && sortOrder === RangeRequest_SortOrder.NONE && !hasFilters;
    const sign = sortOrder === RangeRequest_SortOrder.DESCEND ? -1 : 1;
    const sorted = all
      .slice(0, countOnly ? 0 : isLimitedFirst ? limit + 1 : Infinity)
      .filter((kv) => isBetween(kv.modRevision, minModRevision, maxModRevision))
      .filter((kv) => isBetween(kv.createRevision, minCreateRevision, maxCreateRevision))
      .sort((a, b) => sign * BY_TARGET[sortTarget]!(a, b));
    const kvs = sorted
      .slice(0, limit > 0 ? limit : Infinity)
      .map((kv) => (keysOnly ? { ...kv, value: EMPTY } : kv));
    const more = kvs.length < sorted.length;
    return RangeResponse.create({ header: this.#header(), kvs, more, count: all.length });
  }

  #header(): ResponseHeader {
    return ResponseHeader.create({ revision: this.revision });
  }

  #succeeds({ compare }: TxnRequest): boolean {
    return compare.every((one) => {
      const kvs = select(this.#keysAt(this.#committed), one);
      if (kvs.length > 0) return kvs.every((kv) => holds(one, kv));
      return one.target !== Compare_CompareTarget.VALUE && holds(one, KeyValue.create());
    });
  }

  #isValid(request: TxnRequest): boolean {
    const ops = this.#succeeds(request) ? request.success : request.failure;
    return ops.every(({ requestPut, requestTxn }) => {
      if (requestTxn !== undefined) return this.#isValid(requestTxn);
      return requestPut?.ignoreValue !== true || this.#find(requestPut.key) !== undefined;
    });
  }

  #run(request: TxnRequest): TxnResponse {
    const succeeded = this.#succeeds(request);
    const responses = (succeeded ? request.success : request.failure).map((op) => this.#runOp(op));
    return TxnResponse.create({ header: ResponseHeader.create(), succeeded, responses });
  }

  #runOp({ requestRange, requestPut, requestDeleteRange, requestTxn }: RequestOp): ResponseOp {
    if (requestRange) return ResponseOp.create({ responseRange: this.range(requestRange) });
    if (requestPut) return ResponseOp.create({ responsePut: this.#put(requestPut) });
    if (requestTxn) return ResponseOp.create({ responseTxn: this.#run(requestTxn) });
    const deleted = select(this.keys, requestDeleteRange!);
    this.deleted.push(...deleted);
    if (deleted.length > 0) this.#changed = this.keys.filter((kv) => !deleted.includes(kv));
    const responseDeleteRange = DeleteRangeResponse.create({
      header: this.#header(),
      deleted: deleted.length,
      prevKvs: requestDeleteRange!.prevKv ? deleted : [],
    });
    return ResponseOp.create({ responseDeleteRange });
  }

  #find(key: Uint8Array): KeyValue | undefined {
    return select(this.keys, { key, rangeEnd: EMPTY })[0];
  }

  #put({ key, value, lease, ignoreValue, prevKv }: PutRequest): PutResponse {
    const previous = this.#find(key);
    const modRevision = this.#committed + 1;
    const kv = KeyValue.create({
      key,
      value: ignoreValue ? previous!.value : value,
      lease,
      modRevision,
      createRevision: previous?.createRevision ?? modRevision,
      version: (previous?.version ?? 0) + 1,
    });
    const others = this.keys.filter((other) => other !== previous);
    this.#changed = [...others, kv].sort(BY_TARGET[RangeRequest_SortTarget.KEY]);
    return PutResponse.create({
      header: this.#header(),
      ...(prevKv && previous !== undefined && { prevKv: previous }),
    });
  }
}

function select(
  kvs: readonly KeyValue[],
  { key, rangeEnd }: Pick<RangeRequest, "key" | "rangeEnd">,
): KeyValue[] {
  if (rangeEnd.length === 0) return kvs.filter((kv) => Buffer.compare(kv.key, key) === 0);
  const isUnbounded = rangeEnd.length === 1 && rangeEnd[0] === 0;
  return kvs.filter(
    (kv) =>
      Buffer.compare(kv.key, key) >= 0 && (isUnbounded || Buffer.compare(kv.key, rangeEnd) < 0),
  );
}

function isBetween(revision: number, min: number, max: number): boolean {
  return revision >= min && (max === 0 || revision <= max);
}

function holds(compare: Compare, kv: KeyValue): boolean {
  const order = {
    [Compare_CompareTarget.VERSION]: kv.version - (compare.version ?? 0),
    [Compare_CompareTarget.CREATE]: kv.createRevision - (compare.createRevision ?? 0),
    [Compare_CompareTarget.MOD]: kv.modRevision - (compare.modRevision ?? 0),
    [Compare_CompareTarget.LEASE]: Number(kv.lease - (compare.lease ?? 0n)),
    [Compare_CompareTarget.VALUE]: Buffer.compare(kv.value, compare.value ?? EMPTY),
  }[compare.target]!;
  return {
    [Compare_CompareResult.EQUAL]: order === 0,
    [Compare_CompareResult.NOT_EQUAL]: order !== 0,
    [Compare_CompareResult.GREATER]: order > 0,
    [Compare_CompareResult.LESS]: order < 0,
  }[compare.result]!;
}
