import { EtcdError } from "@kvorum/proto";
import type { Slicer } from "../../../base/lib/steps.ts";
import { type KeyChange, RangeChanges, type ChangeSource } from "./range-changes.ts";
import type { WatchedRange } from "./watched-path.ts";

/** Merges the changes of several key ranges in revision order. */
export class MergedChanges {
  readonly #ranges: RangeChanges[] = [];
  #update = Promise.withResolvers<void>();
  #isClosed = false;

  /**
   * Starts at revision `from`. Omits the ranges that the client may not read, and throws an `EtcdError` if it may read
   * none.
   */
  constructor(source: ChangeSource, ranges: readonly WatchedRange[], from: number, slicer: Slicer) {
    const onUpdate = (): void => this.#update.resolve();
    let rejection: EtcdError | undefined;
    for (const range of ranges) {
      try {
        this.#ranges.push(new RangeChanges({ ...source, range, from, onUpdate, slicer }));
      } catch (error) {
        if (!(error instanceof EtcdError)) throw error;
        rejection = error;
      }
    }
    if (rejection !== undefined && this.#ranges.length === 0) throw rejection;
  }

  /**
   * Resolves once the first revision has arrived or all ranges have reached `revision`. Rejects with a `TreeError` if the
   * oldest requested changes have been removed from the history, or do not fit in memory.
   */
  async waitForStart(revision: number): Promise<void> {
    await this.#waitFor(
      () => this.#isCaughtUp(Math.min(revision, this.#nextRevision())) || undefined,
    );
  }

  /** Resolves to all changes of the next revision in the ranges, or to undefined after `close`. */
  next(): Promise<KeyChange[] | undefined> {
    return this.#waitFor(() => {
      const revision = this.#nextRevision();
      if (revision === Infinity || !this.#isCaughtUp(revision)) return undefined;
      // `flatMap` is many times slower for a revision with many changes.
      return ([] as KeyChange[]).concat(...this.#ranges.map((range) => range.take(revision)));
    });
  }

  close(): void {
    this.#isClosed = true;
    for (const range of this.#ranges) range.close();
    this.#update.resolve();
  }

  #nextRevision(): number {
    return Math.min(...this.#ranges.map(({ nextRevision }) => nextRevision));
  }

  /**
   * Reports whether every range has caught up to `revision`, and requests a progress notification from those
   * that have not.
   */
  #isCaughtUp(revision: number): boolean {
    const lagging = this.#ranges.filter(({ syncedRevision }) => syncedRevision < revision);
    for (const range of lagging) range.requestProgress();
    return lagging.length === 0;
  }

  /** Calls `find` after each update until it returns a value. Resolves to undefined after `close`. */
  async #waitFor<T>(find: () => T | undefined): Promise<T | undefined> {
    while (!this.#isClosed) {
      this.#update = Promise.withResolvers();
      const found = find();
      if (found !== undefined) return found;
      await this.#update.promise;
    }
    return undefined;
  }
}
