/**
 * Paginates a range of any size at a single revision. All bulk reads build on this module. It reads no key
 * outside the range, so permission for the range is sufficient.
 */
import { NoLeaderError, UnreachableError } from "@kvorum/client";
import {
  EtcdError,
  EtcdErrors,
  GrpcCode,
  hasStatus,
  type KeyRange,
  type KeyValue,
  type RangeRequest,
  type RangeResponse,
  ResponseHeader,
} from "@kvorum/proto";
import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import type { Session } from "../session/session.ts";
import { withBackoff } from "./back-off.ts";

/** The subset of a session that is needed to read and write keys. */
export type Store = Pick<Session, "client" | "call">;

/** The keys and values share memory with the page. Copy any that you retain. */
export interface Page {
  readonly revision: number;
  readonly kvs: readonly KeyValue[];
  readonly more: boolean;
}

export interface PageOptions {
  /** Default: the current revision when the first page is read. */
  readonly revision?: number;
  readonly keysOnly?: boolean;
}

export class CompactedDuringReadError extends CtlError {
  override readonly name = "CompactedDuringReadError";

  constructor(revision: number, cause: unknown) {
    const message = `revision ${revision} was compacted while its keys were being read; run the command again`;
    super(ExitCode.error, message, { cause });
  }
}

const ZERO_BYTE = Buffer.of(0);
/** Returns the smallest key greater than `key`. */
export const nextKey = (key: Uint8Array): Uint8Array => Buffer.concat([key, ZERO_BYTE]);

const totalBytes = (kvs: readonly KeyValue[]): number =>
  kvs.reduce((sum, { key, value }) => sum + key.length + value.length, 0);

type RangeResult = Pick<RangeResponse, "kvs" | "more" | "count">;

/**
 * Sends all requests at one revision: the one passed to the constructor, or else the revision of the first response.
 */
export class PinnedReader {
  readonly #store: Store;
  readonly #pageSizer = new PageSizer();
  readonly #isPinnedByCaller: boolean;
  revision: number;

  constructor(store: Store, revision = 0) {
    this.#store = withBackoff(store);
    this.revision = revision;
    this.#isPinnedByCaller = revision !== 0;
  }

  async page(range: KeyRange, { keysOnly = false }: { keysOnly?: boolean } = {}): Promise<Page> {
    const start = performance.now();
    try {
      const { kvs, more } = await this.#range({ ...range, keysOnly, limit: this.#pageSizer.keys });
      this.#pageSizer.observe(kvs.length, totalBytes(kvs), performance.now() - start);
      return { revision: this.revision, kvs, more: more && kvs.length > 0 };
    } catch (error) {
      const isTimeout = error instanceof EtcdError && error.code === GrpcCode.DeadlineExceeded;
      const cause = isTimeout ? error.cause : undefined;
      const isDown = cause instanceof NoLeaderError || cause instanceof UnreachableError;
      if (isTimeout && !isDown && this.#pageSizer.shrink()) return this.page(range, { keysOnly });
      throw error;
    }
  }

  async count(range: KeyRange): Promise<number> {
    return (await this.#range({ ...range, countOnly: true })).count;
  }

  async #range(input: Partial<RangeRequest>): Promise<RangeResult> {
    const { client, call } = this.#store;
    const { revision } = this;
    try {
      const response = await call((options) => client.kv.range({ ...input, revision }, options));
      if (revision === 0) this.revision = response.header?.revision ?? 0;
      return response;
    } catch (error) {
      const isCompacted = hasStatus(error, EtcdErrors.compacted);
      const wasReadable = revision !== 0 && !this.#isPinnedByCaller;
      throw isCompacted && wasReadable ? new CompactedDuringReadError(revision, error) : error;
    }
  }
}

/** Yields the keys of a range in order, at a single revision. There is at least one page, which may be empty. */
export async function* readPages(
  store: Store,
  range: KeyRange,
  { revision = 0, keysOnly = false }: PageOptions = {},
): AsyncGenerator<Page, void, void> {
  const reader = new PinnedReader(store, revision);
  let remaining = range;
  for (;;) {
    const page = await reader.page(remaining, { keysOnly });
    yield page;
    const last = page.kvs.at(-1);
    if (!page.more || last === undefined) return;
    remaining = { ...range, key: nextKey(last.key) };
  }
}

const MAX_ATTEMPTS = 5;

/**
 * Restarts `read` at a newer revision if its revision is compacted. `read` must have no side effects until it
 * completes.
 */
export async function retryOnCompaction<T>(read: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await read();
    } catch (error) {
      if (!(error instanceof CompactedDuringReadError) || attempt === MAX_ATTEMPTS) throw error;
    }
  }
}

/**
 * Adapts the number of keys per request. The server counts the entire remaining range for each page, so
 * fewer, larger pages are faster. However, old servers read every value even for keys-only requests, and
 * large values use a lot of memory. Pages therefore start small and grow as long as throughput improves.
 */
const INITIAL_KEYS = 1000;
const KEYS_MAX = 50_000;
const TARGET_BYTES = 4 * 1024 * 1024;
const MAX_GROWTH_FACTOR = 4;
/** On a thin link, even the first page of large values times out. Two steps reach one key. */
const SHRINK_FACTOR = 32;
const FAST_MS = 100;
/** Half the default request timeout. */
const SLOW_MS = 2500;
/** The minimum throughput gain that justifies a larger page. */
const GAIN_MIN = 1.3;

export class PageSizer {
  #keys = INITIAL_KEYS;
  /** The previous page's throughput, in keys per millisecond. */
  #rate = 0;

  get keys(): number {
    return this.#keys;
  }

  observe(keys: number, bytes: number, elapsedMs: number): void {
    if (keys === 0) return;
    const rate = keys / Math.max(elapsedMs, 1);
    const shouldGrow = elapsedMs < FAST_MS || rate > this.#rate * GAIN_MIN;
    this.#rate = rate;
    const headroom = SLOW_MS / Math.max(elapsedMs, 1);
    const factor = headroom < 1 ? 1 / 2 : shouldGrow ? Math.min(MAX_GROWTH_FACTOR, headroom) : 1;
    const maxKeysBySize = (TARGET_BYTES * keys) / Math.max(bytes, 1);
    this.#keys = Math.max(1, Math.floor(Math.min(maxKeysBySize, this.#keys * factor, KEYS_MAX)));
  }

  /** Reduces the page size after a timeout. Returns false if it was already one key. */
  shrink(): boolean {
    if (this.#keys === 1) return false;
    this.#keys = this.#keys > INITIAL_KEYS ? INITIAL_KEYS : Math.ceil(this.#keys / SHRINK_FACTOR);
    return true;
  }
}

/** Returns the header of a read of `key`, which needs permission for that key alone. */
export async function readHeader(
  { client, call }: Store,
  key: Uint8Array,
): Promise<ResponseHeader> {
  const { header } = await call((options) => client.kv.range({ key, keysOnly: true }, options));
  return header ?? ResponseHeader.create();
}
