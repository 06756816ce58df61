/** Repeats a range read that timed out before the member sent anything. Unlike one large response, pages show progress. */
import { NoLeaderError, UnreachableError } from "@kvorum/client";
import {
  EtcdError,
  GrpcCode,
  type KeyValue,
  type RangeRequest,
  RangeRequest_SortTarget,
  type RangeResponse,
} from "@kvorum/proto";
import { readPages, retryOnCompaction, type Store } from "../../keyspace/pages.ts";
import { selectKeys } from "./select-keys.ts";

/** Rethrows `error` unless the size of the range can explain it. */
export async function readInPages(
  store: Store,
  request: RangeRequest,
  error: unknown,
): Promise<RangeResponse> {
  if (!(error instanceof EtcdError) || error.code !== GrpcCode.DeadlineExceeded) throw error;
  if (error.cause instanceof NoLeaderError || error.cause instanceof UnreachableError) throw error;
  // These would download the whole range for a small result.
  if (request.limit > 0 || request.countOnly) throw error;
  const { key, rangeEnd, revision, serializable } = request;
  const sortsByValue = request.sortTarget === RangeRequest_SortTarget.VALUE;
  const keysOnly = request.keysOnly && !sortsByValue;
  // This read fails too if the member is what is slow.
  const { header } = await store.call((options) =>
    store.client.kv.range({ key, serializable, countOnly: true }, options),
  );
  return retryOnCompaction(async () => {
    const kvs: KeyValue[] = [];
    let newest = header?.revision ?? 0;
    const range = { key, rangeEnd, serializable };
    for await (const page of readPages(store, range, { revision, keysOnly })) {
      for (const pair of page.kvs) kvs.push(pair);
      newest = Math.max(newest, page.revision);
    }
    return { ...selectKeys(kvs, request), header: header && { ...header, revision: newest } };
  });
}
