/** Applies the filter, sort and limit flags of `get` on the client, following the server's rules. */
import {
  type KeyValue,
  type RangeRequest,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  RangeResponse,
} from "@kvorum/proto";

type Selection = Omit<RangeRequest, "key" | "rangeEnd" | "revision" | "serializable">;

const SORT_FIELDS: Readonly<Record<number, "version" | "createRevision" | "modRevision">> = {
  [RangeRequest_SortTarget.VERSION]: "version",
  [RangeRequest_SortTarget.CREATE]: "createRevision",
  [RangeRequest_SortTarget.MOD]: "modRevision",
};

function compareTargets(target: number): (a: KeyValue, b: KeyValue) => number {
  const field = SORT_FIELDS[target];
  if (field !== undefined) return (a, b) => a[field] - b[field];
  const bytes = target === RangeRequest_SortTarget.VALUE ? "value" : "key";
  return (a, b) => Buffer.compare(a[bytes], b[bytes]);
}

/** Pairs that are equal in the sort target stay in ascending key order, in either direction. */
export function createComparator({
  sortTarget,
  sortOrder,
}: Selection): (a: KeyValue, b: KeyValue) => number {
  const sign = sortOrder === RangeRequest_SortOrder.DESCEND ? -1 : 1;
  const compare = compareTargets(sortTarget);
  return (a, b) => sign * compare(a, b) || Buffer.compare(a.key, b.key);
}

function isWithin(value: number, min: number, max: number): boolean {
  return value >= min && (max === 0 || value <= max);
}

export function matchesRevisions(kv: KeyValue, request: Selection): boolean {
  return (
    isWithin(kv.modRevision, request.minModRevision, request.maxModRevision) &&
    isWithin(kv.createRevision, request.minCreateRevision, request.maxCreateRevision)
  );
}

/** Builds a response without a header from all keys of a range, which arrive in key order. */
export type Select = (pages: AsyncIterable<readonly KeyValue[]>) => Promise<RangeResponse>;

export function selectInMemory(request: Selection): Select {
  return async (pages) => selectKeys((await Array.fromAsync(pages)).flat(), request);
}

/** `kvs` must contain all keys of the range, in key order. */
export function selectKeys(kvs: readonly KeyValue[], request: Selection): RangeResponse {
  const { limit, countOnly, keysOnly } = request;
  const count = kvs.length;
  if (countOnly) return RangeResponse.create({ count });
  const selected = kvs
    .filter((kv) => matchesRevisions(kv, request))
    .toSorted(createComparator(request));
  const isTruncated = limit > 0 && selected.length > limit;
  const limited = isTruncated ? selected.slice(0, limit) : selected;
  return RangeResponse.create({
    kvs: keysOnly ? limited.map((kv) => ({ ...kv, value: new Uint8Array() })) : limited,
    more: isTruncated,
    count,
  });
}
