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

function createComparator(target: number): (a: KeyValue, b: KeyValue) => number {
  const field = SORT_FIELDS[target];
  if (field !== undefined) return (a, b) => a[field] - b[field];
  const bytes = target === RangeRequest_SortTarget.VALUE ? "value" : "key";
  return (a, b) => Buffer.compare(a[bytes], b[bytes]);
}

function isWithin(value: number, min: number, max: number): boolean {
  return value >= min && (max === 0 || value <= max);
}

/** `kvs` must contain all keys of the range, in key order. */
export function selectKeys(kvs: readonly KeyValue[], request: Selection): RangeResponse {
  const { sortTarget, sortOrder, limit, countOnly, keysOnly } = request;
  const count = kvs.length;
  if (countOnly) return RangeResponse.create({ count });
  const selected = kvs
    .filter(({ modRevision, createRevision }) => {
      const matchesMod = isWithin(modRevision, request.minModRevision, request.maxModRevision);
      return (
        matchesMod && isWithin(createRevision, request.minCreateRevision, request.maxCreateRevision)
      );
    })
    .toSorted(createComparator(sortTarget));
  if (sortOrder === RangeRequest_SortOrder.DESCEND) selected.reverse();
  const isTruncated = limit > 0 && selected.length > limit;
  const limited = isTruncated ? selected.slice(0, limit) : selected;
  return RangeResponse.create({
    kvs: keysOnly ? limited.map((kv) => ({ ...kv, value: new Uint8Array() })) : limited,
    more: isTruncated,
    count,
  });
}
