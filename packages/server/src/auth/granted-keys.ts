import type { KeyInterval } from "../mvcc/key-interval.ts";

interface Span {
  readonly start: string;
  /** Exclusive; undefined for no upper bound. */
  readonly end: string | undefined;
}

/** Keys as latin1 strings. */
export interface KeySet extends Iterable<string> {
  /** Returns the lowest key that is not below `key`. Only a sorted set has this. */
  ceiling?(key: string): string | undefined;
}

/** A union of key ranges, such as those granted by all of a user's roles. */
export class GrantedKeys {
  /** Sorted, with no overlapping or adjacent spans. */
  readonly #spans: readonly Span[];

  constructor(ranges: readonly KeyInterval[]) {
    this.#spans = mergeRanges(ranges);
  }

  /** True if every key in the range is granted. An empty range counts as its start key. */
  covers({ start, end }: KeyInterval): boolean {
    const span = this.#findSpan(start);
    if (span === undefined) return false;
    if (end !== undefined && end <= start) return extendsTo(span, `${start}\0`);
    return extendsTo(span, end);
  }

  has(key: string): boolean {
    return this.#findSpan(key) !== undefined;
  }

  /** A sorted set takes one step for each granted range that it has keys in, however many keys those are. */
  hasAll(keys: KeySet): boolean {
    if (keys.ceiling === undefined) return [...keys].every((key) => this.has(key));
    for (let key = keys.ceiling(""); key !== undefined; ) {
      const span = this.#findSpan(key);
      if (span === undefined) return false;
      key = span.end === undefined ? undefined : keys.ceiling(span.end);
    }
    return true;
  }

  #findSpan(key: string): Span | undefined {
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

function extendsTo(span: Span, end: string | undefined): boolean {
  return span.end === undefined || (end !== undefined && end <= span.end);
}

function mergeRanges(ranges: readonly KeyInterval[]): Span[] {
  const spans: Span[] = [];
  for (const { start, end } of ranges.toSorted((a, b) => compareKeys(a.start, b.start))) {
    if (end !== undefined && end <= start) continue;
    const last = spans.at(-1);
    if (last === undefined || (last.end !== undefined && last.end < start)) {
      spans.push({ start, end });
    } else if (last.end !== undefined && (end === undefined || end > last.end)) {
      spans[spans.length - 1] = { start: last.start, end };
    }
  }
  return spans;
}

function compareKeys(a: string, b: string): number {
  return a < b ? -1 : Number(a > b);
}
