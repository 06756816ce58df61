import { leaveQueue, type TxnResponse } from "@kvorum/proto";
import { CallScope } from "../transport/call-scope.ts";
import { keyToString } from "./keys.ts";
import { retryTransient } from "./retry.ts";
import type { Session } from "./session.ts";
import { waitForChange } from "./wait.ts";

/** By session and key, because several objects can stand for the same place. */
const cleaners = new WeakMap<Session, Map<string, KeyCleaner>>();

/**
 * Deletes the key that a session may have left in a queue.
 *
 * A member that hangs keeps the requests that it has received, and processes them when it goes on, even if the client
 * has given up or has asked another member. A late deletion must not meet a key that is in use again, and nobody would
 * ever delete a key that is put late.
 */
export class KeyCleaner {
  readonly #session: Session;
  readonly #key: Uint8Array;
  /** True until the key that the session has given up is certainly gone. */
  #mayExist = false;
  /** True when a member may still put the key. */
  #expectsLatePut = false;
  #stop = new AbortController();
  /** Never rejects. */
  #cleaning: Promise<void> = Promise.resolve();

  private constructor(session: Session, key: Uint8Array) {
    this.#session = session;
    this.#key = key;
  }

  static of(session: Session, key: Uint8Array): KeyCleaner {
    const byKey = cleaners.get(session) ?? new Map<string, KeyCleaner>();
    cleaners.set(session, byKey);
    const id = keyToString(key);
    const cleaner = byKey.get(id) ?? new KeyCleaner(session, key);
    byKey.set(id, cleaner);
    return cleaner;
  }

  /** Says that a request to put the key had no answer. */
  expectLatePut(): void {
    this.#expectsLatePut = true;
  }

  /** Makes sure that no deletion meets the key that the session is about to put. */
  async settle(scope: CallScope): Promise<void> {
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
    if (this.#expectsLatePut) this.clean();
    this.#evictIfIdle();
    return response;
  }

  /** Deletes the key in the background; also one that is put late, until the session enters again or ends. */
  clean(): void {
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
      // The key then stays until the session enters again or ends.
    }
  }

  /** Resolves to a revision at which the key was there no longer, or was found and then deleted. */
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
    const options = { ...scope.callOptions(), retry: "repeatable" } as const;
    return this.#session.client.kv.txn(leaveQueue(this.#key, createRevision), options);
  }

  #evictIfIdle(): void {
    if (this.#mayExist || this.#expectsLatePut) return;
    cleaners.get(this.#session)?.delete(keyToString(this.#key));
  }
}
