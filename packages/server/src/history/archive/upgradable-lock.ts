import { RwLock } from "./rw-lock.ts";

/**
 * An upgradable readers-writer lock. Writers run one at a time, and a writer blocks readers only while it is
 * upgraded to exclusive access.
 */
export class UpgradableLock {
  readonly #writers = new RwLock();
  readonly #lock = new RwLock();

  /** Runs `work` with the read lock held. Not reentrant. */
  read<T>(work: () => Promise<T>): Promise<T> {
    return this.#lock.read(work);
  }

  /** Runs `work` with exclusive access, after all earlier writers. */
  async write<T>(work: () => Promise<T>): Promise<T> {
    const guard = await this.acquire();
    try {
      return await guard.exclusive(work);
    } finally {
      guard.release();
    }
  }

  /** Waits for earlier writers and acquires the lock without blocking readers. */
  async acquire(): Promise<LockGuard> {
    return new LockGuard(this.#lock, await this.#writers.acquireWrite());
  }
}

export class LockGuard {
  readonly #lock: RwLock;
  readonly #release: () => void;
  #releaseExclusive: (() => void) | undefined;

  constructor(lock: RwLock, release: () => void) {
    this.#lock = lock;
    this.#release = release;
  }

  /** Runs `work` with exclusive access. */
  async exclusive<T>(work: () => Promise<T>): Promise<T> {
    return this.#releaseExclusive === undefined ? this.#lock.write(work) : work();
  }

  /** Waits for active readers and blocks new ones until `downgrade` or `release`. */
  async upgrade(): Promise<void> {
    this.#releaseExclusive ??= await this.#lock.acquireWrite();
  }

  downgrade(): void {
    this.#releaseExclusive?.();
    this.#releaseExclusive = undefined;
  }

  /** Must be called exactly once, even after an error. */
  release(): void {
    this.downgrade();
    this.#release();
  }
}
