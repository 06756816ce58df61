import { leaveQueue, type TxnResponse } from "@kvorum/proto";
import { CallScope } from "../transport/call-scope.ts";
import { keyToString } from "./keys.ts";
import { untilAnswered } from "./retry.ts";
import type { Session } from "./session.ts";
import { waitForChange } from "./wait.ts";

/** By session and key, because several objects can stand for the same place. */
const leftovers = new WeakMap<Session, Map<string, Leftover>>();

/**
 * Deletes the key that a session may have left in a queue.
 *
 * A member that hangs keeps the requests that it has received, and processes them when it goes on, even if the client
 * has given up or has asked another member. A late deletion must not meet a key that is in use again, and nobody would
 * ever delete a key that is put late.
 */
export class Leftover {
  readonly #session: Session;
  readonly #key: Uint8Array;
  /** True until the key that the session has given up is certainly gone. */
  #mayRemain = false;
  /** True when a member may still put the key. */
  #mayReturn = false;
  #stop = new AbortController();
  /** Never rejects. */
  #cleaning: Promise<void> = Promise.resolve();

  private constructor(session: Session, key: Uint8Array) {
    this.#session = session;
    this.#key = key;
  }

  static of(session: Session, key: Uint8Array): Leftover {
    const ofSession = leftovers.get(session) ?? new Map<string, Leftover>();
    leftovers.set(session, ofSession);
    const id = keyToString(key);
    const leftover = ofSession.get(id) ?? new Leftover(session, key);
    ofSession.set(id, leftover);
    return leftover;
  }

  /** Says that a request to put the key had no answer. */
  expectReturn(): void {
    this.#mayReturn = true;
  }

  /** Makes sure that no deletion meets the key that the session is about to put. */
  async settle(scope: CallScope): Promise<void> {
    this.#stop.abort();
    await this.#cleaning;
    if (this.#mayRemain) await this.#remove(scope);
    this.#forget();
  }

  /** Deletes the key, if it is still the one put at `createRevision`. */
  async leave(createRevision: number, scope: CallScope): Promise<TxnResponse> {
    this.#mayRemain = true;
    const response = await this.#delete(createRevision, scope);
    this.#mayRemain = false;
    if (this.#mayReturn) this.clean();
    this.#forget();
    return response;
  }

  /** Deletes the key in the background; also one that is put late, until the session enters again or ends. */
  clean(): void {
    this.#stop.abort();
    this.#stop = new AbortController();
    this.#mayRemain = true;
    const scope = new CallScope(undefined, this.#session.signal, this.#stop.signal);
    this.#cleaning = this.#keepClean(scope, this.#cleaning);
  }

  async #keepClean(scope: CallScope, before: Promise<void>): Promise<void> {
    await before;
    try {
      for (;;) {
        scope.throwIfDone();
        const startRevision = (await this.#remove(scope)) + 1;
        if (!this.#mayReturn) break;
        await waitForChange(this.#session.client, [{ key: this.#key, startRevision }], scope);
      }
      this.#forget();
    } catch {
      // The key then stays until the session enters again or ends.
    }
  }

  /** Resolves to a revision at which the key was there no longer, or was found and then deleted. */
  async #remove(scope: CallScope): Promise<number> {
    const read = { key: this.#key, keysOnly: true };
    const { kvs, header } = await untilAnswered(scope, (options) =>
      this.#session.client.kv.range(read, options),
    );
    const [found] = kvs;
    this.#mayRemain = found !== undefined;
    if (found !== undefined) {
      await untilAnswered(scope, () => this.#delete(found.createRevision, scope));
      this.#mayRemain = false;
    }
    return header?.revision ?? 0;
  }

  #delete(createRevision: number, scope: CallScope): Promise<TxnResponse> {
    const options = { ...scope.callOptions(), retry: "repeatable" } as const;
    return this.#session.client.kv.txn(leaveQueue(this.#key, createRevision), options);
  }

  #forget(): void {
    if (this.#mayRemain || this.#mayReturn) return;
    leftovers.get(this.#session)?.delete(keyToString(this.#key));
  }
}
