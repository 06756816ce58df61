import {
  type Bytes,
  EtcdError,
  EtcdErrors,
  getOp,
  keyMissing,
  type KeyValue,
  KV,
  leaveQueue,
  putOp,
  toBytes,
  updateInQueue,
} from "@kvorum/proto";
import type { KeyspaceClient } from "../../rpc/keyspace-client.ts";
import { toOutcomeUnknown } from "../../rpc/outcome-unknown.ts";
import { RestoreDetector } from "../../rpc/restore-detector.ts";
import { retryThroughOutage, retryTransient } from "../../rpc/retry.ts";
import type { CallScope } from "../../transport/call-scope.ts";
import { toEtcdError } from "../../transport/to-etcd-error.ts";
import { checkClient, checkName, checkWaitOptions } from "../check-recipe.ts";
import type { Session } from "../session.ts";
import { type WaitOptions, waitUntil } from "../wait.ts";
import { acquireInSession } from "../with-session.ts";
import { recipeError } from "../recipe-error.ts";

const TEMP_LEASE_TTL_SECONDS = 10;

export interface HoldOptions extends WaitOptions {
  /** A lease whose expiry releases the barrier. By default the barrier is held until it is released. */
  readonly lease?: bigint | undefined;
}

/** Holds the state that the sessions of one `hold` share. */
interface Hold {
  readonly ownLeases: Set<bigint>;
  readonly lease: bigint;
  readonly onOutcomeUnknown: () => void;
}

/**
 * A distributed barrier: while one process holds it, the others wait. It uses the key `name`, like Go's
 * `recipe.Barrier`.
 */
export class Barrier {
  readonly key: Uint8Array;
  readonly #client: KeyspaceClient;

  constructor(client: KeyspaceClient, name: Bytes) {
    this.key = toBytes(checkName(name));
    this.#client = checkClient(client);
  }

  /** Holds the barrier, so that `wait` blocks. A barrier that is already held keeps its current lease. */
  async hold(holdOptions: HoldOptions = {}): Promise<void> {
    checkWaitOptions(holdOptions, "lease");
    const { lease = 0n } = holdOptions;
    const scope = this.#callScope(holdOptions);
    // Create the key with a temporary lease first, so that a stalled member that applies the put late cannot recreate
    // the key after the barrier is released.
    const options = { ...scope.callOptions(), ttlSeconds: TEMP_LEASE_TTL_SECONDS };
    const ownLeases = new Set<bigint>();
    let mayBeHeld = false;
    const onOutcomeUnknown = (): void => void (mayBeHeld = true);
    const [session, hasLease] = await acquireInSession(this.#client, options, (own, limits) =>
      own.run(limits, (attempt) =>
        this.#holdIn(own, { ownLeases, lease, onOutcomeUnknown }, attempt),
      ),
    ).catch((error: unknown) => {
      const write = { method: KV.txn.path, target: { key: this.key } };
      throw mayBeHeld ? toOutcomeUnknown(error, write) : error;
    });
    await session.release(scope);
    if (!hasLease) throw EtcdError.from(EtcdErrors.leaseNotFound);
  }

  /** Unblocks all waiting processes. Does nothing if the barrier is not held. */
  async release(limits: WaitOptions = {}): Promise<void> {
    checkWaitOptions(limits);
    const scope = this.#callScope(limits);
    const held = await retryTransient(scope, (options) => this.#client.kv.get(this.key, options));
    if (held === undefined) return;
    // Comparing the revision keeps a retry from releasing a barrier that was held again in the meantime.
    const deletion = leaveQueue(this.key, held.createRevision);
    await retryTransient(scope, (options) => this.#client.kv.txn(deletion, options));
  }

  /** Resolves when the barrier is released, or immediately if it is not held. */
  async wait(options: WaitOptions = {}): Promise<void> {
    checkWaitOptions(options);
    const read = { key: this.key };
    let restores = new RestoreDetector();
    let awaitedRevision: number | undefined;
    return waitUntil(this.#client, this.#client.scope(options), async (callOptions) => {
      const { kvs, header } = await this.#client.kv.range(read, callOptions);
      const held = kvs[0]?.createRevision;
      // Another create revision means a release and a new hold, unless a restore has brought back an earlier hold.
      if (awaitedRevision === undefined || restores.isRestored(header)) awaitedRevision = held;
      restores = new RestoreDetector(header);
      return held === undefined || held !== awaitedRevision
        ? { result: undefined }
        : { after: header, watches: [read] };
    });
  }

  /** Resolves to false if `lease` does not exist, which a new session would not resolve. */
  async #holdIn(
    session: Session,
    { ownLeases, lease, onOutcomeUnknown }: Hold,
    scope: CallScope,
  ): Promise<boolean> {
    ownLeases.add(session.leaseId);
    const held = await this.#put(session, scope);
    // The key of an earlier session is about to be deleted with its lease, so it is not another client's hold.
    if (held === undefined || !ownLeases.has(held.lease)) return true;
    const change = updateInQueue(this.key, held.createRevision, { lease });
    try {
      const { succeeded } = await retryThroughOutage(scope, (options) =>
        this.#client.kv.txn(change, { ...options, onOutcomeUnknown }),
      );
      if (succeeded) return true;
    } catch (error) {
      if (toEtcdError(error).is(EtcdErrors.leaseNotFound)) return false;
      throw error;
    }
    // The key is gone either because of a release, or with its temporary lease.
    const { TTL } = await retryThroughOutage(scope, (options) =>
      this.#client.lease.timeToLive({ ID: held.lease }, options),
    );
    if (TTL <= 0) throw recipeError(EtcdErrors.sessionExpired);
    return true;
  }

  /** Resolves to the new key, or to the one that exists. */
  async #put(
    { leaseId: lease }: Session,
    scope: CallScope,
  ): Promise<Pick<KeyValue, "createRevision" | "lease"> | undefined> {
    const put = {
      compare: [keyMissing(this.key)],
      success: [putOp(this.key, "", { lease })],
      failure: [getOp(this.key)],
    };
    const { succeeded, header, responses } = await retryThroughOutage(scope, (options) =>
      this.#client.kv.txn(put, options),
    );
    return succeeded
      ? { createRevision: header?.revision ?? 0, lease }
      : responses[0]?.responseRange?.kvs[0];
  }

  #callScope({ timeoutMs, signal }: WaitOptions): CallScope {
    return this.#client.scope({ timeoutMs: timeoutMs ?? this.#client.commandTimeoutMs, signal });
  }
}
