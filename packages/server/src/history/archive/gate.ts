/** A fair (FIFO) readers-writer lock, so neither readers nor writers starve. Not reentrant. */
export class Gate {
  #readers = 0;
  #isWriting = false;
  readonly #waiting: { readonly isWriter: boolean; readonly enter: () => void }[] = [];

  /** Runs `work` with the read lock held. */
  async read<T>(work: () => Promise<T>): Promise<T> {
    const leave = await this.#enter(false);
    try {
      return await work();
    } finally {
      leave();
    }
  }

  /** Runs `work` with the write lock held. */
  async write<T>(work: () => Promise<T>): Promise<T> {
    const leave = await this.enterAlone();
    try {
      return await work();
    } finally {
      leave();
    }
  }

  /** Acquires the write lock. Call the returned function exactly once to release it. */
  enterAlone(): Promise<() => void> {
    return this.#enter(true);
  }

  async #enter(isWriter: boolean): Promise<() => void> {
    await new Promise<void>((resolve) => {
      this.#waiting.push({ isWriter, enter: resolve });
      this.#admit();
    });
    return () => {
      if (isWriter) this.#isWriting = false;
      else this.#readers--;
      this.#admit();
    };
  }

  #admit(): void {
    for (let next = this.#waiting[0]; next !== undefined; next = this.#waiting[0]) {
      if (this.#isWriting || (next.isWriter && this.#readers > 0)) return;
      this.#waiting.shift();
      if (next.isWriter) this.#isWriting = true;
      else this.#readers++;
      next.enter();
    }
  }
}
