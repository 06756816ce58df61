/**
 * Runs one task at a time and queues only the most recent one, which skips reads for rows that the user has already
 * scrolled past.
 */
export class LatestTaskRunner {
  #isBusy = false;
  #next: (() => Promise<void>) | undefined;

  get isBusy(): boolean {
    return this.#isBusy;
  }

  /** `task` must handle its own errors. */
  run(task: () => Promise<void>): void {
    this.#next = task;
    if (!this.#isBusy) void this.#drain();
  }

  async #drain(): Promise<void> {
    this.#isBusy = true;
    try {
      while (this.#next !== undefined) {
        const task = this.#next;
        this.#next = undefined;
        await task();
      }
    } finally {
      this.#isBusy = false;
    }
  }
}
