/**
 * One session's place in the queue of a lock or an election (see queue.ts): a key with the session's lease.
 *
 * Entering and leaving are transactions that may be processed twice without harm. They are therefore
 * repeated when a server dies during the call.
 */
import {
  type Bytes,
  type Compare,
  enterQueue,
  EtcdError,
  EtcdErrors,
  GrpcCode,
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
import { toEtcdError } from "../transport/to-etcd-error.ts";
import { KeyCleaner } from "./key-cleaner.ts";
import type { Session } from "./session.ts";
import { waitForDeletes, waitForPermit, type WaitOptions } from "./wait.ts";

export interface QueueOptions {
  /** Only older keys that begin with this count. Default: all keys of the same name. */
  readonly competitors?: Uint8Array | undefined;
  /** The place is at the head when fewer older keys than this are left. Default: 1. */
  readonly limit?: number | undefined;
}

/** Errors of calls that a member may have received nevertheless. */
const AMBIGUOUS_CODES: ReadonlySet<number> = new Set([
  GrpcCode.Canceled,
  GrpcCode.DeadlineExceeded,
  GrpcCode.Unavailable,
]);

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

  /** The limits of an operation: the caller's, and the end of the session. */
  scope(options: WaitOptions = {}): CallScope {
    return new CallScope(options.timeoutMs, options.signal, this.#session.signal);
  }

  /**
   * Runs `work`, which enters the queue. If it fails, deletes the key in the background, so that no other
   * session waits for it. The next attempt makes sure of that deletion. Throws `sessionExpired` when the
   * session has ended.
   */
  async attempt<Result>(
    options: WaitOptions,
    work: (scope: CallScope) => Promise<Result>,
  ): Promise<Result> {
    const scope = this.scope(options);
    try {
      scope.throwIfDone();
      await this.#cleaner.settle(scope);
      return await work(scope);
    } catch (error) {
      if (!this.#session.isAlive) throw EtcdError.from(EtcdErrors.sessionExpired, { cause: error });
      this.#cleaner.clean();
      throw error;
    }
  }

  /** Puts the key. A key that the session already has keeps its place and its value. */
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
   * Waits until the place is at the head. Resolves to the header of the read that found this key still in place.
   * Throws `sessionExpired` when the key is gone.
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

  /** Repeats the request like any other, but takes note when a member may process it late. */
  async #put(request: TxnRequest, scope: CallScope): Promise<TxnResponse> {
    const { kv } = this.#session.client;
    try {
      return await kv.txn(request, scope.callOptions());
    } catch (thrown) {
      const { code } = toEtcdError(thrown);
      if (AMBIGUOUS_CODES.has(code)) this.#cleaner.expectLatePut();
      if (code !== GrpcCode.Unavailable) throw thrown;
    }
    return kv.txn(request, { ...scope.callOptions(), retry: "repeatable" });
  }

  /** Found anew each time, because only those that matter are kept. */
  get #cleaner(): KeyCleaner {
    return KeyCleaner.of(this.#session, this.key);
  }
}
