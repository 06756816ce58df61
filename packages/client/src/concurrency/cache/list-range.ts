import { classifyError, type KeyRange, type KeyValue, type ResponseHeader } from "@kvorum/proto";
import type { KeyspaceClient } from "../../rpc/keyspace-client.ts";
import { RestoreDetector } from "../../rpc/restore-detector.ts";
import { isRevisionGone, retryThroughOutage } from "../../rpc/retry.ts";
import type { CallScope } from "../../transport/call-scope.ts";
import { joinKey, keyToString } from "../keys.ts";

const FIRST_PAGE_KEYS = 256;
const PAGE_KEYS_MAX = 10_000;
const PAGE_BYTES = 2 * 1024 * 1024;

export interface Listing {
  readonly byKey: Map<string, KeyValue>;
  readonly header: ResponseHeader | undefined;
}

/**
 * Reads a range at one revision, in pages, so that neither the member nor the application's event loop stalls. Resolves to
 * undefined if a compaction or a restore has removed that revision meanwhile. The caller retries the first page.
 */
export async function listRange(
  client: KeyspaceClient,
  range: KeyRange,
  scope: CallScope,
): Promise<Listing | undefined> {
  const byKey = new Map<string, KeyValue>();
  const request = { ...range, limit: FIRST_PAGE_KEYS, revision: 0 };
  const options = { parent: scope, timeoutMs: client.commandTimeoutMs, renewsTimeout: true };
  const readPage = () => client.kv.range(request, options);
  const restores = new RestoreDetector();
  let first: ResponseHeader | undefined;
  for (;;) {
    try {
      const { kvs, more, header } = await (byKey.size === 0
        ? readPage()
        : retryThroughOutage(scope, readPage));
      if (restores.isRestored(header)) return undefined;
      restores.record(header);
      first ??= header;
      for (const kv of kvs) byKey.set(keyToString(kv.key), kv);
      const last = kvs.at(-1);
      if (!more || last === undefined) return { byKey, header: first };
      const bytes = kvs.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
      request.limit = Math.min(
        PAGE_KEYS_MAX,
        4 * kvs.length,
        Math.ceil((kvs.length * PAGE_BYTES) / bytes),
      );
      request.key = joinKey(last.key, "\0");
      request.revision = first?.revision ?? 0;
    } catch (error) {
      if (isRevisionGone(error)) return undefined;
      // The page has exceeded a size limit.
      if (classifyError(error) !== "exhausted" || request.limit === 1) throw error;
      request.limit = Math.ceil(request.limit / 4);
    }
  }
}
