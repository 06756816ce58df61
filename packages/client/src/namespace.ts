import { type Bytes, toBytes } from "@kvorum/proto";
import {
  type LeadershipOptions,
  type LeaderWork,
  withLeadership,
} from "./concurrency/leader/with-leadership.ts";
import { Mutex } from "./concurrency/mutex.ts";
import { RwLock } from "./concurrency/recipes/rw-lock.ts";
import { Semaphore } from "./concurrency/recipes/semaphore.ts";
import { Session as GenericSession, type SessionOptions } from "./concurrency/session.ts";
import { runStm, type StmOptions, type StmResult } from "./concurrency/stm.ts";
import type { StmTransaction } from "./concurrency/stm-transaction.ts";
import { type LockOptions, withLock } from "./concurrency/with-session.ts";
import { KeyspaceClient } from "./rpc/keyspace-client.ts";
import { LeaseClient } from "./rpc/lease-client.ts";
import type { Invoker } from "./transport/invoker.ts";

/** A lease that is kept alive while its owner runs. Its `client` is the namespace that created it. */
export type Session<Client extends KeyspaceClient = Namespace> = GenericSession<Client>;
export const Session: typeof GenericSession = GenericSession;

/**
 * A view of the keys that begin with a prefix. Requests and responses name them without the prefix. The
 * stored keys are the same as with clientv3/namespace and npm's etcd3. The key that equals the prefix
 * cannot be named. Revisions, leases and compaction are those of the whole store.
 *
 * A client is itself a namespace, with an empty prefix. Namespaces hold no resources: they need no closing,
 * and end with their client.
 */
export class Namespace extends KeyspaceClient {
  readonly #invoker: Invoker;

  constructor(invoker: Invoker, prefix: Uint8Array, parent?: LeaseClient) {
    super(invoker, prefix, parent);
    this.#invoker = invoker;
  }

  /** A namespace within this one, with a further prefix. */
  namespace(prefix: Bytes): Namespace {
    const bytes = Buffer.concat([this.prefix, toBytes(prefix)]);
    return new Namespace(this.#invoker, bytes, this.lease);
  }

  /** Creates a lease that is kept alive. Locks and elections need one. */
  session(options?: SessionOptions): Promise<Session> {
    return Session.create<Namespace>(this, options);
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
  withLeadership<Result>(
    name: Bytes,
    work: LeaderWork<Result>,
    options?: LeadershipOptions,
  ): Promise<Result> {
    return withLeadership(this, name, work, options);
  }

  /** @deprecated Use `withLeadership`. */
  withLead<Result>(
    name: Bytes,
    work: LeaderWork<Result>,
    options?: LeadershipOptions,
  ): Promise<Result> {
    return this.withLeadership(name, work, options);
  }

  /** Runs `apply` as one transaction, again after conflicts; see runStm. */
  stm<Value>(
    apply: (transaction: StmTransaction) => Promise<Value>,
    options?: StmOptions,
  ): Promise<StmResult<Value>> {
    return runStm(this, apply, options);
  }
}
