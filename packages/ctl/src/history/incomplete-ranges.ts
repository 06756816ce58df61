/** Tracks key ranges whose state at a revision is unknown because versions were purged or are corrupt. */
import { type KeyRange, type KeyValue, prefixEnd } from "@kvorum/proto";
import { isOpenEnded } from "../input/key-range.ts";
import { formatKey } from "../printers/format-key.ts";
import type { HistoryPage } from "./history.ts";

function contains(range: KeyRange, key: Uint8Array): boolean {
  const order = Buffer.compare(key, range.key);
  if (range.rangeEnd.length === 0) return order === 0;
  return order >= 0 && (isOpenEnded(range.rangeEnd) || Buffer.compare(key, range.rangeEnd) < 0);
}

function describeRange(range: KeyRange): string {
  const { key, rangeEnd } = range;
  if (rangeEnd.length === 0) return formatKey(key);
  if (isOpenEnded(range.rangeEnd)) return "some keys";
  const isPrefix = Buffer.compare(prefixEnd(key), rangeEnd) === 0;
  return isPrefix
    ? `keys with prefix ${formatKey(key)}`
    : `keys from ${formatKey(key)} to ${formatKey(rangeEnd)}`;
}

export class IncompleteRanges {
  readonly #revision: number;
  #ranges: readonly KeyRange[] = [];

  constructor(revision: number) {
    this.#revision = revision;
  }

  /** Passes the pages through and records their unknown ranges. The other methods are valid after the first page. */
  async *track(pages: AsyncIterable<HistoryPage>): AsyncGenerator<HistoryPage, void, void> {
    for await (const page of pages) {
      this.#ranges = page.unknown ?? this.#ranges;
      yield page;
    }
  }

  /** Reports whether a key from a later revision may have existed at this one, although the pages omit it. */
  mayHaveExisted({ key, createRevision }: KeyValue): boolean {
    if (createRevision <= this.#revision) return true;
    // A key created in the very next revision cannot have existed in this one: it would first have had to be deleted.
    return createRevision > this.#revision + 1 && this.covers(key);
  }

  covers(key: Uint8Array): boolean {
    return this.#ranges.some((range) => contains(range, key));
  }

  /** A warning without final punctuation, or undefined if the state is fully known. */
  get warning(): string | undefined {
    const [first, ...others] = this.#ranges;
    if (first === undefined) return undefined;
    const more = others.length === 0 ? "" : ` (and ${others.length} more)`;
    return `the state of ${describeRange(first)}${more} at revision ${this.#revision} is unknown, because history was purged or is corrupt`;
  }
}
