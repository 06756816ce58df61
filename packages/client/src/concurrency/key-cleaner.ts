import { leaveQueue, type TxnResponse } from "@kvorum/proto";
import { CallScope } from "../transport/call-scope.ts";
import { keyToString } from "./keys.ts";
import { repeatableOptions, retryTransient } from "./retry.ts";
import type { Session } from "./session.ts";
import { waitForChange } from "./wait.ts";

/** Indexed by session and key, because several lock objects can share one key. */
const cleaners = new WeakMap<Session, Map<string, KeyCleaner>>();

/**
 * Deletes the key that a session may have left in a wait queue.
 *
 * A stalled member processes the requests it has received when it recovers, even if the client has timed out or
 * retried on another member. A delayed delete must therefore not remove a key that is in use again, and a key
 * from a delayed put must be deleted, or it would block the queue.
 */
export class KeyCleaner {
  readonly #session: Session;
  readonly #key: Uint8Array;
  /** True until the abandoned key is known to be deleted. */
  #mayExist = false;
  /** True if a delayed put may still create the key. */
  #expectsLatePut = false;
  #stop = new AbortController();
  /** The background cleanup task. Never rejects. */
  #cleaning: Promise<void> = Promise.resolve();

  private constructor(session: Session, key: Uint8Array) {
    this.#session = session;
    this.#key = key;
  }

  static forKey(session: Session, key: Uint8Array): KeyCleaner {
    const byKey = cleaners.get(session) ?? new Map<string, KeyCleaner>();
    cleaners.set(session, byKey);
    const id = keyToString(key);
    const cleaner = byKey.get(id) ?? new KeyCleaner(session, key);
    byKey.set(id, cleaner);
    return cleaner;
  }

  /** Records that a put got no response and may still be applied. */
  expectLatePut(): void {
    this.#expectsLatePut = true;
  }

  /** Finishes any pending cleanup, so that the cleanup cannot delete the key that the session is about to put. */
  async finishCleanup(scope: CallScope): Promise<void> {
    this.#stop.abort();
    await this.#cleaning;
    if (this.#mayExist) await this.#remove(scope);
    this.#evictIfIdle();
  }

  /** Deletes the key, if it is still the one put at `createRevision`. */
  async leave(createRevision: number, scope: CallScope): Promise<TxnResponse> {
    this.#mayExist = true;
    const response = await this.#delete(createRevision, scope);
    this.#mayExist = false;
    if (this.#expectsLatePut) this.cleanInBackground();
    this.#evictIfIdle();
    return response;
  }

  /**
   * Deletes the key in the background. If a delayed put may arrive, keeps watching and deletes the key again, until the
   * session requeues or expires.
   */
  cleanInBackground(): void {
    this.#stop.abort();
    this.#stop = new AbortController();
    this.#mayExist = true;
    const scope = new CallScope(undefined, this.#session.signal, this.#stop.signal);
    this.#cleaning = this.#cleanLoop(scope, this.#cleaning);
  }

  async #cleanLoop(scope: CallScope, previous: Promise<void>): Promise<void> {
    await previous;
    try {
      for (;;) {
        scope.throwIfDone();
        const startRevision = (await this.#remove(scope)) + 1;
        if (!this.#expectsLatePut) break;
        await waitForChange(this.#session.client, [{ key: this.#key, startRevision }], scope);
      }
      this.#evictIfIdle();
    } catch {
      // Cleanup failed or was stopped. The key may remain until the session enters the queue again or expires.
    }
  }

  /** Deletes the key if it exists. Resolves to the revision of the read. */
  async #remove(scope: CallScope): Promise<number> {
    const read = { key: this.#key, keysOnly: true };
    const { kvs, header } = await retryTransient(scope, (options) =>
      this.#session.client.kv.range(read, options),
    );
    const [found] = kvs;
    this.#mayExist = found !== undefined;
    if (found !== undefined) {
      await retryTransient(scope, () => this.#delete(found.createRevision, scope));
      this.#mayExist = false;
    }
    return header?.revision ?? 0;
  }

  #delete(createRevision: number, scope: CallScope): Promise<TxnResponse> {
    return this.#session.client.kv.txn(
      leaveQueue(this.#key, createRevision),
      repeatableOptions(scope),
    );
  }

  #evictIfIdle(): void {
    if (this.#mayExist || this.#expectsLatePut) return;
    cleaners.get(this.#session)?.delete(keyToString(this.#key));
  }
}
