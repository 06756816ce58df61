/**
 * Does one piece of work at a time, and of those that wait only the newest: a user who moves on no longer wants what
 * was asked for before.
 */
export class Latest {
  #isBusy = false;
  #next: (() => Promise<void>) | undefined;

  get isBusy(): boolean {
    return this.#isBusy;
  }

  /** `work` handles its own errors. */
  run(work: () => Promise<void>): void {
    this.#next = work;
    if (!this.#isBusy) void this.#drain();
  }

  async #drain(): Promise<void> {
    this.#isBusy = true;
    try {
      while (this.#next !== undefined) {
        const work = this.#next;
        this.#next = undefined;
        await work();
      }
    } finally {
      this.#isBusy = false;
    }
  }
}
