/** A fair (FIFO) readers-writer lock, so neither readers nor writers starve. Not reentrant. */
class RwLock {
  #readers = 0;
  #isWriting = false;
  readonly #waiters: { readonly isWriter: boolean; readonly grant: () => void }[] = [];

  async read<T>(work: () => Promise<T>): Promise<T> {
    using _lock = await this.#acquire(false);
    return await work();
  }

  async write<T>(work: () => Promise<T>): Promise<T> {
    using _lock = await this.acquireWrite();
    return await work();
  }

  /** Dispose of the result exactly once. */
  acquireWrite(): Promise<Disposable> {
    return this.#acquire(true);
  }

  async #acquire(isWriter: boolean): Promise<Disposable> {
    await new Promise<void>((resolve) => {
      this.#waiters.push({ isWriter, grant: resolve });
      this.#grantWaiters();
    });
    const release = (): void => {
      if (isWriter) this.#isWriting = false;
      else this.#readers--;
      this.#grantWaiters();
    };
    return { [Symbol.dispose]: release };
  }

  #grantWaiters(): void {
    for (let next = this.#waiters[0]; next !== undefined; next = this.#waiters[0]) {
      if (this.#isWriting || (next.isWriter && this.#readers > 0)) return;
      this.#waiters.shift();
      if (next.isWriter) this.#isWriting = true;
      else this.#readers++;
      next.grant();
    }
  }
}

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
    using _writer = await this.#writers.acquireWrite();
    return await this.#lock.write(work);
  }

  /** Runs `work` while no reader and no upgraded writer is active. A writer that has not upgraded may run meanwhile. */
  excludeReaders<T>(work: () => Promise<T>): Promise<T> {
    return this.#lock.write(work);
  }

  /** Waits for earlier writers and acquires the lock without blocking readers. */
  async acquire(): Promise<LockGuard> {
    return new LockGuard(this.#lock, await this.#writers.acquireWrite());
  }
}

export class LockGuard {
  readonly #lock: RwLock;
  readonly #writer: Disposable;
  #exclusive: Disposable | undefined;

  constructor(lock: RwLock, writer: Disposable) {
    this.#lock = lock;
    this.#writer = writer;
  }

  /** Runs `work` with exclusive access. */
  async exclusive<T>(work: () => Promise<T>): Promise<T> {
    return this.#exclusive === undefined ? this.#lock.write(work) : work();
  }

  /** Waits for active readers and blocks new ones until `downgrade` or `release`. */
  async upgrade(): Promise<void> {
    this.#exclusive ??= await this.#lock.acquireWrite();
  }

  downgrade(): void {
    this.#exclusive?.[Symbol.dispose]();
    this.#exclusive = undefined;
  }

  /** Must be called exactly once, even after an error. */
  release(): void {
    this.downgrade();
    this.#writer[Symbol.dispose]();
  }
}
