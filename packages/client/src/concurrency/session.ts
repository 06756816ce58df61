import { type EtcdError, EtcdErrors } from "@kvorum/proto";
import { type KeepAliveOptions, leaseExpiredError } from "../rpc/keep-alive.ts";
import type { KeyspaceClient } from "../rpc/keyspace-client.ts";
import { retryThroughOutage } from "../rpc/retry.ts";
import { CallScope } from "../transport/call-scope.ts";
import { checkCallOptions } from "../transport/check-argument.ts";
import type { CallOptions } from "../transport/options.ts";
import { toEtcdError } from "../transport/to-etcd-error.ts";
import { checkClient } from "./check-recipe.ts";
import { LateKeys } from "./late-keys.ts";
import { Lifetime } from "./lifetime.ts";
import { Listeners } from "./listeners.ts";
import { type GrantedLease, obtainLease, type SessionOptions } from "./obtain-lease.ts";
import { RestoreSweeper } from "./restore-sweeper.ts";
import type { WaitOptions } from "./wait.ts";
import { recipeError } from "./recipe-error.ts";

/** Cleanup is awaited for this long, which covers an election, and then continues in the background. */
export const CLEANUP_WAIT_MS = 4000;
/** Cleanup is still awaited for this long after a timeout or an abort, because the application may close the client next. */
const CLEANUP_GRACE_MS = 500;
const CLEANUP_GRACE_ROUND_TRIPS = 4;
/** `close` waits at least this long by default, even if the client's other calls do not. */
const CLOSE_TIMEOUT_MS_MIN = 10_000;

/**
 * A lease that is kept alive while its owner runs, as in clientv3/concurrency. Keys put with it are deleted
 * when the owner exits.
 *
 * The session is alive until it is orphaned, closed or lost. It is lost when its lease no longer exists, or
 * when it has not been renewed for a full TTL. `isAlive` and `signal` report that before the cluster deletes the keys,
 * also right after a stall of the event loop. The `signal` and `timeoutMs` options apply only to creating the session.
 */
export class Session<Client extends KeyspaceClient = KeyspaceClient> {
  readonly client: Client;
  readonly leaseId: bigint;
  /** The TTL that the server granted. */
  readonly ttlSeconds: number;
  /** Resolves when the session is no longer alive, to the error if it was lost. Never rejects. */
  readonly done: Promise<EtcdError | undefined>;
  /** @internal */
  readonly lifetime: Lifetime;
  /** @internal */
  readonly sweeper: RestoreSweeper;
  /** @internal */
  readonly lateKeys: LateKeys;
  /** @internal */
  isRevoked = false;
  readonly #listeners = new Listeners<[reason: EtcdError]>();
  readonly #deferred = new Set<Promise<unknown>>();
  #expiresAt: number;
  #latencyMs: number;
  #isOrphaned = false;
  #isDone = false;
  #revoking: Promise<void> | undefined;

  private constructor(client: Client, lease: GrantedLease) {
    this.client = client;
    this.leaseId = lease.id;
    this.ttlSeconds = lease.ttlSeconds;
    this.#expiresAt = lease.expiresAt;
    this.#latencyMs = lease.latencyMs;
    this.lifetime = new Lifetime(() =>
      performance.now() < this.#expiresAt ? undefined : leaseExpiredError(),
    );
    this.sweeper = new RestoreSweeper(client, lease.id, this.scope());
    this.lateKeys = new LateKeys(client, lease.id, this.scope());
    this.done = this.#keepAlive(lease.graceMs);
  }

  /** Throws `leaseNotFound` if `options.leaseId` names a lease that does not exist. */
  static async create<Client extends KeyspaceClient>(
    client: Client,
    options: SessionOptions = {},
  ): Promise<Session<Client>> {
    return new Session(client, await obtainLease(checkClient(client), options));
  }

  /** Aborts when the session is no longer alive. Pass it to work that must not outlive it. */
  get signal(): AbortSignal {
    return this.lifetime.signal;
  }

  get isAlive(): boolean {
    return this.lifetime.reason === undefined;
  }

  /** Why the session was lost, if it was. */
  get loss(): EtcdError | undefined {
    return this.#isOrphaned ? undefined : this.lifetime.reason;
  }

  /**
   * Calls `listener` when the session is lost, even if that has happened already. `orphan` and `close` do
   * not count as a loss. Returns a function that removes the listener.
   */
  onLost(listener: (reason: EtcdError) => void): () => void {
    if (!this.#isDone) return this.#listeners.add(listener);
    const late = new Listeners<[reason: EtcdError]>();
    const unsubscribe = late.add(listener);
    if (this.loss !== undefined) late.emit(this.loss);
    return unsubscribe;
  }

  /**
   * Stops keeping the lease alive, but does not revoke it. The lease and its keys expire unless another owner
   * resumes the lease.
   */
  async orphan(): Promise<void> {
    this.#isOrphaned ||= this.isAlive;
    this.lifetime.end(recipeError(EtcdErrors.sessionExpired));
    await this.done;
  }

  /**
   * Orphans the session and revokes the lease. Its keys are deleted when this resolves. After an error, the revocation
   * continues in the background. The default timeout is the client's or 10 s, whichever is longer, and at most the TTL.
   */
  async close(options: CallOptions = {}): Promise<void> {
    checkCallOptions(options);
    const usualMs = Math.max(this.client.commandTimeoutMs || Infinity, CLOSE_TIMEOUT_MS_MIN);
    const { timeoutMs = Math.min(usualMs, this.ttlSeconds * 1000) } = options;
    const scope = this.client.scope({ ...options, timeoutMs });
    await this.#stopRenewing(scope);
    try {
      await this.#revoke(scope, options);
    } catch (error) {
      void this.#revokeInBackground();
      throw error;
    }
  }

  /** Like `close`, but waits only a few seconds and never rejects. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  /** Closes the session, but waits for the revocation only briefly once `caller` is done. Never rejects. @internal */
  async release(caller: CallScope = new CallScope(undefined)): Promise<void> {
    const scope = caller.limit(CLEANUP_WAIT_MS);
    await this.#stopRenewing(scope);
    await this.awaitCleanup(this.#revokeInBackground(), scope).catch(() => undefined);
  }

  /** Waits for `task` until `scope` is done, and then for a few round trips and `graceMs`. The task goes on. @internal */
  async awaitCleanup<T>(
    task: Promise<T>,
    scope: CallScope,
    graceMs: number = CLEANUP_GRACE_MS,
  ): Promise<T> {
    const settled = Promise.allSettled([task]);
    try {
      await scope.race(settled);
    } catch (error) {
      const grace = new CallScope(graceMs + CLEANUP_GRACE_ROUND_TRIPS * this.#latencyMs);
      await grace.race(settled).catch(() => Promise.reject(error));
    }
    return task;
  }

  /** Returns a scope with the caller's timeout and signal that also aborts when the session ends. @internal */
  scope(options?: WaitOptions): CallScope {
    return this.client.scope(options).fork(this.lifetime.ended);
  }

  /** Runs `work` in such a scope, and throws `sessionExpired` if it fails after the session has ended. @internal */
  async run<Result>(
    options: WaitOptions,
    work: (scope: CallScope) => Promise<Result>,
    isMutex = false,
  ): Promise<Result> {
    const scope = this.scope(options);
    try {
      scope.throwIfDone();
      return await work(scope);
    } catch (error) {
      if (!this.isAlive) throw recipeError(EtcdErrors.sessionExpired, error, isMutex);
      throw error;
    }
  }

  /** Makes `close` wait, within its limits, for a background task that needs the lease. Ignores its error. @internal */
  defer(task: Promise<unknown>): void {
    const settled: Promise<unknown> = Promise.allSettled([task]).then(() =>
      this.#deferred.delete(settled),
    );
    this.#deferred.add(settled);
  }

  async #stopRenewing(scope: CallScope): Promise<void> {
    if (this.#deferred.size > 0)
      await scope.race(Promise.all(this.#deferred)).catch(() => undefined);
    await this.orphan();
  }

  /** Goes on past the TTL, because a new Raft leader restarts the TTL of every lease. Never rejects. */
  #revokeInBackground(): Promise<void> {
    return (this.#revoking ??= this.#revoke(this.client.scope().unref()).catch(() => undefined));
  }

  async #revoke(scope: CallScope, options: CallOptions = {}): Promise<void> {
    if (this.isRevoked) return;
    const revoke = (limits: CallOptions): Promise<unknown> =>
      this.client.lease.revoke(this.leaseId, { ...options, ...limits });
    try {
      await (options.hasLeader === true
        ? revoke(scope.callOptions())
        : retryThroughOutage(scope, revoke));
    } catch (error) {
      if (!toEtcdError(error).is(EtcdErrors.leaseNotFound)) throw error;
    }
    this.isRevoked = true;
  }

  async #keepAlive(graceMs: number): Promise<EtcdError | undefined> {
    const options: KeepAliveOptions = {
      firstResponseTimeoutMs: this.#expiresAt - performance.now(),
      graceMs,
      onRenewed: ({ expiresAt, latencyMs, isResumed }) => {
        if (isResumed) this.sweeper.suspectRestore();
        void this.lateKeys.sweep();
        this.#expiresAt = expiresAt;
        this.#latencyMs = Math.min(this.#latencyMs, latencyMs);
      },
    };
    const renewals = this.client.lease.keepAlive(this.leaseId, options);
    this.lifetime.ended.listeners.add(() => void renewals.return());
    try {
      for await (const { header } of renewals) this.sweeper.observe(header);
    } catch (error) {
      this.lifetime.end(toEtcdError(error));
    }
    this.#isDone = true;
    if (this.loss !== undefined) this.#listeners.emit(this.loss);
    return this.loss;
  }
}

/** Some recipes take a client and others a session, which JavaScript callers can mix up. */
export function checkSession(session: Session): Session {
  if (typeof session?.leaseId === "bigint") return session;
  throw new TypeError("this recipe takes a session; create one with `await client.session()`");
}
