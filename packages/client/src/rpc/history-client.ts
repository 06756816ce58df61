import {
  type Bytes,
  ChangesRequest,
  type ChangesResponse,
  type EraseRequest,
  type EraseResponse,
  History,
  type PurgeResponse,
  RangeAtRequest,
  RangeAtResponse,
  rangeOf,
  type RevisionAtRequest,
  type RevisionAtResponse,
  type WithText,
} from "@kvorum/proto";
import type { Invoker } from "../transport/invoker.ts";
import type { CallOptions } from "../transport/options.ts";
import type { KeyPrefix } from "./key-prefix.ts";

export type ChangesInput = WithText<ChangesRequest>;
export type RangeAtInput = WithText<RangeAtRequest>;

/**
 * The past of the keys, also after compactions. etcd's own servers answer with Unimplemented. Every answer says how
 * far back the history of the answering member reaches.
 */
export class HistoryClient {
  readonly #invoker: Invoker;
  readonly #prefix: KeyPrefix;

  constructor(invoker: Invoker, prefix: KeyPrefix) {
    this.#invoker = invoker;
    this.#prefix = prefix;
  }

  /**
   * The changes of a range of keys, in parts. The first part has `header` and `reach`, the last one `more`.
   */
  async *changes(
    input: ChangesInput,
    options?: CallOptions,
  ): AsyncGenerator<ChangesResponse, void, void> {
    const request = this.#prefix.add(ChangesRequest.create({ ...input, ...rangeOf(input) }));
    for await (const chunk of this.#invoker.serverStream(History.changes, request, options)) {
      this.#prefix.stripEvents(chunk.changes.flatMap(({ event }) => event ?? []));
      yield chunk;
    }
  }

  /** A range of keys as it was at a revision or a time. Within `unknown`, an absent key may have existed. */
  async rangeAt(input: RangeAtInput, options?: CallOptions): Promise<RangeAtResponse> {
    const merged = RangeAtResponse.create();
    for await (const chunk of this.rangeAtStream(input, options)) {
      const { header, reach, revision, time, unknown, kvs, origins, more, count } = chunk;
      if (header !== undefined) Object.assign(merged, { header, reach, revision, time, unknown });
      for (const kv of kvs) merged.kvs.push(kv);
      for (const origin of origins) merged.origins.push(origin);
      merged.more = more;
      merged.count = count;
    }
    return merged;
  }

  /**
   * Like `rangeAt`, in parts. The first part has `header`, `reach`, `revision`, `time` and `unknown`, the last one
   * `more` and `count`.
   */
  async *rangeAtStream(
    input: RangeAtInput,
    options?: CallOptions,
  ): AsyncGenerator<RangeAtResponse, void, void> {
    const request = this.#prefix.add(RangeAtRequest.create({ ...input, ...rangeOf(input) }));
    for await (const chunk of this.#invoker.serverStream(History.rangeAt, request, options)) {
      this.#prefix.stripKeys(chunk.kvs);
      chunk.unknown = chunk.unknown.map((range) => this.#prefix.stripInterval(range));
      yield chunk;
    }
  }

  /** The revision that was the newest at a time, or the time of a revision. */
  revisionAt(
    request: Partial<RevisionAtRequest>,
    options?: CallOptions,
  ): Promise<RevisionAtResponse> {
    return this.#invoker.unary(History.revisionAt, request, "repeatable", options);
  }

  /** Removes the past of a range of keys for good, on all members. Their present stays. */
  purge(
    range: { readonly key: Bytes; readonly rangeEnd?: Bytes },
    options?: CallOptions,
  ): Promise<PurgeResponse> {
    return this.#invoker.unary(
      History.purge,
      this.#prefix.add(rangeOf(range)),
      "repeatable",
      options,
    );
  }

  /**
   * Removes purged values that a compaction has dropped from the files of all members, whatever the namespace. Yields
   * one result for each member. Needs the role root.
   */
  erase(
    request: Partial<EraseRequest> = {},
    options?: CallOptions,
  ): AsyncGenerator<EraseResponse, void, void> {
    return this.#invoker.serverStream(History.erase, request, options);
  }
}
