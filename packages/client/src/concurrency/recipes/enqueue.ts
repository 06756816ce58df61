import {
  type Bytes,
  compare,
  keyMissing,
  keyRange,
  putOp,
  RangeRequest_SortOrder,
  toText,
  type TxnRequest,
} from "@kvorum/proto";
import type { KeyspaceClient } from "../../rpc/keyspace-client.ts";
import type { CallScope } from "../../transport/call-scope.ts";
import { joinKey } from "../keys.ts";
import { retryTransient } from "../retry.ts";
import type { Session } from "../session.ts";
import { IdempotencyKey } from "./idempotency-key.ts";
import type { QueueKeys } from "./queue-keys.ts";

/** The key for a new item, with the conditions and extra operations of its transaction. */
interface Slot extends Pick<TxnRequest, "compare" | "success"> {
  readonly key: Uint8Array;
}

/** Adds an item exactly once. Resolves to its key. */
export async function enqueue(
  session: Session,
  keys: QueueKeys,
  { value, priority }: { readonly value: Bytes; readonly priority: number | undefined },
  scope: CallScope,
): Promise<Uint8Array> {
  const idempotencyKey = new IdempotencyKey(session, keys.newIdempotencyKey());
  for (;;) {
    scope.throwIfDone();
    const slot: Slot =
      priority === undefined
        ? { key: keys.newItem(), compare: [], success: [] }
        : await nextNumber(session.client, keys, priority, scope);
    const request = {
      compare: [keyMissing(slot.key), ...slot.compare],
      success: [putOp(slot.key, value), ...slot.success],
    };
    // This fails if another client has claimed the key or the sequence number.
    if (await idempotencyKey.applyOnce(request, scope)) {
      idempotencyKey.discard();
      return slot.key;
    }
  }
}

/** Returns the slot after the highest existing sequence number. */
async function nextNumber(
  client: KeyspaceClient,
  keys: QueueKeys,
  priority: number,
  scope: CallScope,
): Promise<Slot> {
  const prefix = keys.ofPriority(priority);
  const last = {
    ...keyRange(joinKey(prefix, "0"), joinKey(prefix, ":")), // ":" follows "9".
    sortOrder: RangeRequest_SortOrder.DESCEND,
    limit: 1,
    keysOnly: true,
  };
  const { kvs, header } = await retryTransient(scope, (options) => client.kv.range(last, options));
  const number = /^\d+/.exec(toText(kvs[0]?.key.subarray(prefix.length)))?.[0];
  const counter = keys.counter(priority);
  return {
    key: keys.numbered(priority, number === undefined ? 0n : BigInt(number) + 1n),
    compare: [compare(counter, "modRevision", "<", (header?.revision ?? 0) + 1)],
    success: [putOp(counter, "")],
  };
}
