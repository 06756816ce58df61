/**
 * The wait queue of a lock or an election: the keys `<name>/<lease in hex>` of clientv3/concurrency, ordered by
 * create revision. The session with the oldest key, the head, holds the lock or is the leader.
 *
 * The client library and the server's lock and election services share these requests, so that their
 * sessions queue together.
 */
import { type Bytes, unpooled } from "./requests/bytes.ts";
import { compare, keyMissing } from "./requests/compare.ts";
import { prefixRange } from "./requests/key-range.ts";
import { type PutInput, toRangeRequest } from "./requests/request-input.ts";
import { deleteOp, getOp, putOp } from "./requests/request-op.ts";
import type { KeyValue } from "./gen/kv.ts";
import {
  type Compare,
  type RangeRequest,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  RequestOp,
  type ResponseHeader,
  TxnRequest,
  type TxnResponse,
} from "./gen/rpc.ts";

/** The value and lease of a key in the queue. */
export type QueuePut = Pick<PutInput, "value" | "lease" | "ignoreLease">;

/** The state of the queue when the key entered it. */
export interface QueueEntry {
  readonly createRevision: number;
  /** The existing key, if this lease was already in the queue. */
  readonly existing: KeyValue | undefined;
  readonly isHead: boolean;
  readonly header: ResponseHeader | undefined;
}

export function queuePrefix(name: Bytes): Uint8Array {
  return unpooled(name, "/");
}

export function queueKey(prefix: Uint8Array, lease: bigint): Uint8Array {
  return unpooled(prefix, lease.toString(16));
}

/** Returns a request for the key at the head of the queue. */
export function queueHead(prefix: Uint8Array): RangeRequest {
  return toRangeRequest({
    ...prefixRange(prefix),
    limit: 1,
    sortTarget: RangeRequest_SortTarget.CREATE,
    sortOrder: RangeRequest_SortOrder.ASCEND,
  });
}

/** Returns a request for the newest key created before `createRevision`. */
export function queueBefore(prefix: Uint8Array, createRevision: number): RangeRequest {
  return toRangeRequest({
    ...prefixRange(prefix),
    limit: 1,
    sortTarget: RangeRequest_SortTarget.CREATE,
    sortOrder: RangeRequest_SortOrder.DESCEND,
    maxCreateRevision: createRevision - 1,
  });
}

/** Puts the key. An existing key keeps its position and its value. `prefix` selects the competing keys. */
export function enterQueue(
  prefix: Uint8Array,
  key: Uint8Array,
  { value = "", ...options }: QueuePut,
): TxnRequest {
  const head = RequestOp.create({ requestRange: queueHead(prefix) });
  return TxnRequest.create({
    compare: [keyMissing(key)],
    success: [putOp(key, value, options), head],
    failure: [getOp(key), head],
  });
}

/** Parses the response to `enterQueue`. */
export function toQueueEntry({ succeeded, header, responses }: TxnResponse): QueueEntry {
  const existing = succeeded ? undefined : responses[0]?.responseRange?.kvs[0];
  const createRevision = existing?.createRevision ?? header?.revision ?? 0;
  const head = responses[1]?.responseRange?.kvs[0];
  // A reader of a read-write lock competes only with writers, so its own key is outside the range. The head may
  // therefore be missing or newer than the key.
  const isHead = head === undefined || head.createRevision >= createRevision;
  return { createRevision, existing, header, isHead };
}

/** A condition that holds while the key created at this revision exists. */
export function isInQueue(key: Uint8Array, createRevision: number): Compare {
  return compare(key, "createRevision", "=", createRevision);
}

/** Changes the value, if the key is still the one put at `createRevision`. */
export function updateInQueue(
  key: Uint8Array,
  createRevision: number,
  { value = "", ...options }: QueuePut,
): TxnRequest {
  return TxnRequest.create({
    compare: [isInQueue(key, createRevision)],
    success: [putOp(key, value, options)],
  });
}

/** Deletes the key, if it is still the one put at `createRevision`. */
export function leaveQueue(key: Uint8Array, createRevision: number): TxnRequest {
  return TxnRequest.create({ compare: [isInQueue(key, createRevision)], success: [deleteOp(key)] });
}
