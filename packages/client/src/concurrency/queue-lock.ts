import { type Compare, EtcdError, EtcdErrors, type ResponseHeader } from "@kvorum/proto";
import { HeldKey } from "./held-key.ts";
import type { QueueWaiter } from "./queue-waiter.ts";
import type { Session } from "./session.ts";
import type { WaitOptions } from "./wait.ts";

/** The create revision while the lock is not held. No key has it, so the `isOwner()` condition is false. */
const NOT_HELD = -1;

/**
 * A lock that a session acquires when its key reaches the head of a wait queue. Subclasses and RwLock define
 * which keys compete.
 */
export class QueueLock {
  readonly #session: Session;
  readonly #waiter: QueueWaiter;
  #held: HeldKey | undefined;
  #header: ResponseHeader | undefined;

  constructor(session: Session, waiter: QueueWaiter) {
    this.#session = session;
    this.#waiter = waiter;
  }

  /** The key that exists while this session waits for the lock or holds it. */
  get key(): Uint8Array {
    return this.#waiter.key;
  }

  /** True after a successful `lock` or `tryLock`, until the lock is released or the session expires. */
  get isLocked(): boolean {
    return this.#held?.isHeld === true;
  }

  /** Aborts when the lock that is now held is released or lost, also by the deletion of its key. */
  get signal(): AbortSignal {
    return HeldKey.signalOf(this.#held);
  }

  /** The header of the response that granted the lock. */
  get header(): ResponseHeader | undefined {
    return this.#header;
  }

  /**
   * Acquires the lock. Throws `contextDeadlineExceeded` on timeout, `contextCanceled` on abort, and `sessionExpired` if
   * the session has expired. After an error the session does not hold the lock, even if it held it before.
   */
  lock(options: WaitOptions = {}): Promise<void> {
    return this.#waiter.attempt(options, async (scope) => {
      this.#release();
      const entry = await this.#waiter.enter(new Uint8Array(), scope);
      this.#header = await this.#waiter.waitForHead(entry, scope);
      this.#held = new HeldKey(this.#session, this.key, entry.createRevision);
    });
  }

  /** Acquires the lock if it is free. Resolves to true when the session then holds it. Throws like `lock`. */
  tryLock(options: WaitOptions = {}): Promise<boolean> {
    return this.#waiter.attempt(options, async (scope) => {
      this.#release();
      const entry = await this.#waiter.enter(new Uint8Array(), scope);
      if (!entry.isHead) {
        await this.#waiter.leave(entry.createRevision, scope);
        return false;
      }
      this.#header = entry.header;
      this.#held = new HeldKey(this.#session, this.key, entry.createRevision);
      return true;
    });
  }

  /**
   * Releases the lock. Throws `lockReleased` if this object does not hold it. After any other error the lock is still
   * held, and `unlock` may be called again. If the session has expired, the lock is already released.
   */
  async unlock(options: WaitOptions = {}): Promise<void> {
    if (this.#held === undefined) throw EtcdError.from(EtcdErrors.lockReleased);
    if (this.#session.isAlive) {
      await this.#waiter.leave(this.#held.createRevision, this.#waiter.scope(options));
    }
    this.#release();
  }

  /** Returns a transaction condition that is true as long as the lock is held. Use it for fencing. */
  isOwner(): Compare {
    return this.#waiter.isHeld(this.#held?.createRevision ?? NOT_HELD);
  }

  #release(): void {
    this.#held?.release();
    this.#held = undefined;
  }
}
