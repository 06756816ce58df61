/**
 * Detects before the first write whether the server would reject a later one. The etcd API exposes neither
 * the request size limit nor the caller's permissions, so the checks send transactions whose condition is
 * always false. The server validates their size and the permissions of both branches, and changes nothing.
 */
import { compare, deleteOp } from "@kvorum/client";
import {
  type Compare,
  EtcdError,
  EtcdErrors,
  hasStatus,
  type RequestOp,
  TxnRequest,
} from "@kvorum/proto";
import { invalidInput } from "../ctl-error.ts";
import { formatKey } from "../printers/format-key.ts";
import { nextKey, type Store } from "../keyspace/pages.ts";
import { permissionDeniedError } from "./read-keys.ts";
import { buildTxnRequest } from "./guarded-writer.ts";
import { type Plan, toStep } from "./plan.ts";
import { sendWithSplitting, isTooLarge, OPERATIONS_MAX } from "./txn-size.ts";

/** Requests smaller than this are not checked, because any usable server accepts them. */
const SIZE_CHECK_MIN_BYTES = 512;

const alwaysFalse = (key: Uint8Array): Compare => compare(key, "modRevision", "=", -1);

/**
 * Builds a transaction of about `bytes` bytes that changes nothing. It contains a delete so that it goes through Raft,
 * where the size limit applies. A put would count against the quota.
 */
function buildSizeProbe(key: Uint8Array, bytes: number): TxnRequest {
  const padded = (padding: number): TxnRequest =>
    TxnRequest.create({
      compare: [alwaysFalse(key), compare(key, "value", "=", Buffer.alloc(Math.max(0, padding)))],
      success: [deleteOp(key)],
    });
  return padded(2 * bytes - TxnRequest.encode(padded(bytes)).length);
}

/** Throws an error naming the key if the largest change does not fit in a request. */
export async function checkSize({ client, call }: Store, { largest }: Plan): Promise<void> {
  if (largest === undefined || largest.bytes < SIZE_CHECK_MIN_BYTES) return;
  const { key, value } = largest.change[0]!;
  const bytes = TxnRequest.encode(buildTxnRequest([toStep(largest.change)])).length;
  try {
    await call((options) => client.kv.txn(buildSizeProbe(key, bytes), options));
  } catch (error) {
    // Ignore other errors: either the request passed the size check, or the real write will report the same error.
    if (!(error instanceof EtcdError)) throw error;
    if (!isTooLarge(error)) return;
    const target = error.message.includes("trying to send")
      ? "kvorumctl and the members"
      : "the members";
    const name = formatKey(key.subarray(0, 200));
    const text =
      `${name} is too large: its value is ${value?.length ?? 0} bytes and its request is ${bytes} bytes; ` +
      `nothing was changed; shrink the value, or raise --max-request-bytes on ${target}`;
    throw invalidInput(text);
  }
}

async function canDelete(
  { client, call }: Store,
  key: Uint8Array,
  success: readonly RequestOp[],
): Promise<boolean> {
  try {
    await call((options) =>
      client.kv.txn({ compare: [alwaysFalse(key)], success: [...success] }, options),
    );
    return true;
  } catch (error) {
    if (hasStatus(error, EtcdErrors.permissionDenied)) return false;
    throw error;
  }
}

async function checkWritePermission(store: Store, keys: readonly Uint8Array[]): Promise<void> {
  const canWrite = (batch: readonly Uint8Array[]): Promise<boolean> =>
    canDelete(
      store,
      batch[0]!,
      batch.map((key) => deleteOp(key)),
    );
  await sendWithSplitting(keys, async (part) => {
    if (await canWrite(part)) return;
    for (const key of part) {
      if (await canWrite([key])) continue;
      throw permissionDeniedError("write", key);
    }
  });
}

/** Throws an error naming the key if the user lacks write permission for any key in the plan. */
export async function checkPermissions(store: Store, plan: Plan): Promise<void> {
  if (plan.bounds === undefined) return;
  const { first, last } = plan.bounds;
  if (await canDelete(store, first, [deleteOp({ key: first, rangeEnd: nextKey(last) })])) return;
  // The user's roles may cover every planned key without covering the whole range that spans them.
  for await (const changes of plan.changes()) {
    const keys = changes.flat().flatMap(({ action, key }) => (action === "keep" ? [] : [key]));
    for (let start = 0; start < keys.length; start += OPERATIONS_MAX) {
      await checkWritePermission(store, keys.slice(start, start + OPERATIONS_MAX));
    }
  }
}
