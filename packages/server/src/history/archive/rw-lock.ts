/** A fair (FIFO) readers-writer lock, so neither readers nor writers starve. Not reentrant. */
export class RwLock {
  #readers = 0;
  #isWriting = false;
  readonly #waiters: { readonly isWriter: boolean; readonly grant: () => void }[] = [];

  async read<T>(work: () => Promise<T>): Promise<T> {
    const release = await this.#acquire(false);
    try {
      return await work();
    } finally {
      release();
    }
  }

  async write<T>(work: () => Promise<T>): Promise<T> {
    const release = await this.acquireWrite();
    try {
      return await work();
    } finally {
      release();
    }
  }

  /** Acquires the write lock. Call the returned function exactly once to release it. */
  acquireWrite(): Promise<() => void> {
    return this.#acquire(true);
  }

  async #acquire(isWriter: boolean): Promise<() => void> {
    await new Promise<void>((resolve) => {
      this.#waiters.push({ isWriter, grant: resolve });
      this.#grantWaiters();
    });
    return () => {
      if (isWriter) this.#isWriting = false;
      else this.#readers--;
      this.#grantWaiters();
    };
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
