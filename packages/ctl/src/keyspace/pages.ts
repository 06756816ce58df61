/**
 * Paginates a range of any size at a single revision. All bulk reads build on this module. It reads no key
 * outside the range, so permission for the range is sufficient.
 */
import {
  EtcdError,
  EtcdErrors,
  type KeyValue,
  type RangeRequest,
  type RangeResponse,
} from "@kvorum/proto";
import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import type { KeyRange } from "../input/key-range.ts";
import type { Session } from "../session/session.ts";
import { PageSizer } from "./page-sizer.ts";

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
    this.#store = store;
    this.revision = revision;
    this.#isPinnedByCaller = revision !== 0;
  }

  async page(range: KeyRange, keysOnly: boolean): Promise<Page> {
    const start = performance.now();
    const request = (): Promise<RangeResult> =>
      this.#range({ ...range, keysOnly, limit: this.#pageSizer.keys });
    const { kvs, more } = await request().catch((error: unknown) => {
      const isTimeout = error instanceof EtcdError && error.is(EtcdErrors.deadlineExceeded);
      if (isTimeout && this.#pageSizer.shrink()) return request();
      throw error;
    });
    this.#pageSizer.observe(kvs.length, totalBytes(kvs), performance.now() - start);
    return { revision: this.revision, kvs, more: more && kvs.length > 0 };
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
      const isCompacted = error instanceof EtcdError && error.is(EtcdErrors.compacted);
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
    const page = await reader.page(remaining, keysOnly);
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
