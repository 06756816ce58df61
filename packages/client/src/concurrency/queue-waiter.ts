/**
 * One session's entry in the wait queue of a lock or an election: a key attached to the session's lease. The
 * requests are defined in `queue.ts` of `@kvorum/proto`.
 *
 * Entering and leaving are idempotent transactions, so they are retried if a server fails during the call.
 */
import {
  type Bytes,
  type Compare,
  enterQueue,
  EtcdError,
  EtcdErrors,
  isInQueue,
  queueBefore,
  type QueueEntry,
  queueKey,
  queuePrefix,
  type ResponseHeader,
  toQueueEntry,
  type TxnRequest,
  type TxnResponse,
} from "@kvorum/proto";
import { CallScope } from "../transport/call-scope.ts";
import { KeyCleaner } from "./key-cleaner.ts";
import { repeatableOptions } from "./retry.ts";
import type { Session } from "./session.ts";
import { waitForDeletes, waitForPermit, type WaitOptions } from "./wait.ts";

export interface QueueOptions {
  /** Only older keys with this prefix block the waiter. Default: all keys of the same name. */
  readonly competitors?: Uint8Array | undefined;
  /** The waiter is at the head when fewer than this many older keys remain. Default: 1. */
  readonly limit?: number | undefined;
}

export class QueueWaiter {
  readonly key: Uint8Array;
  readonly prefix: Uint8Array;
  readonly #session: Session;
  readonly #competitors: Uint8Array;
  readonly #limit: number;

  constructor(session: Session, name: Bytes, { competitors, limit = 1 }: QueueOptions = {}) {
    this.#session = session;
    this.prefix = queuePrefix(name);
    this.#competitors = competitors ?? this.prefix;
    this.#limit = limit;
    this.key = queueKey(this.prefix, session.leaseId);
  }

  /** Returns a scope with the caller's timeout and signal that also aborts when the session expires. */
  scope(options: WaitOptions = {}): CallScope {
    return new CallScope(options.timeoutMs, options.signal, this.#session.signal);
  }

  /**
   * Runs `work`, which enters the queue. On failure, deletes the key in the background so that it blocks no other
   * session; the next attempt waits for that deletion. Throws `sessionExpired` if the session has expired.
   */
  async attempt<Result>(
    options: WaitOptions,
    work: (scope: CallScope) => Promise<Result>,
  ): Promise<Result> {
    const scope = this.scope(options);
    try {
      scope.throwIfDone();
      await this.#cleaner.finishCleanup(scope);
      return await work(scope);
    } catch (error) {
      if (!this.#session.isAlive) throw EtcdError.from(EtcdErrors.sessionExpired, { cause: error });
      this.#cleaner.cleanInBackground();
      throw error;
    }
  }

  /** Puts the key. A key that the session already has keeps its position and its value. */
  async enter(value: Uint8Array, scope: CallScope): Promise<QueueEntry> {
    const { client, leaseId: lease } = this.#session;
    const request = enterQueue(this.#competitors, this.key, { value, lease });
    const entry = toQueueEntry(await this.#put(request, scope));
    if (entry.isHead || this.#limit === 1) return entry;
    const older = { ...queueBefore(this.#competitors, entry.createRevision), limit: this.#limit };
    const { kvs } = await client.kv.range({ ...older, keysOnly: true }, scope.callOptions());
    return { ...entry, isHead: kvs.length < this.#limit };
  }

  /**
   * Waits until the key is at the head. Resolves to the header of the read that confirmed that the key still
   * exists. Throws `sessionExpired` if the key was deleted.
   */
  async waitForHead(entry: QueueEntry, scope: CallScope): Promise<ResponseHeader | undefined> {
    const { createRevision } = entry;
    if (entry.isHead) return entry.header;
    const { client } = this.#session;
    const [competitors, limit] = [this.#competitors, this.#limit];
    if (limit === 1) await waitForDeletes(client, competitors, createRevision, scope);
    else await waitForPermit(client, competitors, { createRevision, limit }, scope);
    const { kvs, header } = await client.kv.range({ key: this.key }, scope.callOptions());
    if (kvs[0]?.createRevision !== createRevision) throw EtcdError.from(EtcdErrors.sessionExpired);
    return header;
  }

  /** A condition that holds while the key created at this revision exists. */
  isHeld(createRevision: number): Compare {
    return isInQueue(this.key, createRevision);
  }

  /** Deletes the key, if it is still the one put at `createRevision`. */
  leave(createRevision: number, scope: CallScope): Promise<TxnResponse> {
    return this.#cleaner.leave(createRevision, scope);
  }

  /**
   * Sends the put, retrying if the member is unavailable. Tells the cleaner if a failed attempt may still be applied.
   */
  #put(request: TxnRequest, scope: CallScope): Promise<TxnResponse> {
    const onOutcomeUnknown = (): void => this.#cleaner.expectLatePut();
    return this.#session.client.kv.txn(request, { ...repeatableOptions(scope), onOutcomeUnknown });
  }

  /** Looked up on each use, because idle cleaners are evicted. */
  get #cleaner(): KeyCleaner {
    return KeyCleaner.forKey(this.#session, this.key);
  }
}
