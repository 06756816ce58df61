/** Reads a range of any size at one revision, a part at a time. */
import { EtcdError, EtcdErrors, type KeyValue, type RangeRequest } from "@kvorum/proto";
import { nextKey, readPages, type Store } from "../../../keyspace/pages.ts";

export type ScanRequest = Pick<
  RangeRequest,
  "key" | "rangeEnd" | "revision" | "serializable" | "keysOnly"
>;

/**
 * Prefers RangeStream, whose chunks are limited in bytes, whereas a page is limited only in keys. A stream that times
 * out or breaks resumes after its last key. If one delivers nothing, as before etcd 3.7, pages take over.
 */
export async function* scanRange(
  store: Store,
  request: ScanRequest,
): AsyncGenerator<readonly KeyValue[], void, void> {
  const options = await store.call((given) => Promise.resolve(given));
  let remaining = request;
  for (let hasProgress = request.rangeEnd.length > 0; hasProgress; ) {
    hasProgress = false;
    try {
      for await (const { kvs } of store.client.kv.rangeStream(remaining, options)) {
        const last = kvs.at(-1);
        if (last === undefined) continue;
        remaining = { ...request, key: nextKey(last.key) };
        hasProgress = true;
        yield kvs;
      }
      return;
    } catch (error) {
      if (!(error instanceof EtcdError) || error.is(EtcdErrors.compacted)) throw error;
    }
  }
  for await (const { kvs } of readPages(store, remaining, request)) yield kvs;
}
