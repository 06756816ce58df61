import { createDeferred, type Deferred } from "../../lib/deferred.ts";

/**
 * Tracks the revisions that in-flight reads need. A compaction to revision N removes nothing while a pin is
 * below N. Later reads are at or above N, so it only waits for reads that were already running.
 */
export class ReadPins {
  readonly #counts = new Map<number, number>();
  #waiters: { readonly minRevision: number; readonly done: Deferred<void> }[] = [];

  pin(revision: number): void {
    this.#counts.set(revision, (this.#counts.get(revision) ?? 0) + 1);
  }

  unpin(revision: number): void {
    const count = this.#counts.get(revision) ?? 0;
    if (count > 1) {
      this.#counts.set(revision, count - 1);
      return;
    }
    this.#counts.delete(revision);
    this.#waiters = this.#waiters.filter(({ minRevision, done }) => {
      const isPinned = this.#isPinnedBelow(minRevision);
      if (!isPinned) done.resolve();
      return isPinned;
    });
  }

  async waitForUnpinnedBelow(revision: number): Promise<void> {
    if (this.#isPinnedBelow(revision)) {
      const done = createDeferred<void>();
      this.#waiters.push({ minRevision: revision, done });
      await done.promise;
    }
  }

  #isPinnedBelow(revision: number): boolean {
    for (const pinned of this.#counts.keys()) {
      if (pinned < revision) return true;
    }
    return false;
  }
}
