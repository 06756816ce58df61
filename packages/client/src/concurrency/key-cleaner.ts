import { Backoff, classifyError, leaveQueue, type ResponseHeader } from "@kvorum/proto";
import { retryThroughOutage } from "../rpc/retry.ts";
import { type CallScope, Canceler } from "../transport/call-scope.ts";
import { keyToString } from "./keys.ts";
import { LATE_PUT_WATCH_MS } from "./late-keys.ts";
import type { Session } from "./session.ts";
import { waitForChange } from "./wait.ts";

const RETRY_INITIAL_MS = 500;
const RETRY_MS_MAX = 10_000;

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
  /** The create revision of the key while it is in use, or 0 while it is being put. */
  #usedRevision: number | undefined;
  #attempt: object | undefined;
  #wasPut = false;
  #stop = new Canceler();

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
    this.#expectsLatePut = this.#wasPut = true;
  }

  /** Stops the cleanup, because the key is about to be put. `attempt` identifies the caller to `isSuperseded`. */
  reserve(attempt: object): void {
    this.#stop.abort();
    this.#attempt = attempt;
    this.#usedRevision = 0;
  }

  /** Reports whether a later attempt uses the key, so that the failure of this one must not delete it. */
  isSuperseded(attempt: object): boolean {
    return this.#usedRevision !== undefined && this.#attempt !== attempt;
  }

  /**
   * Finishes any pending cleanup, so that the cleanup cannot delete the key that the session is about to put. Each request
   * may take `requestMs`, or any time if that is 0.
   */
  async finishCleanup(scope: CallScope, requestMs: number): Promise<void> {
    if (this.#mayExist) await this.#remove(scope, requestMs);
  }

  markInUse(createRevision: number): void {
    this.#stop.abort();
    this.#mayExist = false;
    this.#usedRevision = createRevision;
    this.#wasPut = true;
  }

  /** Deletes the key, if it is still the one put at `createRevision`. After an error, that continues in the background. */
  async leave(createRevision: number, scope: CallScope): Promise<ResponseHeader | undefined> {
    if (!this.#isLatest(createRevision)) return this.#delete(createRevision, scope);
    const stop = this.#abandon();
    try {
      const header = await this.#delete(createRevision, scope);
      if (stop.aborted) return header;
      this.#mayExist = false;
      if (this.#expectsLatePut) void this.clean();
      else this.#evict(header);
      return header;
    } catch (error) {
      if (!stop.aborted) void this.clean();
      throw error;
    }
  }

  /**
   * Deletes the key, unless it was put again after `createRevision`. If a delayed put may arrive, deletes the
   * key again whenever it appears while it is not in use. Never rejects.
   */
  async clean(createRevision?: number): Promise<void> {
    if (createRevision !== undefined && !this.#isLatest(createRevision)) return;
    await this.#cleanLoop(this.#session.scope().fork(this.#abandon()));
  }

  #isLatest(createRevision: number): boolean {
    return (this.#usedRevision ?? createRevision) === createRevision;
  }

  /** Returns a signal that aborts when a later use or cleanup takes over. */
  #abandon(): Canceler {
    this.#stop.abort();
    this.#usedRevision = undefined;
    this.#mayExist = true;
    return (this.#stop = new Canceler());
  }

  async #cleanLoop(scope: CallScope): Promise<void> {
    const backoff = new Backoff(RETRY_INITIAL_MS, RETRY_MS_MAX);
    let watching: CallScope | undefined;
    while (!scope.isAborted) {
      try {
        const after = await this.#remove(scope);
        scope.throwIfDone();
        watching ??= scope.limit(LATE_PUT_WATCH_MS);
        if (!this.#expectsLatePut || watching.isExpired) return this.#evict(after);
        await waitForChange(
          this.#session.client,
          { after, watches: [{ key: this.#key }] },
          watching,
        );
      } catch (error) {
        // An operator may restore a permission. If the put was denied too, there is nothing to delete.
        if (!this.#wasPut && !scope.isAborted && classifyError(error) === "permanent")
          return this.#evict(undefined);
        await scope.sleep(backoff.nextMs());
      }
    }
  }

  /** Deletes the key if it exists. Resolves to the header of the read. */
  async #remove(scope: CallScope, requestMs = 0): Promise<ResponseHeader | undefined> {
    const read = { key: this.#key, keysOnly: true };
    const { kvs, header } = await retryThroughOutage(scope.limit(requestMs), (options) =>
      this.#session.client.kv.range(read, options),
    );
    scope.throwIfDone();
    const [found] = kvs;
    this.#mayExist = found !== undefined;
    if (found === undefined) return header;
    await this.#delete(found.createRevision, scope.limit(requestMs));
    scope.throwIfDone();
    this.#mayExist = false;
    return header;
  }

  async #delete(createRevision: number, scope: CallScope): Promise<ResponseHeader | undefined> {
    const request = leaveQueue(this.#key, createRevision);
    return (
      await retryThroughOutage(scope, (options) => this.#session.client.kv.txn(request, options))
    ).header;
  }

  #evict(header: ResponseHeader | undefined): void {
    const [session, id] = [this.#session, keyToString(this.#key)];
    cleaners.get(session)?.delete(id);
    const sweep = (key: Uint8Array): void => {
      const isIdle = keyToString(key) === id && cleaners.get(session)?.has(id) !== true;
      if (isIdle) void KeyCleaner.forKey(session, key).clean();
    };
    session.sweeper.add(this.#key, header, sweep);
    if (this.#expectsLatePut) session.lateKeys.add(this.#key, sweep);
  }
}
