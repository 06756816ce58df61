import { type Compare, EtcdErrors, type ResponseHeader } from "@kvorum/proto";
import type { CallScope } from "../transport/call-scope.ts";
import { type Fence, HeldKey } from "./held-key.ts";
import type { QueueWaiter } from "./queue-waiter.ts";
import { recipeError } from "./recipe-error.ts";
import type { Session } from "./session.ts";
import type { WaitOptions } from "./wait.ts";

/**
 * A lock that a session acquires when its key reaches the head of a wait queue. Subclasses and RwLock define
 * which keys compete.
 */
export class QueueLock {
  readonly #session: Session;
  readonly #waiter: QueueWaiter;
  #header: ResponseHeader | undefined;

  constructor(session: Session, waiter: QueueWaiter) {
    this.#session = session;
    this.#waiter = waiter;
  }

  /** The key that exists while this session waits for the lock or holds it. */
  get key(): Uint8Array {
    return this.#waiter.key;
  }

  /** True after a successful `lock` or `tryLock`, until the lock is released or lost. */
  get isLocked(): boolean {
    return this.#waiter.held !== undefined;
  }

  /** Aborts when the lock that is now held is released or lost, also by the deletion of its key. */
  get signal(): AbortSignal {
    return HeldKey.signalOf(this.#waiter.acquired, this.#waiter.isMutex);
  }

  /** The fencing token of the lock, or undefined while it is not held. */
  get fence(): Fence | undefined {
    return this.#waiter.held?.fence;
  }

  /** The header of the response that granted the lock. */
  get header(): ResponseHeader | undefined {
    return this.#header;
  }

  /**
   * Acquires the lock. Throws `contextDeadlineExceeded` on timeout, `contextCanceled` on abort, and `sessionExpired` if
   * the session has expired. After an error the session does not hold the lock, even if it held it before.
   */
  async lock(options: WaitOptions = {}): Promise<void> {
    await this.acquire(options);
  }

  /** @internal */
  acquire(options: WaitOptions): Promise<HeldKey> {
    return this.#waiter.attempt(options, async (scope) => {
      const entry = await this.#waiter.enter(new Uint8Array(), scope);
      this.#header = await this.#waiter.waitForHead(entry, scope);
      return this.#waiter.hold(entry.createRevision, this.#header);
    });
  }

  /**
   * Acquires the lock if it is free. Resolves to true when the session then holds it. Throws like `lock`, and also if the
   * cluster is unavailable for the client's timeout.
   */
  tryLock(options: WaitOptions = {}): Promise<boolean> {
    const requestMs = options?.timeoutMs ?? this.#session.client.commandTimeoutMs ?? 0;
    const tryOnce = async (scope: CallScope): Promise<boolean> => {
      const entry = await this.#waiter.enterOnce(new Uint8Array(), scope);
      if (!entry.isHead) {
        await this.#waiter.leave(entry.createRevision, scope.limit(requestMs));
        return false;
      }
      this.#header = entry.header;
      this.#waiter.hold(entry.createRevision, entry.header);
      return true;
    };
    return this.#waiter.attempt(options, tryOnce, requestMs);
  }

  /**
   * Releases the lock. Throws `lockReleased` if this object has not acquired it. After any other error, the key is deleted
   * in the background, and another `unlock` waits for that. If the session has expired, the lock is already released.
   */
  async unlock(options: WaitOptions = {}): Promise<void> {
    if (this.#waiter.acquired === undefined)
      throw recipeError(EtcdErrors.lockReleased, undefined, this.#waiter.isMutex);
    await this.#waiter.release(options);
  }

  /** Releases the lock, or stops waiting for it. Waits only a few seconds for the cluster, and never rejects. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.#waiter.dispose();
  }

  /** Returns a transaction condition that is true while the lock's key exists. `fence.isOwner()` also covers a restore. */
  isOwner(): Compare {
    return this.#waiter.isOwner();
  }
}
