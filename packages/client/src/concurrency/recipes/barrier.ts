import {
  type Bytes,
  getOp,
  keyMissing,
  leaveQueue,
  putOp,
  toBytes,
  updateInQueue,
} from "@kvorum/proto";
import type { KeyspaceClient } from "../../rpc/keyspace-client.ts";
import { CallScope } from "../../transport/call-scope.ts";
import { retryTransient } from "../retry.ts";
import { Session } from "../session.ts";
import { waitForChange, type WaitOptions } from "../wait.ts";
import { closeQuietly } from "../with-session.ts";

const TEMP_LEASE_TTL_SECONDS = 10;

export interface HoldOptions extends WaitOptions {
  /** A lease whose expiry releases the barrier. By default the barrier is held until it is released. */
  readonly lease?: bigint | undefined;
}

/**
 * A distributed barrier: while one process holds it, the others wait. It uses the key `name`, like Go's
 * `recipe.Barrier`.
 */
export class Barrier {
  readonly key: Uint8Array;
  readonly #client: KeyspaceClient;

  constructor(client: KeyspaceClient, name: Bytes) {
    this.key = toBytes(name);
    this.#client = client;
  }

  /** Holds the barrier, so that `wait` blocks. A barrier that is already held keeps its current lease. */
  async hold({ lease = 0n, timeoutMs, signal }: HoldOptions = {}): Promise<void> {
    const scope = this.#callScope(timeoutMs, signal);
    // Create the key with a temporary lease first, so that a stalled member that applies the put late cannot recreate
    // the key after the barrier is released.
    const tempSession = await retryTransient(scope, (options) =>
      Session.create(this.#client, { ...options, ttlSeconds: TEMP_LEASE_TTL_SECONDS }),
    );
    try {
      const createRevision = await this.#put(tempSession, scope);
      if (createRevision === undefined) return;
      const change = updateInQueue(this.key, createRevision, { lease });
      await retryTransient(scope, (options) => this.#client.kv.txn(change, options));
    } finally {
      await closeQuietly(tempSession);
    }
  }

  /** Unblocks all waiting processes. Does nothing if the barrier is not held. */
  async release({ timeoutMs, signal }: WaitOptions = {}): Promise<void> {
    const scope = this.#callScope(timeoutMs, signal);
    const held = await retryTransient(scope, (options) => this.#client.kv.get(this.key, options));
    if (held === undefined) return;
    // Comparing the revision keeps a retry from releasing a barrier that was held again in the meantime.
    const deletion = leaveQueue(this.key, held.createRevision);
    await retryTransient(scope, (options) => this.#client.kv.txn(deletion, options));
  }

  /** Resolves when the barrier is released, or immediately if it is not held. */
  async wait({ timeoutMs, signal }: WaitOptions = {}): Promise<void> {
    const scope = new CallScope(timeoutMs, signal);
    const read = { key: this.key };
    let initialRevision: number | undefined;
    for (;;) {
      scope.throwIfDone();
      const { kvs, header } = await retryTransient(scope, (options) =>
        this.#client.kv.range(read, options),
      );
      const held = kvs[0]?.createRevision;
      initialRevision ??= held;
      if (held === undefined || held !== initialRevision) return;
      const startRevision = (header?.revision ?? 0) + 1;
      await waitForChange(this.#client, [{ ...read, startRevision }], scope);
    }
  }

  /** Resolves to the create revision of the new key, or to undefined if another client holds the barrier. */
  async #put({ leaseId: lease }: Session, scope: CallScope): Promise<number | undefined> {
    const put = {
      compare: [keyMissing(this.key)],
      success: [putOp(this.key, "", { lease })],
      failure: [getOp(this.key)],
    };
    const { succeeded, header, responses } = await retryTransient(scope, (options) =>
      this.#client.kv.txn(put, options),
    );
    if (succeeded) return header?.revision;
    const existing = responses[0]?.responseRange?.kvs[0];
    return existing?.lease === lease ? existing.createRevision : undefined;
  }

  #callScope(timeoutMs: number | undefined, signal: AbortSignal | undefined): CallScope {
    return new CallScope(timeoutMs ?? this.#client.commandTimeoutMs, signal);
  }
}
