/**
 * One session's entry in the wait queue of a lock or an election: a key attached to the session's lease. The
 * requests are defined in `queue.ts` of `@kvorum/proto`.
 *
 * Entering and leaving are idempotent transactions, so they are retried if a server fails during the call.
 */
import {
  type Bytes,
  compare,
  type Compare,
  enterQueue,
  EtcdErrors,
  type Event,
  isInQueue,
  prefixRange,
  queueBefore,
  type QueueEntry,
  queueKey,
  queuePrefix,
  type RangeResponse,
  type ResponseHeader,
  toQueueEntry,
  type TxnResponse,
} from "@kvorum/proto";
import { findAppliedRevision } from "../rpc/outcome-unknown.ts";
import { RestoreDetector } from "../rpc/restore-detector.ts";
import { repeatableOptions, retryThroughOutage } from "../rpc/retry.ts";
import { CallScope, Canceler } from "../transport/call-scope.ts";
import type { CallOptions } from "../transport/options.ts";
import { toEtcdError } from "../transport/to-etcd-error.ts";
import { checkName, checkWaitOptions } from "./check-recipe.ts";
import { HeldKey, NOT_HELD } from "./held-key.ts";
import { KeyCleaner } from "./key-cleaner.ts";
import { keyToString } from "./keys.ts";
import { checkSession, CLEANUP_WAIT_MS, type Session } from "./session.ts";
import { type Change, ONLY_DELETES, type WaitOptions, waitUntil } from "./wait.ts";
import { recipeError } from "./recipe-error.ts";

/** Makes `attempt` enter the queue again, because the key or its position may be gone. */
class RestoredError extends Error {}

export interface QueueOptions {
  /** Only older keys with this prefix block the waiter. Default: all keys of the same name. */
  readonly competitors?: Uint8Array | undefined;
  /** The waiter is at the head when fewer than this many older keys remain. Default: 1. */
  readonly limit?: number | undefined;
  readonly isMutex?: boolean;
}

export class QueueWaiter {
  readonly key: Uint8Array;
  readonly prefix: Uint8Array;
  readonly isMutex: boolean;
  readonly #session: Session;
  readonly #competitors: Uint8Array;
  readonly #limit: number;
  #restores = new RestoreDetector();
  #held: HeldKey | undefined;
  /** Aborts the attempts in progress. */
  #disposed = new Canceler();
  /** Resolves when the last attempt has succeeded, or its key is deleted. */
  #settled: Promise<unknown> | undefined;

  constructor(session: Session, name: Bytes, options: QueueOptions = {}) {
    const { competitors, limit = 1, isMutex = false } = options;
    this.#session = checkSession(session);
    this.prefix = queuePrefix(checkName(name));
    this.#competitors = competitors ?? this.prefix;
    this.#limit = limit;
    this.isMutex = isMutex;
    this.key = queueKey(this.prefix, session.leaseId);
  }

  /** The key from its acquisition until `release` succeeds, even if it was lost meanwhile. */
  get acquired(): HeldKey | undefined {
    return this.#held;
  }

  get held(): HeldKey | undefined {
    return this.#held?.isHeld === true ? this.#held : undefined;
  }

  /** Returns a transaction condition that is true while the acquired key exists. */
  isOwner(): Compare {
    return isInQueue(
      this.key,
      this.#held?.wasDeleted === false ? this.#held.createRevision : NOT_HELD,
    );
  }

  /**
   * Runs `work`, which enters the queue. On failure, deletes the key in the background so that it blocks no other
   * session; the next attempt waits for that deletion, for at most `requestMs` per request if that is set.
   * Throws `sessionExpired` if the session has expired.
   */
  async attempt<Result>(
    options: WaitOptions,
    work: (scope: CallScope) => Promise<Result>,
    requestMs = 0,
  ): Promise<Result> {
    checkWaitOptions(options);
    const attempt = {};
    this.#cleaner.reserve(attempt);
    const run = async (sessionScope: CallScope): Promise<Result> => {
      const scope = sessionScope.fork(this.#disposed);
      await this.#cleaner.finishCleanup(scope, requestMs);
      const result = await repeatAfterRestore(() => work(scope), this.isMutex);
      // The lease may have expired while the last response waited for the event loop.
      const { reason } = this.#session.lifetime;
      if (reason !== undefined) throw reason;
      return result;
    };
    const outcome = this.#session.run(options, run, this.isMutex);
    this.#settled = outcome.catch(async () => {
      if (this.#cleaner.isSuperseded(attempt)) return;
      this.#forget();
      await this.#cleaner.clean();
    });
    return outcome;
  }

  /** Puts the key, retrying through an outage. A key that the session already has keeps its position and its value. */
  enter(value: Uint8Array, scope: CallScope): Promise<QueueEntry> {
    return retryThroughOutage(scope, () => this.enterOnce(value, scope));
  }

  async enterOnce(value: Uint8Array, scope: CallScope): Promise<QueueEntry> {
    const { client, leaseId: lease } = this.#session;
    const request = enterQueue(this.#competitors, this.key, { value, lease });
    const onOutcomeUnknown = (): void => this.#cleaner.expectLatePut();
    const send = (): Promise<TxnResponse> =>
      client.kv.txn(request, { ...repeatableOptions(scope), onOutcomeUnknown });
    const response = await send().catch((error: unknown) => {
      if (findAppliedRevision(error) === undefined) throw error;
      // The key exists, so the same request only reads it and the head of the queue.
      return send();
    });
    const entry = toQueueEntry(response);
    const { createRevision, header } = entry;
    this.#cleaner.markInUse(createRevision);
    this.#restores = new RestoreDetector(header);
    if (this.held?.createRevision !== createRevision) {
      this.#held?.lose();
      this.#forget();
    }
    if (entry.isHead || this.#limit === 1) return entry;
    return { ...entry, isHead: await this.#isAtHead(createRevision, scope.callOptions()) };
  }

  /** Restarts the current `attempt` if the cluster was restored between `enter` and this response. */
  checkHistory(header: ResponseHeader | undefined): void {
    if (this.#restores.isRestored(header)) throw new RestoredError();
    this.#restores.record(header);
  }

  /**
   * Waits until the key is at the head. Resolves to the header of the read that confirmed that the key still
   * exists. Throws `sessionExpired` if the key was deleted.
   */
  async waitForHead(
    { createRevision, isHead, header }: QueueEntry,
    scope: CallScope,
  ): Promise<ResponseHeader | undefined> {
    if (isHead) return header;
    const { client } = this.#session;
    return waitUntil(client, scope, async (options) => {
      const change = await this.findBlockers(createRevision, options);
      this.checkHistory(change?.after);
      if (change !== undefined) return change;
      const own = await client.kv.range({ key: this.key }, scope.callOptions());
      this.checkHistory(own.header);
      if (own.kvs[0]?.createRevision !== createRevision)
        throw recipeError(EtcdErrors.sessionExpired, undefined, this.isMutex);
      return { result: own.header };
    });
  }

  /**
   * Resolves to the deletions that a key with `createRevision` must wait for, if any. With a limit of 1, that is the newest
   * of the older keys, so that a deletion wakes one waiter. Otherwise any may go next, so the waiter counts them.
   */
  async findBlockers(createRevision: number, options: CallOptions): Promise<Change | undefined> {
    const limit = this.#limit;
    const { kvs, header: after } = await this.#readOlder(
      createRevision,
      limit === 1 ? 1 : 0,
      options,
    );
    if (kvs.length < limit) return undefined;
    const remaining = new Set(kvs.map(({ key }) => keyToString(key)));
    const range = limit === 1 ? { key: kvs[0]!.key } : prefixRange(this.#competitors);
    const isRelevant = ({ kv }: Event): boolean =>
      remaining.delete(keyToString(kv?.key ?? "")) && remaining.size < limit;
    return { after, watches: [{ ...range, ...ONLY_DELETES }], isRelevant };
  }

  /** Starts to hold the key, or keeps holding it. With `isExclusive`, the holder must also stay at the head. */
  hold(createRevision: number, header: ResponseHeader | undefined, isExclusive = true): HeldKey {
    this.#cleaner.markInUse(createRevision);
    return (this.#held =
      this.held ??
      new HeldKey(this.#session, {
        key: this.key,
        createRevision,
        header,
        isMutex: this.isMutex,
        isAtHead: async (options) => !isExclusive || this.#isAtHead(createRevision, options),
        headCondition: isExclusive ? this.#headCondition(createRevision) : undefined,
        onLost: () => void this.#cleaner.clean(createRevision),
      }));
  }

  /**
   * Stops holding the key at once, because a deletion that fails may still be applied. After an error, the deletion
   * continues in the background, and another call waits for it again. The default timeout is the client's.
   */
  async release(options: WaitOptions): Promise<ResponseHeader | undefined> {
    checkWaitOptions(options);
    const { timeoutMs = this.#session.client.commandTimeoutMs } = options;
    const held = this.#held;
    if (held === undefined) return undefined;
    held.release();
    let header: ResponseHeader | undefined;
    try {
      header = await this.leave(
        held.createRevision,
        this.#session.scope({ ...options, timeoutMs }),
      );
    } catch (error) {
      // The key of a session that has ended expires with its lease.
      if (this.#session.isAlive) throw error;
    }
    if (this.#held === held) this.#held = undefined;
    return header;
  }

  /** Like `release`, but also cancels a wait for the key, waits only a few seconds, and never rejects. */
  async dispose(): Promise<void> {
    this.#disposed.abort();
    this.#disposed = new Canceler();
    this.#held?.release();
    const released = Promise.resolve(this.#settled).then(() => this.release({ timeoutMs: 0 }));
    await this.#session
      .awaitCleanup(released, new CallScope(CLEANUP_WAIT_MS))
      .catch(() => undefined);
  }

  /** Deletes the key, if it is still the one put at `createRevision`. */
  leave(createRevision: number, scope: CallScope): Promise<ResponseHeader | undefined> {
    return this.#cleaner.leave(createRevision, scope);
  }

  #forget(): void {
    this.#held?.release();
    this.#held = undefined;
  }

  /** A condition cannot count keys, and is false for an empty range, such as a reader's competitors. */
  #headCondition(createRevision: number): Compare | undefined {
    const competes = keyToString(this.key).startsWith(keyToString(this.#competitors));
    if (this.#limit > 1 || !competes) return undefined;
    return compare(prefixRange(this.#competitors), "createRevision", ">", createRevision - 1);
  }

  async #isAtHead(createRevision: number, options: CallOptions): Promise<boolean> {
    return (await this.#readOlder(createRevision, this.#limit, options)).kvs.length < this.#limit;
  }

  #readOlder(createRevision: number, limit: number, options: CallOptions): Promise<RangeResponse> {
    const older = { ...queueBefore(this.#competitors, createRevision), limit, keysOnly: true };
    return this.#session.client.kv.range(older, options);
  }

  /** Looked up on each use, because idle cleaners are evicted. */
  get #cleaner(): KeyCleaner {
    return KeyCleaner.forKey(this.#session, this.key);
  }
}

async function repeatAfterRestore<Result>(
  work: () => Promise<Result>,
  isMutex: boolean,
): Promise<Result> {
  for (let isRestored = false; ; isRestored = true) {
    try {
      return await work();
    } catch (cause) {
      if (cause instanceof RestoredError) continue;
      // The session learns only from its next renewal that the backup lacks its lease.
      const isLost = isRestored && toEtcdError(cause).is(EtcdErrors.leaseNotFound);
      throw isLost ? recipeError(EtcdErrors.sessionExpired, cause, isMutex) : cause;
    }
  }
}
