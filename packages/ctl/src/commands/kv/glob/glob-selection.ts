/**
 * Collects the result of `get --glob` in bounded memory. Printing starts after the scan, because JSON has the count before
 * the keys, a compaction restarts the scan, and a failed command must not print a part of its result.
 */
import {
  EMPTY_BYTES,
  EtcdError,
  EtcdErrors,
  hasStatus,
  type KeyValue,
  type RangeRequest,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  RangeResponse,
} from "@kvorum/proto";
import type { KeyGlob } from "../../../input/key-glob.ts";
import { withBackoff } from "../../../keyspace/back-off.ts";
import {
  CompactedDuringReadError,
  nextKey,
  readPages,
  retryOnCompaction,
  type Store,
} from "../../../keyspace/pages.ts";
import { createComparator, matchesRevisions, type Select } from "../select-keys.ts";
import { memorySize, SortedSpool, type SortOptions } from "./sorted-spool.ts";

const BATCH_BYTES = 2 * 1024 * 1024;

function sortOptions(request: RangeRequest): SortOptions {
  const { sortTarget, sortOrder, limit } = request;
  const isKeyOrder =
    sortOrder !== RangeRequest_SortOrder.DESCEND && sortTarget === RangeRequest_SortTarget.KEY;
  return {
    compare: isKeyOrder ? undefined : createComparator(request),
    limit: limit > 0 ? limit : Infinity,
  };
}

type ScanRequest = Pick<
  RangeRequest,
  "key" | "rangeEnd" | "revision" | "serializable" | "keysOnly"
>;

/**
 * Reads a range of any size at one revision. Prefers RangeStream, whose chunks are limited in bytes, whereas a page is
 * limited only in keys. A stream that times out or breaks resumes after its last key. If one delivers nothing, as
 * before etcd 3.7, pages take over.
 */
async function* scanRange(
  store: Store,
  request: ScanRequest,
): AsyncGenerator<readonly KeyValue[], void, void> {
  const options = await store.call((given) => Promise.resolve(given));
  let remaining = request;
  for (let hasProgress = request.rangeEnd.length > 0; hasProgress;) {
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

export class GlobSelection {
  readonly #glob: KeyGlob;
  readonly #request: RangeRequest;
  readonly #needsCount: boolean;
  #spool: SortedSpool | undefined;

  /** Without `needsCount`, a scan in key order stops at the limit. */
  constructor(glob: KeyGlob, request: RangeRequest, needsCount: boolean) {
    this.#glob = glob;
    this.#request = request;
    this.#needsCount = needsCount;
  }

  /** Replaces the collected pairs. The response lacks them, and `batches` yields them. */
  readonly select: Select = async (pages) => {
    const request = this.#request;
    const options = sortOptions(request);
    const stopsAtLimit = !this.#needsCount && options.compare === undefined;
    await this.#spool?.close();
    const spool = new SortedSpool(options);
    this.#spool = spool;
    let count = 0;
    for await (const page of pages) {
      const matches = page.filter(({ key }) => this.#glob.matches(key));
      count += matches.length;
      if (request.countOnly) continue;
      for (const kv of matches) if (matchesRevisions(kv, request)) await spool.add(kv);
      if (stopsAtLimit && spool.added >= options.limit) break;
    }
    return RangeResponse.create({ count, more: spool.added > options.limit });
  };

  /** Selects from the cluster's keys at a revision, or at the current one for 0. */
  read(store: Store, at: number): Promise<RangeResponse> {
    const { key, rangeEnd, serializable, countOnly, sortTarget } = this.#request;
    const keysOnly =
      countOnly || (this.#request.keysOnly && sortTarget !== RangeRequest_SortTarget.VALUE);
    return retryOnCompaction(async () => {
      const { header } = await withBackoff(store).call((options) =>
        store.client.kv.range({ key, serializable, revision: at, countOnly: true }, options),
      );
      const revision = at || (header?.revision ?? 0);
      try {
        const pages = scanRange(store, { key, rangeEnd, revision, serializable, keysOnly });
        return { ...(await this.select(pages)), header };
      } catch (error) {
        throw hasStatus(error, EtcdErrors.compacted) && at === 0
          ? new CompactedDuringReadError(revision, error)
          : error;
      }
    });
  }

  /** Yields at least one batch. Only that of an empty result is empty. */
  async *batches(): AsyncGenerator<{ kvs: KeyValue[]; isFirst: boolean; isLast: boolean }> {
    let kvs: KeyValue[] = [];
    let bytes = 0;
    let isFirst = true;
    for await (const kv of this.#spool?.read() ?? []) {
      if (bytes >= BATCH_BYTES) {
        yield { kvs, isFirst, isLast: false };
        [kvs, bytes, isFirst] = [[], 0, false];
      }
      kvs.push(this.#request.keysOnly ? { ...kv, value: EMPTY_BYTES } : kv);
      bytes += memorySize(kv);
    }
    yield { kvs, isFirst, isLast: true };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#spool?.close();
  }
}
