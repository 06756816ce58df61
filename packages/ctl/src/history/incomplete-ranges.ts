/** Where the state at a revision is not fully known, because versions were purged or damaged. */
import type { KeyValue } from "@kvorum/proto";
import { type KeyRange, prefixEnd } from "../input/key-range.ts";
import { shown } from "../printers/key-text.ts";
import type { PastPage } from "./history.ts";

const isOpenEnded = ({ rangeEnd }: KeyRange): boolean => rangeEnd.length === 1 && rangeEnd[0] === 0;

function contains(range: KeyRange, key: Uint8Array): boolean {
  const order = Buffer.compare(key, range.key);
  if (range.rangeEnd.length === 0) return order === 0;
  return order >= 0 && (isOpenEnded(range) || Buffer.compare(key, range.rangeEnd) < 0);
}

function nameOf(range: KeyRange): string {
  const { key, rangeEnd } = range;
  if (rangeEnd.length === 0) return shown(key);
  if (isOpenEnded(range)) return "some keys";
  const isPrefix = Buffer.compare(prefixEnd(key), rangeEnd) === 0;
  return isPrefix
    ? `keys that begin with ${shown(key)}`
    : `keys from ${shown(key)} to ${shown(rangeEnd)}`;
}

export class UnknownKeys {
  readonly #revision: number;
  #ranges: readonly KeyRange[] = [];

  constructor(revision: number) {
    this.#revision = revision;
  }

  /** Passes the pages on. The other methods count from the first page on. */
  async *noting(pages: AsyncIterable<PastPage>): AsyncGenerator<PastPage, void, void> {
    for await (const page of pages) {
      this.#ranges = page.unknown ?? this.#ranges;
      yield page;
    }
  }

  /** For a key that exists later, and that the pages lack. */
  mayHaveExisted({ key, createRevision }: KeyValue): boolean {
    if (createRevision <= this.#revision) return true;
    // A key can only be created while it does not exist.
    return createRevision > this.#revision + 1 && this.covers(key);
  }

  covers(key: Uint8Array): boolean {
    return this.#ranges.some((range) => contains(range, key));
  }

  /** One sentence without its end; undefined if everything is known. */
  get text(): string | undefined {
    const [first, ...others] = this.#ranges;
    if (first === undefined) return undefined;
    const more = others.length === 0 ? "" : ` (and ${others.length} more)`;
    return `the state of ${nameOf(first)}${more} at revision ${this.#revision} is unknown, because history was purged or damaged`;
  }
}
