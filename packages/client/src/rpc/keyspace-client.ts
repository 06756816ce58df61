import type { Caller } from "../transport/invoker.ts";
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
  readonly #caller: Caller;
  readonly #prefix: KeyPrefix;

  constructor(caller: Caller, prefix: Uint8Array, parent?: LeaseClient) {
    this.#caller = caller;
    this.#prefix = new KeyPrefix(prefix);
    this.kv = new KvClient(caller, this.#prefix);
    this.history = new HistoryClient(caller, this.#prefix);
    this.lease = parent?.within(this.#prefix) ?? new LeaseClient(caller, this.#prefix);
  }

  /** The prefix of the stored keys. */
  get prefix(): Uint8Array {
    return this.#prefix.bytes;
  }

  /** The timeout of calls that do not set their own; undefined: no limit. */
  get commandTimeoutMs(): number | undefined {
    return this.#caller.commandTimeoutMs;
  }

  /** Watches a key or a range. `Watcher` describes when the watch starts and how it ends. */
  watch(options: WatchOptions): Watcher {
    return new Watcher(this.#caller, this.#prefix, options);
  }

  /** Starts to build a transaction. */
  txn(): TxnBuilder {
    return new TxnBuilder((request, options) => this.kv.txn(request, options));
  }
}
