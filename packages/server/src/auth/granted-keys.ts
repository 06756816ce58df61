import type { KeyInterval } from "../mvcc/key-range.ts";

interface Span {
  readonly start: string;
  /** Exclusive; undefined for no upper bound. */
  readonly end: string | undefined;
}

/** The union of ranges of keys, such as those of all roles of a user. */
export class GrantedKeys {
  /** In order; they neither overlap nor touch. */
  readonly #spans: readonly Span[];

  constructor(ranges: readonly KeyInterval[]) {
    this.#spans = merged(ranges);
  }

  /** True if every key of the range is granted. An empty range requires the key that it starts at. */
  covers({ start, end }: KeyInterval): boolean {
    const span = this.#spanAt(start);
    if (span === undefined) return false;
    if (end !== undefined && end <= start) return reaches(span, `${start}\0`);
    return reaches(span, end);
  }

  has(key: string): boolean {
    return this.#spanAt(key) !== undefined;
  }

  /** The one span that holds the key, if any. */
  #spanAt(key: string): Span | undefined {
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

function reaches(span: Span, end: string | undefined): boolean {
  return span.end === undefined || (end !== undefined && end <= span.end);
}

function merged(ranges: readonly KeyInterval[]): Span[] {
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
