/**
 * Plans a Range. The index selects, filters and orders the versions, and only the records of the result are read,
 * unless it is sorted by value. `count` comes from the index and ignores filters and limit.
 *
 * One etcd quirk is preserved on purpose: with a sort target other than KEY and order NONE, the limit is applied
 * before the result is sorted ascending.
 */
import {
  EtcdError,
  EtcdErrors,
  type RangeRequest,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
} from "@kvorum/proto";
import type { KeyIndex } from "../index/key-index.ts";
import { type KeyInterval, toKeyInterval } from "../key-interval.ts";
import type { StoreState } from "../store-state.ts";

/** A range request, translated for the index. */
export interface RangePlan {
  readonly request: RangeRequest;
  readonly range: KeyInterval;
  readonly atRevision: number;
  /** Changes of `atRevision` from this sub revision on are invisible. A transaction's range sees only earlier ones. */
  readonly beforeSub: number;
  /** Revision for the response header. */
  readonly currentRevision: number;
  /** Maximum number of keys to select in key order; 0 for no limit. */
  readonly limit: number;
  /** `keys` is ascending key order, which needs no sorting. */
  readonly order: "keys" | "index" | "values";
  readonly hasFilters: boolean;
  /** True if `count` must include the keys beyond the limit. */
  readonly withTotal: boolean;
  /** If false, only the records of replaced versions are read, for their leases, which the index lacks. */
  readonly needsRecords: boolean;
}

/** Throws the compacted or future-revision error. `currentRevision` is the newest revision visible to the reader. */
export function planRange(
  { compactRevision }: Pick<StoreState, "compactRevision">,
  request: RangeRequest,
  currentRevision: number,
  count?: "visited-only",
): RangePlan {
  if (request.revision > currentRevision) throw EtcdError.from(EtcdErrors.futureRevision);
  const atRevision = request.revision > 0 ? request.revision : currentRevision;
  if (atRevision < compactRevision) throw EtcdError.from(EtcdErrors.compacted);
  const order = orderOf(request);
  return {
    request,
    range: toKeyInterval(request.key, request.rangeEnd),
    atRevision,
    beforeSub: Infinity,
    currentRevision,
    limit: selectLimit(request, order),
    order,
    hasFilters: hasRevisionFilters(request),
    withTotal: count !== "visited-only",
    needsRecords: !request.countOnly && (!request.keysOnly || order === "values"),
  };
}

function orderOf({ sortTarget, sortOrder, countOnly }: RangeRequest): RangePlan["order"] {
  if (countOnly) return "keys";
  if (sortTarget === RangeRequest_SortTarget.VALUE) return "values";
  const isByKey = sortTarget === RangeRequest_SortTarget.KEY;
  return isByKey && sortOrder !== RangeRequest_SortOrder.DESCEND ? "keys" : "index";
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

function selectLimit(request: RangeRequest, order: RangePlan["order"]): number {
  if (request.limit <= 0) return 0;
  if (order === "keys") return request.limit;
  return isDefaultOrder(request) && !hasRevisionFilters(request) ? request.limit + 1 : 0;
}

/** The position of the key's version that the plan sees, or −1 if the key does not exist for it. */
export function visiblePosition({ atRevision, beforeSub }: RangePlan, keyIndex: KeyIndex): number {
  if (beforeSub === Infinity) return keyIndex.livePositionAt(atRevision);
  let position = keyIndex.positionAt(atRevision);
  const isHidden = (): boolean =>
    keyIndex.mainAt(position) === atRevision && keyIndex.subAt(position) >= beforeSub;
  while (position >= 0 && isHidden()) position--;
  return position >= 0 && keyIndex.versionAt(position) > 0 ? position : -1;
}

export function passesFilters(request: RangeRequest, mod: number, create: number): boolean {
  const { maxModRevision, minModRevision, maxCreateRevision, minCreateRevision } = request;
  return !(
    (maxModRevision !== 0 && mod > maxModRevision) ||
    (minModRevision !== 0 && mod < minModRevision) ||
    (maxCreateRevision !== 0 && create > maxCreateRevision) ||
    (minCreateRevision !== 0 && create < minCreateRevision)
  );
}
