import { type Bytes, unpooled } from "@kvorum/proto";
import { type CacheOptions, PrefixCache } from "./concurrency/cache/prefix-cache.ts";
import { checkWaitOptions } from "./concurrency/check-recipe.ts";
import {
  type LeadershipOptions,
  type LeaderWork,
  withLeadership,
} from "./concurrency/leader/with-leadership.ts";
import { Mutex } from "./concurrency/mutex.ts";
import type { SessionOptions } from "./concurrency/obtain-lease.ts";
import { RwLock } from "./concurrency/recipes/rw-lock.ts";
import { checkLimit, Semaphore } from "./concurrency/recipes/semaphore.ts";
import { Session } from "./concurrency/session.ts";
import { runStm, type StmOptions, type StmResult } from "./concurrency/stm.ts";
import type { StmTransaction } from "./concurrency/stm-transaction.ts";
import { type LockOptions, type LockWork, withLock } from "./concurrency/with-session.ts";
import { KeyspaceClient } from "./rpc/keyspace-client.ts";
import type { LeaseClient } from "./rpc/lease-client.ts";
import type { Invoker } from "./failover/invoker.ts";
import { checkBytes } from "./transport/check-argument.ts";

/**
 * A view of the keys under a prefix. Keys in requests and responses omit the prefix. The stored keys are the
 * same as with clientv3/namespace and npm's etcd3. The key that equals the prefix is not addressable.
 * Revisions, leases and compaction are shared with the whole store.
 *
 * A client is itself a namespace, with an empty prefix. Namespaces hold no resources: they need not be closed,
 * and are usable until their client is closed.
 */
export class Namespace extends KeyspaceClient {
  readonly #invoker: Invoker;

  constructor(invoker: Invoker, prefix: Uint8Array, parent?: LeaseClient) {
    super(invoker, prefix, parent);
    this.#invoker = invoker;
  }

  /** Returns a nested namespace. */
  namespace(prefix: Bytes): Namespace {
    checkBytes("prefix", prefix);
    return new Namespace(this.#invoker, unpooled(this.prefix, prefix), this.lease);
  }

  /** Creates a lease that is kept alive. Locks and elections need one. */
  session(options?: SessionOptions): Promise<Session<Namespace>> {
    return Session.create<Namespace>(this, options);
  }

  /** Reads the keys with this prefix, and keeps the copy current until it is closed. */
  async cache(prefix: Bytes, options?: CacheOptions): Promise<PrefixCache> {
    checkBytes("prefix", prefix);
    checkWaitOptions(options, "staleAfterMs");
    return PrefixCache.open(this, prefix, options);
  }

  /**
   * Runs `work` while holding the lock `name` in a dedicated session. If the lock is lost, the signal aborts, and the call
   * throws `sessionExpired` even if `work` resolves.
   */
  withLock<Result>(name: Bytes, work: LockWork<Result>, options?: LockOptions): Promise<Result> {
    return withLock(this, name, (session) => new Mutex(session, name), work, options);
  }

  /** Like `withLock`, for the shared side of an `RwLock`. */
  withReadLock<Result>(
    name: Bytes,
    work: LockWork<Result>,
    options?: LockOptions,
  ): Promise<Result> {
    return withLock(this, name, (session) => new RwLock(session, name).read, work, options);
  }

  /** Like `withLock`, for the exclusive side of an `RwLock`. */
  withWriteLock<Result>(
    name: Bytes,
    work: LockWork<Result>,
    options?: LockOptions,
  ): Promise<Result> {
    return withLock(this, name, (session) => new RwLock(session, name).write, work, options);
  }

  /** Runs `work` while holding one of the `limit` permits of a `Semaphore`, in a dedicated session. */
  async withSemaphore<Result>(
    name: Bytes,
    limit: number,
    work: LockWork<Result>,
    options?: LockOptions,
  ): Promise<Result> {
    checkLimit(limit);
    return withLock(this, name, (session) => new Semaphore(session, name, limit), work, options);
  }

  /**
   * Runs `work` as the leader of the election `name`, in a dedicated session. It reports a loss like `withLock`.
   */
  withLeadership<Result>(
    name: Bytes,
    work: LeaderWork<Result>,
    options?: LeadershipOptions,
  ): Promise<Result> {
    return withLeadership(this, name, work, options);
  }

  /** Runs `apply` as an STM transaction and retries it on conflict, so it must have no other side effects. */
  stm<Value>(
    apply: (transaction: StmTransaction) => Promise<Value>,
    options?: StmOptions,
  ): Promise<StmResult<Value>> {
    return runStm(this, apply, options);
  }
}
