import { setMaxListeners } from "node:events";
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import type { KeyspaceClient } from "../rpc/keyspace-client.ts";
import type { CallOptions } from "../transport/options.ts";
import { toEtcdError } from "../transport/to-etcd-error.ts";

const DEFAULT_TTL_SECONDS = 60;

export interface SessionOptions extends CallOptions {
  /** The lease TTL. Default: 60. Servers raise it to their minimum. */
  readonly ttlSeconds?: number | undefined;
  /**
   * Time for the owner to stop its work between a reported loss and the earliest expiry of the lease. It is
   * added to `ttlSeconds` for a new lease, and capped at half the TTL of an existing one. Default: 0.
   */
  readonly graceSeconds?: number | undefined;
  /** An existing lease to resume instead of granting a new one, for example after a restart. */
  readonly leaseId?: bigint | undefined;
}

/**
 * A lease that is kept alive while its owner runs, as in clientv3/concurrency. Keys put with it are deleted
 * when the owner exits.
 *
 * The session is alive until it is orphaned, closed or lost. It is lost when its lease no longer exists, or
 * when no server has responded for a full TTL. The loss is reported before the cluster deletes the keys, unless
 * this process is stalled. The `signal` and `timeoutMs` options apply only to creating the session.
 */
export class Session<Client extends KeyspaceClient = KeyspaceClient> {
  readonly client: Client;
  readonly leaseId: bigint;
  /** The TTL that the server granted. */
  readonly ttlSeconds: number;
  /** Resolves when the session is no longer alive, to the error if it was lost. Never rejects. */
  readonly done: Promise<EtcdError | undefined>;
  readonly #ended = new AbortController();
  readonly #stop = new AbortController();
  #loss: EtcdError | undefined;

  private constructor(client: Client, lease: GrantedLease) {
    this.client = client;
    this.leaseId = lease.id;
    this.ttlSeconds = lease.ttlSeconds;
    // Every wait adds a listener, and a session may have any number of them.
    setMaxListeners(0, this.signal);
    this.done = this.#keepAlive(lease);
  }

  /** Throws `leaseNotFound` if `options.leaseId` names a lease that does not exist. */
  static async create<Client extends KeyspaceClient>(
    client: Client,
    options: SessionOptions = {},
  ): Promise<Session<Client>> {
    return new Session(client, await obtainLease(client, options));
  }

  /** Aborts when the session is no longer alive. Pass it to work that must not outlive it. */
  get signal(): AbortSignal {
    return this.#ended.signal;
  }

  get isAlive(): boolean {
    return !this.#ended.signal.aborted;
  }

  /** Why the session was lost, if it was. */
  get loss(): EtcdError | undefined {
    return this.#loss;
  }

  /**
   * Calls `listener` when the session is lost, even if that has happened already. `orphan` and `close` do
   * not count as a loss. Returns a function that removes the listener.
   */
  onLost(listener: (reason: EtcdError) => void): () => void {
    let isSubscribed = true;
    void this.done.then((reason) => {
      if (isSubscribed && reason !== undefined) listener(reason);
    });
    return () => {
      isSubscribed = false;
    };
  }

  /**
   * Stops keeping the lease alive, but does not revoke it. The lease and its keys expire unless another owner
   * resumes the lease.
   */
  async orphan(): Promise<void> {
    this.#stop.abort();
    await this.done;
  }

  /** Orphans the session and revokes the lease. Its keys are deleted when this resolves. */
  async close(options?: CallOptions): Promise<void> {
    await this.orphan();
    const callOptions = { timeoutMs: this.ttlSeconds * 1000, ...options };
    try {
      await this.client.lease.revoke(this.leaseId, callOptions);
    } catch (error) {
      if (!toEtcdError(error).is(EtcdErrors.leaseNotFound)) throw error;
    }
  }

  async #keepAlive({ id, validUntilMs, graceMs }: GrantedLease): Promise<EtcdError | undefined> {
    const firstResponseTimeoutMs = validUntilMs - performance.now();
    const options = { signal: this.#stop.signal, firstResponseTimeoutMs, graceMs };
    try {
      for await (const response of this.client.lease.keepAlive(id, options)) {
        void response;
      }
    } catch (error) {
      this.#loss = toEtcdError(error);
    }
    this.#ended.abort(this.#loss ?? EtcdError.from(EtcdErrors.sessionExpired));
    return this.#loss;
  }
}

interface GrantedLease {
  readonly id: bigint;
  readonly ttlSeconds: number;
  /** The monotonic time until which the session is valid. The lease is valid for `graceMs` longer. */
  readonly validUntilMs: number;
  readonly graceMs: number;
}

async function obtainLease(client: KeyspaceClient, options: SessionOptions): Promise<GrantedLease> {
  const { ttlSeconds = DEFAULT_TTL_SECONDS, graceSeconds = 0, leaseId, ...callOptions } = options;
  const sentAt = performance.now();
  const { ID, TTL } =
    leaseId === undefined
      ? await client.lease.grant({ TTL: ttlSeconds + graceSeconds }, callOptions)
      : await client.lease.keepAliveOnce(leaseId, callOptions);
  const graceMs = 1000 * (leaseId === undefined ? graceSeconds : Math.min(graceSeconds, TTL / 2));
  return { id: ID, ttlSeconds: TTL, validUntilMs: sentAt + TTL * 1000 - graceMs, graceMs };
}
