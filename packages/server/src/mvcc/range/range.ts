/**
 * Implements Range. The index selects revisions and their records are read. Revision filters, sorting and the limit are
 * then applied in the same order as in etcd. `count` comes from the index and ignores filters and limit.
 *
 * Two etcd quirks are preserved on purpose. With a sort target other than KEY and order NONE, the limit is applied
 * before the result is sorted ascending. And keys_only is served from the index alone (with lease 0), unless sorting by
 * value.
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
import { compareBytes, copyBytes, EMPTY, keyToBytes } from "../../lib/bytes.ts";
import type { SlabArena } from "../../lib/slab-arena.ts";
import type { SlabPool } from "../../lib/slab-pool.ts";
import type { KeyIndex } from "../index/key-index.ts";
import type { KeyGroup } from "../index/packed-leaf.ts";
import { type KeyInterval, toKeyInterval } from "../key-interval.ts";
import { RecordBuffer } from "../records/record-buffer.ts";
import type { RecordCache } from "../records/record-cache.ts";
import type { StoreState } from "../store-state.ts";

/** A range request, translated for the index. */
export interface RangePlan {
  readonly request: RangeRequest;
  readonly range: KeyInterval;
  readonly atRevision: number;
  /** Revision for the response header. */
  readonly currentRevision: number;
  /** Maximum number of keys to select; 0 for no limit. */
  readonly limit: number;
  /** True if the result is the selected records, unchanged and in key order. */
  readonly isPassThrough: boolean;
  /** True if `count` must include the keys beyond the limit. */
  readonly withTotal: boolean;
  readonly needsRecords: boolean;
}

/** Throws the compacted or future-revision error. `currentRevision` is the newest revision visible to the reader. */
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
    range: toKeyInterval(request.key, request.rangeEnd),
    atRevision,
    currentRevision,
    limit: selectLimit(request),
    isPassThrough: isPassThrough(request),
    withTotal,
    needsRecords: !request.countOnly && !isIndexOnly(request),
  };
}

function isPassThrough(request: RangeRequest): boolean {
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
 * Returns 0 (no limit) if filtering or sorting must happen first. Otherwise returns the request's limit, plus one if
 * the result is not in key order.
 */
function selectLimit(request: RangeRequest): number {
  const isLimitDeferred = !isDefaultOrder(request) || hasRevisionFilters(request);
  if (request.limit <= 0 || isLimitDeferred) return 0;
  return isByKey(request) ? request.limit : request.limit + 1;
}

/** Larger results are sent as stored if possible, which is cheaper than decoding and re-encoding them. */
const DECODED_KEYS_MAX = 8;

/** Memory overhead per key, excluding the record: in a `Selection`, and as a decoded message. */
const STORED_KEY_BYTES = 32;
const DECODED_KEY_BYTES = 256;

/** Returns the memory needed for a decoded result: its records, its messages and its encoding. */
export function decodedBytes(keys: number, recordBytes: number): number {
  return Math.ceil(keys * DECODED_KEY_BYTES + 2 * recordBytes);
}

/** The versions selected from the index, stored in columns so that a large range needs no object per key. */
export class Selection {
  keys: string[] = [];
  readonly mains: number[] = [];
  readonly subs: number[] = [];
  readonly createRevisions: number[] = [];
  readonly versions: number[] = [];
  /** Cached records; undefined where the store must be read. Empty if `buffer` holds the records. */
  records: (Uint8Array | undefined)[] = [];
  buffer: RecordBuffer | undefined = undefined;
  readonly #plan: RangePlan;
  readonly #cache: RecordCache;
  /** The pool for the records of a large result. */
  readonly #slabs: SlabPool | undefined;
  /** Number of keys found, including those beyond the limit. */
  total = 0;
  hasMore = false;
  /** Number of records that still have to be read. */
  missing = 0;
  /** Total size of `records`. */
  #recordBytes = 0;

  /** Without `slabs`, the result is always decoded, regardless of its size. */
  constructor(plan: RangePlan, cache: RecordCache, slabs?: SlabPool) {
    this.#plan = plan;
    this.#cache = cache;
    this.#slabs = plan.isPassThrough ? slabs : undefined;
  }

  get size(): number {
    return this.mains.length;
  }

  /** Returns the memory needed for the result, assuming that the unread records total `unreadBytes`. */
  memoryBytes(unreadBytes = 0): number {
    if (this.buffer !== undefined) {
      return Math.ceil(this.size * STORED_KEY_BYTES + this.buffer.fieldBytes + unreadBytes);
    }
    const { limit, request } = this.#plan;
    // `decodedBytes` counts each record twice, once as read and once as encoded. If the limit applies after sorting or
    // filtering, few records are encoded, so count them once.
    const isLimitDeferred = limit === 0 && request.limit > 0;
    return decodedBytes(this.size, (this.#recordBytes + unreadBytes) / (isLimitDeferred ? 2 : 1));
  }

  /** Switches to storing records in pooled slabs, without keys. */
  #switchToBuffer(pool: SlabPool): void {
    this.buffer = new RecordBuffer(pool);
    for (const record of this.records) {
      this.buffer.push(record);
    }
    this.records = [];
    this.keys = [];
  }

  /** Selects the key if it exists at the plan's revision. Returns false if no more keys are needed. */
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

  /** Counts the keys of a group that is entirely in range. Returns false if they must be visited individually. */
  trySkip({ live, maxRevision }: KeyGroup): boolean {
    const { atRevision, limit, request, withTotal } = this.#plan;
    const isFull = withTotal && limit > 0 && this.size >= limit;
    if (atRevision < maxRevision || !(isFull || request.countOnly)) return false;
    this.total += live;
    if (isFull && live > 0) this.hasMore = true;
    return true;
  }

  #add(key: string, keyIndex: KeyIndex, position: number): void {
    this.mains.push(keyIndex.mainAt(position));
    this.subs.push(keyIndex.subAt(position));
    if (this.#slabs !== undefined && this.keys.length === DECODED_KEYS_MAX) {
      this.#switchToBuffer(this.#slabs);
    }
    if (this.buffer !== undefined) {
      const record = this.#getCached(keyIndex, position);
      this.buffer.push(record);
      if (record === undefined) this.missing++;
      return;
    }
    this.keys.push(key);
    if (!this.#plan.needsRecords) {
      this.createRevisions.push(keyIndex.createdAt(position));
      this.versions.push(keyIndex.versionAt(position));
      return;
    }
    const record = this.#getCached(keyIndex, position);
    this.records.push(record);
    if (record === undefined) this.missing++;
    else this.#recordBytes += record.length;
  }

  #getCached(keyIndex: KeyIndex, position: number): Uint8Array | undefined {
    const isNewest = position === keyIndex.length - 1;
    return isNewest ? this.#cache.get(keyIndex) : undefined;
  }

  missingPositions(): number[] {
    if (this.buffer !== undefined) return this.buffer.missing();
    const positions: number[] = [];
    this.records.forEach((record, i) => {
      if (record === undefined) positions.push(i);
    });
    return positions;
  }

  /** Sets the records at `positions`. They were read into `memory`, which only a large result may retain. */
  setRecords(
    positions: readonly number[],
    records: readonly Uint8Array[],
    memory?: SlabArena,
  ): void {
    if (this.buffer !== undefined && memory !== undefined) {
      this.buffer.setAll(positions, records, memory);
      return;
    }
    for (const [i, position] of positions.entries()) {
      // Copy, because a view would retain its whole block for the lifetime of the result.
      this.records[position] = copyBytes(records[i]!);
      this.#recordBytes += records[i]!.length;
    }
  }

  keyValueAt(i: number): KeyValue {
    if (this.#plan.needsRecords) return KeyValue.decode(this.records[i]!);
    return {
      key: keyToBytes(this.keys[i]!),
      createRevision: this.createRevisions[i]!,
      modRevision: this.mains[i]!,
      version: this.versions[i]!,
      value: EMPTY,
      lease: 0n,
    };
  }
}

/** Builds the response. `selectedKvs` holds the versions of `selection`, in the same order. */
export function finishRange(
  plan: RangePlan,
  selection: Selection,
  selectedKvs: KeyValue[],
): RangeResponse {
  const { request } = plan;
  const kvs = hasRevisionFilters(request)
    ? selectedKvs.filter((kv) => passesFilters(request, kv))
    : selectedKvs;
  sortKeyValues(request, kvs);
  const isTruncated = request.limit > 0 && kvs.length > request.limit;
  if (isTruncated) kvs.length = request.limit;
  if (request.keysOnly) {
    for (const kv of kvs) {
      kv.value = EMPTY;
    }
  }
  return RangeResponse.create({
    header: ResponseHeader.create({ revision: plan.currentRevision }),
    kvs,
    more: isTruncated || selection.hasMore,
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

type Comparator = (a: KeyValue, b: KeyValue) => number;

const comparators: Readonly<Record<number, Comparator>> = {
  [RangeRequest_SortTarget.KEY]: (a, b) => compareBytes(a.key, b.key),
  [RangeRequest_SortTarget.VERSION]: (a, b) => a.version - b.version,
  [RangeRequest_SortTarget.CREATE]: (a, b) => a.createRevision - b.createRevision,
  [RangeRequest_SortTarget.MOD]: (a, b) => a.modRevision - b.modRevision,
  [RangeRequest_SortTarget.VALUE]: (a, b) => compareBytes(a.value, b.value),
};

function sortKeyValues(request: RangeRequest, kvs: KeyValue[]): void {
  const { sortTarget, sortOrder } = request;
  const isByKey = sortTarget === RangeRequest_SortTarget.KEY;
  const compare = comparators[sortTarget];
  if (compare === undefined || (isByKey && sortOrder !== RangeRequest_SortOrder.DESCEND)) return;
  if (sortOrder === RangeRequest_SortOrder.DESCEND) {
    kvs.sort((a, b) => compare(b, a));
  } else {
    kvs.sort(compare);
  }
}
