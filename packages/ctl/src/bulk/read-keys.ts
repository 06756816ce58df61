import { getOp } from "@kvorum/client";
import { hasStatus, type KeyRange, type KeyValue, EtcdErrors } from "@kvorum/proto";
import { PinnedReader, type Store } from "../keyspace/pages.ts";
import { RequestWindow } from "./request-window.ts";
import { sendWithSplitting, OPERATIONS_MAX } from "./txn-size.ts";
import { type CtlError, refuse } from "../ctl-error.ts";
import { formatKey } from "../printers/format-key.ts";

/** Returns the latest version of each key, in the order of `keys`, or undefined for a key that does not exist. */
export async function readKeys(
  { client, call }: Store,
  keys: readonly Uint8Array[],
): Promise<readonly (KeyValue | undefined)[]> {
  const window = new RequestWindow(1);
  const batches: (KeyValue | undefined)[][] = [];
  // The size of a response is unknown in advance, so the largest so far stands in for it.
  let bytesMax = 0;
  for (let start = 0; start < keys.length; start += OPERATIONS_MAX) {
    const kvs: (KeyValue | undefined)[] = [];
    batches.push(kvs);
    const read = async (part: readonly Uint8Array[]): Promise<void> => {
      const success = part.map((key) => getOp(key));
      const { responses } = await call((options) => client.kv.txn({ success }, options));
      for (const { responseRange } of responses) kvs.push(responseRange?.kvs[0]);
      const bytes = kvs.reduce((sum, kv) => sum + (kv?.value.length ?? 0), 0);
      bytesMax = Math.max(bytesMax, bytes);
    };
    const batch = keys.slice(start, start + OPERATIONS_MAX);
    await window.start(bytesMax, () => sendWithSplitting(batch, read));
    if (start === 0) await window.finish();
  }
  await window.finish();
  return batches.flat();
}

/** Like `readKeys`, for use before any write. A permission error names a key that the user cannot read. */
export async function readKeysForPlan(
  store: Store,
  keys: readonly Uint8Array[],
): Promise<readonly (KeyValue | undefined)[]> {
  try {
    return await readKeys(store, keys);
  } catch (error) {
    if (!hasStatus(error, EtcdErrors.permissionDenied)) throw error;
    if (keys.length === 1) throw permissionDeniedError("read", keys[0]!);
    const half = Math.ceil(keys.length / 2);
    const first = await readKeysForPlan(store, keys.slice(0, half));
    return [...first, ...(await readKeysForPlan(store, keys.slice(half)))];
  }
}

/** Returns true if the range is known to be empty, which lets callers skip reading each key. */
export async function isRangeEmpty(store: Store, range: KeyRange): Promise<boolean> {
  try {
    return (await new PinnedReader(store).count(range)) === 0;
  } catch (error) {
    if (hasStatus(error, EtcdErrors.permissionDenied)) return false;
    throw error;
  }
}

/** Adds the key, which the server's error omits. The message starts with etcd's text, which scripts match. */
export function permissionDeniedError(verb: "read" | "write", key: Uint8Array): CtlError {
  const reason = `${EtcdErrors.permissionDenied.message}: no ${verb} permission for ${formatKey(key)}`;
  return refuse(reason);
}
