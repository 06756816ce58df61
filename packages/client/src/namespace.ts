import { type Bytes, toBytes } from "@kvorum/proto";
import type { Caller } from "./transport/invoker.ts";
import { type LeaderWork, type LeadOptions, withLead } from "./concurrency/leader/with-leadership.ts";
import { Mutex } from "./concurrency/mutex.ts";
import { RwLock } from "./concurrency/recipes/rw-lock.ts";
import { Semaphore } from "./concurrency/recipes/semaphore.ts";
import { Session, type SessionOptions } from "./concurrency/session.ts";
import { runStm, type StmOptions, type StmResult } from "./concurrency/stm.ts";
import type { StmTransaction } from "./concurrency/stm-transaction.ts";
import { type LockOptions, withLock } from "./concurrency/with-lock.ts";
import { HistoryClient } from "./rpc/history-client.ts";
import { TxnBuilder } from "./rpc/txn-builder.ts";
import { KvClient } from "./rpc/kv-client.ts";
import { LeaseClient } from "./rpc/lease-client.ts";
import { Watcher, type WatchOptions } from "./rpc/watcher.ts";
import { KeyPrefix } from "./rpc/key-prefix.ts";

/**
 * A view of the keys that begin with a prefix. Requests and responses name them without the prefix. The
 * stored keys are the same as with clientv3/namespace and npm's etcd3. The key that equals the prefix
 * cannot be named. Revisions, leases and compaction are those of the whole store.
 *
 * A client is itself a namespace, with an empty prefix. Namespaces hold no resources: they need no closing,
 * and end with their client.
 */
export class Namespace {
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

  /** A namespace within this one, with a further prefix. */
  namespace(prefix: Bytes): Namespace {
    const bytes = Buffer.concat([this.prefix, toBytes(prefix)]);
    return new Namespace(this.#caller, bytes, this.lease);
  }

  /** Watches a key or a range. `Watcher` describes when the watch starts and how it ends. */
  watch(options: WatchOptions): Watcher {
    return new Watcher(this.#caller, this.#prefix, options);
  }

  /** Starts to build a transaction. */
  txn(): TxnBuilder {
    return new TxnBuilder((request, options) => this.kv.txn(request, options));
  }

  /** Creates a lease that is kept alive. Locks and elections need one. */
  session(options?: SessionOptions): Promise<Session> {
    return Session.create(this, options);
  }

  /** Runs `work` while it holds the lock `name`, with a session of its own; see withLock. */
  withLock<Result>(
    name: Bytes,
    work: (signal: AbortSignal) => Promise<Result>,
    options?: LockOptions,
  ): Promise<Result> {
    return withLock(this, (session) => new Mutex(session, name), work, options);
  }

  /** Like `withLock`, but together with others that only read; see RwLock. */
  withReadLock<Result>(
    name: Bytes,
    work: (signal: AbortSignal) => Promise<Result>,
    options?: LockOptions,
  ): Promise<Result> {
    return withLock(this, (session) => new RwLock(session, name).read, work, options);
  }

  /** Like `withLock`, and neither do those run that use `withReadLock`; see RwLock. */
  withWriteLock<Result>(
    name: Bytes,
    work: (signal: AbortSignal) => Promise<Result>,
    options?: LockOptions,
  ): Promise<Result> {
    return withLock(this, (session) => new RwLock(session, name).write, work, options);
  }

  /** Runs `work` while it has one of `limit` permits, with a session of its own; see Semaphore. */
  withSemaphore<Result>(
    name: Bytes,
    limit: number,
    work: (signal: AbortSignal) => Promise<Result>,
    options?: LockOptions,
  ): Promise<Result> {
    return withLock(this, (session) => new Semaphore(session, name, limit), work, options);
  }

  /** Runs `work` while it leads in the election `name`, with a session of its own; see withLead. */
  withLead<Result>(name: Bytes, work: LeaderWork<Result>, options?: LeadOptions): Promise<Result> {
    return withLead(this, name, work, options);
  }

  /** Runs `apply` as one transaction, again after conflicts; see runStm. */
  stm<Value>(
    apply: (transaction: StmTransaction) => Promise<Value>,
    options?: StmOptions,
  ): Promise<StmResult<Value>> {
    return runStm(this, apply, options);
  }
}
