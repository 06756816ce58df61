import { type Permission, Permission_Type } from "@kvorum/proto";
import { runToEnd, UNMETERED } from "../../base/lib/steps.ts";
import { type KeyInterval, mergeIntervals, toKeyInterval } from "../mvcc/key-interval.ts";

/** Keys as latin1 strings. */
export interface KeySet extends Iterable<string> {
  /** Returns the lowest key that is not below `key`. Only a sorted set has this. */
  ceiling?(key: string): string | undefined;
}

/** Returns the ranges that the permissions open to reading or to writing, in their order. */
export function toRanges(permissions: readonly Permission[], type: Permission_Type): KeyInterval[] {
  return permissions
    .filter(({ permType }) => permType === type || permType === Permission_Type.READWRITE)
    .map(({ key, rangeEnd }) => toKeyInterval(key, rangeEnd));
}

/** A union of key ranges, such as those granted by all of a user's roles. */
export class GrantedKeys {
  /** Sorted, with no overlapping or adjacent spans. */
  readonly #spans: readonly KeyInterval[];

  constructor(ranges: readonly KeyInterval[]) {
    this.#spans = runToEnd(mergeIntervals(ranges, UNMETERED));
  }

  /** True if every key in the range is granted. An empty range counts as its start key. */
  covers({ start, end, isPoint }: KeyInterval): boolean {
    const span = this.#findSpan(start);
    if (span === undefined) return false;
    return isPoint || span.end === undefined || (end !== undefined && end <= span.end);
  }

  has(key: string): boolean {
    return this.#findSpan(key) !== undefined;
  }

  /** A sorted set takes one step for each granted range that it has keys in, however many keys those are. */
  hasAll(keys: KeySet): boolean {
    if (keys.ceiling === undefined) return [...keys].every((key) => this.has(key));
    for (let key = keys.ceiling(""); key !== undefined;) {
      const span = this.#findSpan(key);
      if (span === undefined) return false;
      key = span.end === undefined ? undefined : keys.ceiling(span.end);
    }
    return true;
  }

  #findSpan(key: string): KeyInterval | undefined {
    let low = 0;
    let high = this.#spans.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#spans[middle]!.start <= key) low = middle + 1;
      else high = middle;
    }
    const span = this.#spans[low - 1];
    return span !== undefined && (span.end === undefined || key < span.end) ? span : undefined;
  }
}
