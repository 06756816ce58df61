import type { Invoker } from "../failover/invoker.ts";
import type { CallScope } from "../transport/call-scope.ts";
import type { CallOptions } from "../transport/options.ts";
import { HistoryClient } from "./history-client.ts";
import { KeyPrefix } from "./key-prefix.ts";
import { KvClient } from "./kv-client.ts";
import { LeaseClient } from "./lease-client.ts";
import { TxnBuilder } from "./txn-builder.ts";
import { Watcher, type WatchOptions } from "./watcher.ts";

/** The KV, lease, history and watch RPCs for the keys under one prefix. The concurrency recipes build on it. */
export class KeyspaceClient {
  readonly kv: KvClient;
  readonly lease: LeaseClient;
  readonly history: HistoryClient;
  readonly #invoker: Invoker;
  readonly #prefix: KeyPrefix;

  constructor(invoker: Invoker, prefix: Uint8Array, parent?: LeaseClient) {
    this.#invoker = invoker;
    this.#prefix = new KeyPrefix(prefix);
    this.kv = new KvClient(invoker, this.#prefix);
    this.history = new HistoryClient(invoker, this.#prefix);
    this.lease = parent?.within(this.#prefix) ?? new LeaseClient(invoker, this.#prefix);
  }

  /** The prefix of the stored keys. */
  get prefix(): Uint8Array {
    return this.#prefix.bytes;
  }

  /** The timeout of calls that do not set their own, or undefined for no limit. */
  get commandTimeoutMs(): number | undefined {
    return this.#invoker.commandTimeoutMs;
  }

  /** Returns a scope that also aborts when the client closes. The default timeout does not apply. @internal */
  scope(options: CallOptions = {}): CallScope {
    return this.#invoker.scope(options);
  }

  /** Watches a key or a range. `Watcher` describes when the watch starts and how it ends. */
  watch(options: WatchOptions): Watcher {
    return new Watcher(this.#invoker, this.#prefix, options);
  }

  txn(): TxnBuilder;
  txn(request?: { readonly success?: unknown }): TxnBuilder {
    if (typeof request === "function" || request?.success)
      throw new TypeError("txn() takes no request; pass it to kv.txn");
    return new TxnBuilder((request, options) => this.kv.txn(request, options));
  }
}
