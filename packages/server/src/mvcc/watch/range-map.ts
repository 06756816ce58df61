import { IntervalTree } from "../../lib/interval-tree.ts";

/** The keys in [start, end), or only `start`. */
export interface WatchedRange {
  readonly start: string;
  /** Undefined if there is no upper bound or `isPoint` is set. */
  readonly end: string | undefined;
  readonly isPoint: boolean;
}

/** Maps ranges to values. Finding the ranges that contain a key takes time proportional to the number of matches. */
export class RangeMap<V> {
  readonly #byKey = new Map<string, V>();
  readonly #byRange = new IntervalTree<V>();

  get({ start, end, isPoint }: WatchedRange): V | undefined {
    return isPoint ? this.#byKey.get(start) : this.#byRange.get(start, end);
  }

  set({ start, end, isPoint }: WatchedRange, value: V): void {
    if (isPoint) {
      this.#byKey.set(start, value);
    } else {
      this.#byRange.set(start, end, value);
    }
  }

  delete({ start, end, isPoint }: WatchedRange): void {
    if (isPoint) {
      this.#byKey.delete(start);
    } else {
      this.#byRange.delete(start, end);
    }
  }

  /**
   * Visits the values of all ranges that contain the key, in a deterministic order. The map must not change meanwhile.
   */
  visit(key: string, visit: (value: V) => void): void {
    const value = this.#byKey.get(key);
    if (value !== undefined) visit(value);
    if (this.#byRange.size > 0) this.#byRange.stab(key, visit);
  }
}
