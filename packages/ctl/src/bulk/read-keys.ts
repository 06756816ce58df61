/** Reads keys that are known by name, many in one request. No other key is touched. */
import { getOp } from "@kvorum/client";
import type { KeyValue } from "@kvorum/proto";
import type { Store } from "../keyspace/pages.ts";
import { inParts, OPERATIONS_MAX } from "./txn-size.ts";

/** The newest version of each key, in the order of `keys`; undefined for a key that does not exist. */
export async function readKeys(
  { client, call }: Store,
  keys: readonly Uint8Array[],
): Promise<readonly (KeyValue | undefined)[]> {
  const found: (KeyValue | undefined)[] = [];
  for (let start = 0; start < keys.length; start += OPERATIONS_MAX) {
    await inParts(keys.slice(start, start + OPERATIONS_MAX), async (part) => {
      const success = part.map((key) => getOp(key));
      const { responses } = await call((limits) => client.kv.txn({ success }, limits));
      for (const { responseRange } of responses) found.push(responseRange?.kvs[0]);
    });
  }
  return found;
}
