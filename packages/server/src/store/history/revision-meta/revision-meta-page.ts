/**
 * A page of revision metadata: the timestamp and author of each revision. Most revisions take two or three bytes.
 *
 *     page:      varint author count · author … · varint revision count · revision … · [lags]
 *     author:    kind · text user · text address                                    (text: varint length, UTF-8)
 *     revision:  varint (delta from the previous revision) × 2, + 1 if the author changes · [varint author]
 *                · varint increase of the timestamp high-water mark, in ms
 *     lags:      per revision, varint ms by which its timestamp is below that mark; omitted if all are 0
 *
 * Release 0.2.0 ignores the lags and requires monotonic timestamps.
 */
import { toBuffer } from "../../../base/lib/bytes.ts";
import { CorruptionError } from "../../../base/lib/corruption-error.ts";
import { searchLast } from "../../../base/lib/partition-point.ts";
import {
  encodeVarints,
  lengthPrefixed,
  VARINT_BYTES_MAX,
  VarintReader,
  writeVarint,
} from "../../../base/lib/varint.ts";

export interface Author {
  readonly user: string;
  /** IP address of the client. */
  readonly address: string;
  /** True if the cluster itself deleted keys whose lease had expired. */
  readonly leaseExpired: boolean;
  /**
   * True if the author and write time are unknown. The timestamp is then only a time at which the revision was observed
   * to be current.
   */
  readonly isObserved?: true;
}

const KIND = { client: 0, leaseExpiry: 1, observed: 2 } as const;

export interface TimeSpan {
  readonly earliestMs: number;
  readonly latestMs: number;
}

/** A lazily loaded page. Lookups can skip reading it if its time span is known. */
export interface TimedPage {
  readonly span: TimeSpan | undefined;
  readonly read: () => Promise<RevisionMetaPage> | RevisionMetaPage;
}

export interface RevisionMeta extends Author {
  /** Milliseconds since the Unix epoch. */
  readonly timeMs: number;
}

export class RevisionMetaPage {
  readonly #authors: Author[] = [];
  readonly #mains: number[] = [];
  readonly #times: number[] = [];
  readonly #highWaters: number[] = [];
  /** For each revision, the index of its author in `#authors`. */
  readonly #authorIndexes: number[] = [];

  get length(): number {
    return this.#mains.length;
  }

  mainAt(position: number): number {
    return this.#mains[position]!;
  }

  timeAt(position: number): number {
    return this.#times[position]!;
  }

  /** Returns the maximum timestamp of all revisions up to this one, across all pages. */
  highWaterAt(position: number): number {
    return this.#highWaters[position]!;
  }

  /** Returns undefined for a revision that was only observed. */
  metaAt(position: number): RevisionMeta | undefined {
    const { user, address, leaseExpired, isObserved } =
      this.#authors[this.#authorIndexes[position]!]!;
    return isObserved ? undefined : { user, address, leaseExpired, timeMs: this.#times[position]! };
  }

  /** Returns undefined if the revision has no metadata. */
  find(main: number): RevisionMeta | undefined {
    const position = this.findPosition(main);
    return this.#mains[position] === main ? this.metaAt(position) : undefined;
  }

  get span(): TimeSpan {
    return { earliestMs: Math.min(...this.#times), latestMs: Math.max(...this.#times) };
  }

  /** Revisions must increase, and high-water marks must not decrease. */
  add(main: number, timeMs: number, author: Author, highWaterMs: number = timeMs): void {
    this.#mains.push(main);
    this.#times.push(timeMs);
    this.#highWaters.push(highWaterMs);
    this.#authorIndexes.push(this.#internAuthor(author));
  }

  /** Appends a revision from another page. */
  copy(page: RevisionMetaPage, position: number): void {
    const author = page.#authors[page.#authorIndexes[position]!]!;
    this.add(page.#mains[position]!, page.#times[position]!, author, page.#highWaters[position]);
  }

  /** Position of the newest revision ≤ `main`; −1 if there is none. */
  findPosition(main: number): number {
    return searchLastAtMost(this.#mains, main);
  }

  /** Position of the newest revision whose high-water mark is not after `timeMs`; −1 if there is none. */
  positionAtTime(timeMs: number): number {
    return searchLastAtMost(this.#highWaters, timeMs);
  }

  encode(): Buffer {
    const authors = this.#authors.flatMap((author) => [
      Buffer.of(authorKind(author)),
      lengthPrefixed(Buffer.from(author.user)),
      lengthPrefixed(Buffer.from(author.address)),
    ]);
    const revisions = Buffer.allocUnsafe((4 * this.length + 1) * VARINT_BYTES_MAX);
    let offset = writeVarint(revisions, 0, this.length);
    let main = 0;
    let timeMs = 0;
    let authorIndex = 0;
    for (let i = 0; i < this.length; i++) {
      const authorChanged = this.#authorIndexes[i] !== authorIndex;
      offset = writeVarint(
        revisions,
        offset,
        (this.#mains[i]! - main) * 2 + (authorChanged ? 1 : 0),
      );
      if (authorChanged) offset = writeVarint(revisions, offset, this.#authorIndexes[i]!);
      offset = writeVarint(revisions, offset, this.#highWaters[i]! - timeMs);
      [main, timeMs, authorIndex] = [
        this.#mains[i]!,
        this.#highWaters[i]!,
        this.#authorIndexes[i]!,
      ];
    }
    if (this.#times.some((time, i) => time !== this.#highWaters[i])) {
      for (const [i, time] of this.#times.entries()) {
        offset = writeVarint(revisions, offset, this.#highWaters[i]! - time);
      }
    }
    return Buffer.concat([
      encodeVarints(this.#authors.length),
      ...authors,
      revisions.subarray(0, offset),
    ]);
  }

  /** Throws `CorruptionError`. */
  static decode(bytes: Uint8Array): RevisionMetaPage {
    const page = new RevisionMetaPage();
    const reader = new PageReader(bytes);
    for (let remaining = reader.number(); remaining > 0; remaining--) {
      const kind = reader.number();
      const leaseExpired = kind === KIND.leaseExpiry;
      const author = { leaseExpired, user: reader.text(), address: reader.text() };
      page.#authors.push(kind === KIND.observed ? { ...author, isObserved: true } : author);
    }
    let main = 0;
    let timeMs = 0;
    let authorIndex = 0;
    for (let remaining = reader.number(); remaining > 0; remaining--) {
      const deltaAndFlag = reader.number();
      if (deltaAndFlag % 2 === 1) authorIndex = reader.number();
      if (authorIndex >= page.#authors.length) reader.fail();
      main += Math.floor(deltaAndFlag / 2);
      timeMs += reader.number();
      page.#mains.push(main);
      page.#highWaters.push(timeMs);
      page.#authorIndexes.push(authorIndex);
    }
    const hasLags = !reader.isAtEnd;
    for (const mark of page.#highWaters) page.#times.push(mark - (hasLags ? reader.number() : 0));
    return page;
  }

  /** Checks the last author first, because consecutive revisions usually share one. */
  #internAuthor(author: Author): number {
    const last = this.#authorIndexes.at(-1);
    if (last !== undefined && isSameAuthor(this.#authors[last]!, author)) return last;
    const known = this.#authors.findIndex((other) => isSameAuthor(other, author));
    if (known >= 0) return known;
    this.#authors.push(author);
    return this.#authors.length - 1;
  }
}

/** Returns the index of the last element ≤ `bound` in the sorted `numbers`, or −1 if there is none. */
export function searchLastAtMost(numbers: readonly number[], bound: number): number {
  return searchLast(numbers, (number) => number <= bound);
}

function isSameAuthor(a: Author, b: Author): boolean {
  if (a === b) return true;
  return a.address === b.address && a.user === b.user && authorKind(a) === authorKind(b);
}

function authorKind({ isObserved, leaseExpired }: Author): number {
  if (isObserved) return KIND.observed;
  return leaseExpired ? KIND.leaseExpiry : KIND.client;
}

class PageReader {
  readonly #numbers: VarintReader;

  constructor(bytes: Uint8Array) {
    this.#numbers = new VarintReader(bytes);
  }

  get isAtEnd(): boolean {
    return this.#numbers.pos >= this.#numbers.bytes.length;
  }

  number(): number {
    const value = this.#numbers.next();
    return value < 0 ? this.fail() : value;
  }

  text(): string {
    const length = this.number();
    const start = this.#numbers.pos;
    const { bytes } = this.#numbers;
    if (start + length > bytes.length) this.fail();
    this.#numbers.pos += length;
    return toBuffer(bytes).toString("utf8", start, start + length);
  }

  fail(): never {
    throw new CorruptionError("a revision metadata page", this.#numbers.pos, "malformed page");
  }
}
