import {
  type Bytes,
  type CompactionRequest,
  type CompactionResponse,
  type DeleteRangeInput,
  type DeleteRangeResponse,
  type KeyValue,
  KV,
  type PutInput,
  type PutResponse,
  type RangeInput,
  type RangeResponse,
  toDeleteRangeRequest,
  toPutRequest,
  toRangeRequest,
  TxnRequest,
  type TxnResponse,
} from "@kvorum/proto";
import type { Invoker } from "../failover/invoker.ts";
import { CALL_OPTIONS, checkCallOptions } from "../transport/check-argument.ts";
import type { CallOptions, WriteOptions } from "../transport/options.ts";
import { checkCall } from "./check-request.ts";
import { KeyPrefix } from "./key-prefix.ts";

const GET_OPTIONS = [...CALL_OPTIONS, "revision", "serializable"];
const NO_PREFIX: KeyPrefix = new KeyPrefix(new Uint8Array());

/**
 * The KV service. Requests have the protocol's fields and accept strings for bytes. Reads are retried if a server is
 * unavailable. So are writes, if the cluster deduplicates them or the caller declares them repeatable.
 *
 * Example: `range({ ...prefixRange("a/"), limit: 10 })`.
 */
export class KvClient {
  readonly #invoker: Invoker;
  readonly #prefix: KeyPrefix;

  constructor(invoker: Invoker, prefix: KeyPrefix = NO_PREFIX) {
    this.#invoker = invoker;
    this.#prefix = prefix;
  }

  /** Returns a key at `options.revision` (default: the latest), or undefined if it does not exist. */
  async get(
    key: Bytes,
    options?: CallOptions & Pick<RangeInput, "revision" | "serializable">,
  ): Promise<KeyValue | undefined> {
    checkCallOptions(options, GET_OPTIONS);
    const { revision = 0, serializable = false, ...callOptions } = options ?? {};
    // With these defaults, a range's options that are harmless for one key are ignored instead of rejected.
    const harmless = { limit: 0, keysOnly: false, sortOrder: 0, sortTarget: 0 };
    const request = { key, revision, serializable, ...harmless };
    const { kvs } = await this.range(request, callOptions);
    return kvs[0];
  }

  async range(input: RangeInput, options?: CallOptions): Promise<RangeResponse> {
    checkCall(KV.range, input, options);
    const request = this.#prefix.add(toRangeRequest(input));
    const response = await this.#invoker.unary(KV.range, request, "repeatable", options);
    return this.#prefix.stripRange(response);
  }

  /** Streams the result of `range` in chunks. Only the last chunk has `header`, `more` and `count`. */
  async *rangeStream(
    input: RangeInput,
    options?: CallOptions,
  ): AsyncGenerator<RangeResponse, void, void> {
    checkCall(KV.rangeStream, input, options);
    const request = this.#prefix.add(toRangeRequest(input));
    for await (const chunk of this.#invoker.serverStream(KV.rangeStream, request, options)) {
      if (chunk.rangeResponse !== undefined) yield this.#prefix.stripRange(chunk.rangeResponse);
    }
  }

  async put(input: PutInput, options?: WriteOptions): Promise<PutResponse> {
    checkCall(KV.put, input, options);
    const request = this.#prefix.addToPut(toPutRequest(input));
    return this.#prefix.stripPut(
      await this.#invoker.unary(KV.put, request, ...writeCallArgs(options)),
    );
  }

  async deleteRange(input: DeleteRangeInput, options?: WriteOptions): Promise<DeleteRangeResponse> {
    checkCall(KV.deleteRange, input, options);
    const request = this.#prefix.add(toDeleteRangeRequest(input));
    const response = await this.#invoker.unary(KV.deleteRange, request, ...writeCallArgs(options));
    return this.#prefix.stripDeleteRange(response);
  }

  async txn(input: Partial<TxnRequest>, options?: WriteOptions): Promise<TxnResponse> {
    checkCall(KV.txn, input ?? {}, options);
    const request = this.#prefix.addToTxn(TxnRequest.create(input));
    return this.#prefix.stripTxn(
      await this.#invoker.unary(KV.txn, request, ...writeCallArgs(options)),
    );
  }

  /** Compacts the whole store, even when called in a namespace. */
  async compact(
    request: Partial<CompactionRequest>,
    options?: CallOptions,
  ): Promise<CompactionResponse> {
    checkCall(KV.compact, request, options);
    return this.#invoker.unary(KV.compact, request, "nonRepeatable", options);
  }
}

function writeCallArgs(
  options: WriteOptions | undefined,
): ["repeatable" | "nonRepeatable", CallOptions | undefined] {
  return [options?.retry ?? "nonRepeatable", options];
}
