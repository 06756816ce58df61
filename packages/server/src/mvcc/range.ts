/**
 * Range: the index selects revisions, and their records are read. Then, in etcd's order, come revision filters,
 * sorting and the limit. `count` comes from the index and ignores filters and limit.
 *
 * Two etcd subtleties are kept on purpose. With a sort target other than KEY and order NONE the limit
 * is applied before sorting, although the result is then sorted ascending. And keys_only answers from
 * the index alone (lease 0), unless sorting by value.
 */
import {
  EtcdError,
  EtcdErrors,
  KeyValue,
  type RangeRequest,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  RangeResponse,
  ResponseHeader,
} from "@kvorum/proto";
import { compareBytes, copyBytes, EMPTY, keyToBytes } from "../lib/bytes.ts";
import type { SlabArena } from "../lib/slab-arena.ts";
import type { SlabPool } from "../lib/slab-pool.ts";
import type { KeyIndex } from "./index/key-index.ts";
import type { KeyGroup } from "./index/packed-leaf.ts";
import { type KeyInterval, toKeyRange } from "./key-range.ts";
import { LongRecords } from "./long-records.ts";
import type { RecordCache } from "./record-cache.ts";
import type { StoreState } from "./store-state.ts";

/** A range request, translated for the index. */
export interface RangePlan {
  readonly request: RangeRequest;
  readonly range: KeyInterval;
  readonly atRevision: number;
  /** Revision for the response header. */
  readonly currentRevision: number;
  /** Keys to select at most; 0 for all. */
  readonly limit: number;
  /** True if the result is the selected records, unchanged and in key order. */
  readonly isAsStored: boolean;
  /** True if `count` must include the keys beyond the limit. */
  readonly withTotal: boolean;
  readonly needsRecords: boolean;
}

/** Throws compacted or future revision. `currentRevision` is the newest revision that the reader sees. */
export function planRange(
  state: StoreState,
  request: RangeRequest,
  currentRevision: number,
  withTotal: boolean,
): RangePlan {
  if (request.revision > currentRevision) throw EtcdError.from(EtcdErrors.futureRevision);
  const atRevision = request.revision > 0 ? request.revision : currentRevision;
  if (atRevision < state.compactRevision) throw EtcdError.from(EtcdErrors.compacted);
  return {
    request,
    range: toKeyRange(request.key, request.rangeEnd),
    atRevision,
    currentRevision,
    limit: selectLimit(request),
    isAsStored: isAsStored(request),
    withTotal,
    needsRecords: !request.countOnly && !isIndexOnly(request),
  };
}

function isAsStored(request: RangeRequest): boolean {
  const { countOnly, keysOnly } = request;
  return !countOnly && !keysOnly && isByKey(request) && !hasRevisionFilters(request);
}

function isByKey({ sortTarget, sortOrder }: RangeRequest): boolean {
  return sortTarget === RangeRequest_SortTarget.KEY && sortOrder !== RangeRequest_SortOrder.DESCEND;
}

export function isDefaultOrder(request: RangeRequest): boolean {
  return (
    request.sortOrder === RangeRequest_SortOrder.NONE ||
    (request.sortTarget === RangeRequest_SortTarget.KEY &&
      request.sortOrder === RangeRequest_SortOrder.ASCEND)
  );
}

export function hasRevisionFilters(request: RangeRequest): boolean {
  return (
    request.minModRevision !== 0 ||
    request.maxModRevision !== 0 ||
    request.minCreateRevision !== 0 ||
    request.maxCreateRevision !== 0
  );
}

function isIndexOnly(request: RangeRequest): boolean {
  return request.keysOnly && request.sortTarget !== RangeRequest_SortTarget.VALUE;
}

/**
 * 0, for all, if filters or sorting come first. One key more than requested is sorted along if the order is not
 * that of the keys.
 */
function selectLimit(request: RangeRequest): number {
  const isCutLate = !isDefaultOrder(request) || hasRevisionFilters(request);
  if (request.limit <= 0 || isCutLate) return 0;
  return isByKey(request) ? request.limit : request.limit + 1;
}

/** A result with more keys is sent as it is stored, if it can be: that is cheaper than to decode and encode it. */
const DECODED_KEYS_MAX = 8;

/** Memory for each selected key besides its record: in the columns, and as a decoded message. */
const STORED_KEY_BYTES = 32;
const DECODED_KEY_BYTES = 256;

/** Memory for a result that is decoded: its records, its messages, and its encoding. */
export function decodedBytes(keys: number, recordBytes: number): number {
  return Math.ceil(keys * DECODED_KEY_BYTES + 2 * recordBytes);
}

/** The versions that the index found, in columns, so that a large range needs no object per key. */
export class Selection {
  keys: string[] = [];
  readonly mains: number[] = [];
  readonly subs: number[] = [];
  readonly createds: number[] = [];
  readonly versions: number[] = [];
  /** Cached records; undefined where the store must be read. Empty if `long` holds the records. */
  records: (Uint8Array | undefined)[] = [];
  long: LongRecords | undefined = undefined;
  readonly #plan: RangePlan;
  readonly #cache: RecordCache;
  /** Where a long result may keep its records. */
  readonly #slabs: SlabPool | undefined;
  /** Keys found, those beyond the limit included. */
  total = 0;
  /** True if there are keys beyond the limit. */
  hasMore = false;
  /** How many records are still to be read. */
  missing = 0;
  /** Bytes of `records`. */
  #recordBytes = 0;

  /** Without `slabs` the result is decoded, however long it is. */
  constructor(plan: RangePlan, cache: RecordCache, slabs?: SlabPool) {
    this.#plan = plan;
    this.#cache = cache;
    this.#slabs = plan.isAsStored ? slabs : undefined;
  }

  /** Number of selected keys. */
  get size(): number {
    return this.mains.length;
  }

  /** Memory for the result, if the records that are still to be read have `unreadBytes`. */
  memoryBytes(unreadBytes = 0): number {
    if (this.long !== undefined) {
      return Math.ceil(this.size * STORED_KEY_BYTES + this.long.fieldBytes + unreadBytes);
    }
    const { limit, request } = this.#plan;
    // If the limit applies after sorting or filtering, the records are read but few are encoded.
    const isCutLate = limit === 0 && request.limit > 0;
    return decodedBytes(this.size, (this.#recordBytes + unreadBytes) / (isCutLate ? 2 : 1));
  }

  /** From here on keeps records in slabs of the pool, and no keys. */
  #becomeLong(pool: SlabPool): void {
    this.long = new LongRecords(pool);
    for (const record of this.records) {
      this.long.push(record);
    }
    this.records = [];
    this.keys = [];
  }

  /** Takes the key if it exists at the revision of the plan. False: no more keys are needed. */
  visit(key: string, keyIndex: KeyIndex): boolean {
    const position = keyIndex.livePositionAt(this.#plan.atRevision);
    if (position < 0) return true;
    const { limit, request, withTotal } = this.#plan;
    const isFull = limit > 0 && this.size >= limit;
    if (isFull) this.hasMore = true;
    if (isFull && !withTotal) return false;
    this.total++;
    if (!isFull && !request.countOnly) this.#add(key, keyIndex, position);
    return true;
  }

  /** Counts the keys of a group that lies completely in range; false if they must be visited. */
  passes({ live, newest }: KeyGroup): boolean {
    const { atRevision, limit, request, withTotal } = this.#plan;
    const isFull = withTotal && limit > 0 && this.size >= limit;
    if (atRevision < newest || !(isFull || request.countOnly)) return false;
    this.total += live;
    if (isFull && live > 0) this.hasMore = true;
    return true;
  }

  #add(key: string, keyIndex: KeyIndex, position: number): void {
    this.mains.push(keyIndex.mainAt(position));
    this.subs.push(keyIndex.subAt(position));
    if (this.#slabs !== undefined && this.keys.length === DECODED_KEYS_MAX) {
      this.#becomeLong(this.#slabs);
    }
    if (this.long !== undefined) {
      const record = this.#cached(keyIndex, position);
      this.long.push(record);
      if (record === undefined) this.missing++;
      return;
    }
    this.keys.push(key);
    if (!this.#plan.needsRecords) {
      this.createds.push(keyIndex.createdAt(position));
      this.versions.push(keyIndex.versionAt(position));
      return;
    }
    const record = this.#cached(keyIndex, position);
    this.records.push(record);
    if (record === undefined) this.missing++;
    else this.#recordBytes += record.length;
  }

  #cached(keyIndex: KeyIndex, position: number): Uint8Array | undefined {
    const isNewest = position === keyIndex.length - 1;
    return isNewest ? this.#cache.get(keyIndex) : undefined;
  }

  /** The positions whose records are to be read. */
  missingPositions(): number[] {
    if (this.long !== undefined) return this.long.missing();
    const positions: number[] = [];
    this.records.forEach((record, i) => {
      if (record === undefined) positions.push(i);
    });
    return positions;
  }

  /** Sets the records of some positions. Only a long result may keep them in `memory`, where they were read. */
  setRecords(places: readonly number[], records: readonly Uint8Array[], memory?: SlabArena): void {
    if (this.long !== undefined && memory !== undefined) {
      this.long.setAll(places, records, memory);
      return;
    }
    for (const [at, place] of places.entries()) {
      // A view would keep its whole block in memory for as long as the result lives.
      this.records[place] = copyBytes(records[at]!);
      this.#recordBytes += records[at]!.length;
    }
  }

  keyValueAt(i: number): KeyValue {
    if (this.#plan.needsRecords) return KeyValue.decode(this.records[i]!);
    return {
      key: keyToBytes(this.keys[i]!),
      createRevision: this.createds[i]!,
      modRevision: this.mains[i]!,
      version: this.versions[i]!,
      value: EMPTY,
      lease: 0n,
    };
  }
}

/** The response; `found` are the versions of `selection`, in its order. */
export function finishRange(
  plan: RangePlan,
  selection: Selection,
  found: KeyValue[],
): RangeResponse {
  const { request } = plan;
  const kvs = hasRevisionFilters(request)
    ? found.filter((kv) => passesFilters(request, kv))
    : found;
  sortKeyValues(request, kvs);
  const isCut = request.limit > 0 && kvs.length > request.limit;
  if (isCut) kvs.length = request.limit;
  if (request.keysOnly) {
    for (const kv of kvs) {
      kv.value = EMPTY;
    }
  }
  return RangeResponse.create({
    header: ResponseHeader.create({ revision: plan.currentRevision }),
    kvs,
    more: isCut || selection.hasMore,
    count: selection.total,
  });
}

function passesFilters(request: RangeRequest, kv: KeyValue): boolean {
  const { maxModRevision, minModRevision, maxCreateRevision, minCreateRevision } = request;
  return !(
    (maxModRevision !== 0 && kv.modRevision > maxModRevision) ||
    (minModRevision !== 0 && kv.modRevision < minModRevision) ||
    (maxCreateRevision !== 0 && kv.createRevision > maxCreateRevision) ||
    (minCreateRevision !== 0 && kv.createRevision < minCreateRevision)
  );
}

type Order = (a: KeyValue, b: KeyValue) => number;

const orders: Readonly<Record<number, Order>> = {
  [RangeRequest_SortTarget.KEY]: (a, b) => compareBytes(a.key, b.key),
  [RangeRequest_SortTarget.VERSION]: (a, b) => a.version - b.version,
  [RangeRequest_SortTarget.CREATE]: (a, b) => a.createRevision - b.createRevision,
  [RangeRequest_SortTarget.MOD]: (a, b) => a.modRevision - b.modRevision,
  [RangeRequest_SortTarget.VALUE]: (a, b) => compareBytes(a.value, b.value),
};

function sortKeyValues(request: RangeRequest, kvs: KeyValue[]): void {
  const { sortTarget, sortOrder } = request;
  const isByKey = sortTarget === RangeRequest_SortTarget.KEY;
  const order = orders[sortTarget];
  if (order === undefined || (isByKey && sortOrder !== RangeRequest_SortOrder.DESCEND)) return;
  if (sortOrder === RangeRequest_SortOrder.DESCEND) {
    kvs.sort((a, b) => order(b, a));
  } else {
    kvs.sort(order);
  }
}
