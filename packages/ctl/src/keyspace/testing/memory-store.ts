/** An in-memory, single-version store that serves range requests like a server. */
import {
  EtcdError,
  EtcdErrors,
  type RangeRequest,
  RangeResponse,
  ResponseHeader,
} from "@kvorum/proto";
import type { Store } from "../pages.ts";

export class MemoryStore {
  keys: readonly string[];
  revision = 10;
  /** Requests for revisions below this one fail. */
  compactRevision = 0;
  /** Requests with a higher limit time out. */
  maxLimit = Infinity;
  readonly requests: Partial<RangeRequest>[] = [];
  onResponse: (requests: number) => void = () => undefined;

  constructor(keys: Iterable<string>) {
    this.keys = [...keys].toSorted();
  }

  get session(): Store {
    const range = (input: Partial<RangeRequest>): Promise<RangeResponse> => this.#range(input);
    const client = { kv: { range } } as unknown as Store["client"];
    return { client, call: (rpc) => rpc({}) };
  }

  #range(input: Partial<RangeRequest>): Promise<RangeResponse> {
    const { key = new Uint8Array(), rangeEnd = new Uint8Array(), limit = 0, revision = 0 } = input;
    this.requests.push(input);
    if (revision !== 0 && revision < this.compactRevision) {
      return Promise.reject(EtcdError.from(EtcdErrors.compacted));
    }
    if (limit > this.maxLimit) {
      return Promise.reject(EtcdError.from(EtcdErrors.contextDeadlineExceeded));
    }
    const isOpenEnded = rangeEnd.length === 1 && rangeEnd[0] === 0;
    const matching = this.keys
      .map((text) => Buffer.from(text))
      .filter((item) => Buffer.compare(item, key) >= 0)
      .filter((item) => isOpenEnded || Buffer.compare(item, rangeEnd) < 0);
    const returned =
      input.countOnly === true ? [] : matching.slice(0, limit === 0 ? undefined : limit);
    const response = RangeResponse.create({
      header: ResponseHeader.create({ revision: this.revision }),
      kvs: returned.map((item) => ({ ...KV_DEFAULTS, key: item })),
      more: returned.length < matching.length,
      count: matching.length,
    });
    this.onResponse(this.requests.length);
    return Promise.resolve(response);
  }
}

const KV_DEFAULTS = {
  value: new Uint8Array(),
  createRevision: 1,
  modRevision: 1,
  version: 1,
  lease: 0n,
};
