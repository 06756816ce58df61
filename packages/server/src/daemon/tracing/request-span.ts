/** Describes requests as child spans, with etcd's span names and attributes. */
import type { Attributes } from "@opentelemetry/api";
import { type Compare, KV, Lease, type RequestOp, Watch } from "@kvorum/proto";

export interface RequestSpan {
  readonly name: string;
  readonly attributes: Attributes;
}

type Describe = (request: unknown) => RequestSpan | undefined;

interface Method<Request> {
  readonly path: string;
  readonly requestType: { decode(bytes: Uint8Array): Request };
}

function defineSpan<Request>(
  { path }: Method<Request>,
  name: string,
  describe: (request: Request) => Attributes | undefined,
): readonly [string, Describe] {
  const span = (request: unknown): RequestSpan | undefined => {
    const attributes = describe(request as Request);
    return attributes && { name, attributes };
  };
  return [path, span];
}

const DESCRIBERS: ReadonlyMap<string, Describe> = new Map([
  defineSpan(KV.range, "range", (request) => ({
    ...rangeAttributes(request),
    rev: request.revision,
    limit: request.limit,
    count_only: request.countOnly,
    keys_only: request.keysOnly,
  })),
  defineSpan(KV.rangeStream, "range_streaming", (request) => ({
    ...rangeAttributes(request),
    rev: request.revision,
    limit: request.limit,
    count_only: request.countOnly,
  })),
  defineSpan(KV.put, "put", ({ key }) => ({ key: decodeKey(key) })),
  defineSpan(KV.deleteRange, "delete_range", rangeAttributes),
  defineSpan(KV.txn, "txn", ({ compare, success, failure }) => ({
    compare_first_key: firstKey(compare),
    success_first_key: firstKey(success.map(getKeyedRequest)),
    success_first_type: success[0] === undefined ? "" : getOpType(success[0]),
    success_first_lease: String(success.find(isPut)?.requestPut?.lease ?? -1),
    compare_len: compare.length,
    success_len: success.length,
    failure_len: failure.length,
    read_only: [...success, ...failure].every(isRead),
  })),
  defineSpan(KV.compact, "compact", ({ physical, revision }) => ({
    is_physical: physical,
    rev: revision,
  })),
  defineSpan(Lease.leaseGrant, "lease_grant", ({ ID, TTL }) => ({ id: String(ID), ttl: TTL })),
  defineSpan(Lease.leaseRevoke, "lease_revoke", ({ ID }) => ({ id: String(ID) })),
  defineSpan(Lease.leaseKeepAlive, "lease_renew", ({ ID }) => ({ id: String(ID) })),
  defineSpan(
    Watch.watch,
    "watch",
    ({ createRequest: watcher }) =>
      watcher && {
        key: decodeKey(watcher.key),
        range_end: decodeKey(watcher.rangeEnd),
        start_rev: watcher.startRevision,
        progress_notify: watcher.progressNotify,
        prev_kv: watcher.prevKv,
        fragment: watcher.fragment,
      },
  ),
]);

/** Returns undefined for a request that etcd does not trace. */
export function describeRequest(path: string, request: unknown): RequestSpan | undefined {
  return DESCRIBERS.get(path)?.(request);
}

function decodeKey(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString();
}

function rangeAttributes({ key, rangeEnd }: { key: Uint8Array; rangeEnd: Uint8Array }): Attributes {
  return { range_begin: decodeKey(key), range_end: decodeKey(rangeEnd) };
}

function firstKey(keyed: readonly (Pick<Compare, "key"> | undefined)[]): string {
  return decodeKey(
    keyed.find((item) => item !== undefined && item.key.length > 0)?.key ?? new Uint8Array(0),
  );
}

function getKeyedRequest(op: RequestOp): { key: Uint8Array } | undefined {
  return op.requestPut ?? op.requestRange ?? op.requestDeleteRange;
}

function getOpType(op: RequestOp): string {
  if (op.requestPut !== undefined) return "put";
  if (op.requestRange !== undefined) return "range";
  if (op.requestDeleteRange !== undefined) return "delete_range";
  return op.requestTxn === undefined ? "" : "txn";
}

const isPut = (op: RequestOp): boolean => op.requestPut !== undefined;

function isRead(op: RequestOp): boolean {
  if (op.requestTxn === undefined) return op.requestRange !== undefined;
  return [...op.requestTxn.success, ...op.requestTxn.failure].every(isRead);
}
