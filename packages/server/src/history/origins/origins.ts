/**
 * Stores the timestamp and author of each revision. Both come from the Raft log, so all members agree on
 * them.
 *
 * The metadata is stored as pages in the `meta` bucket, which is included in peer snapshots but not in
 * backups. The newest page is also held in memory and rewritten at each checkpoint until it is full.
 * Revisions created before members recorded timestamps have no metadata.
 */
import { EMPTY, getUint64, prefixEnd, putUint64 } from "../../lib/bytes.ts";
import { CorruptionError } from "../../lib/corruption-error.ts";
import type { Backend } from "../../storage/backend.ts";
import { buckets, originsPrefix } from "../../storage/buckets.ts";
import {
  type Author,
  lastUpTo,
  type Origin,
  OriginPage,
  type TimedPage,
  type TimeSpan,
} from "./origin-page.ts";

const PREFIX = originsPrefix;
/** About 4 KiB. A checkpoint writes half of it on average. */
const PAGE_REVISIONS = 1500;
const LOAD_KEYS = 1000;
/** This many sparsely used pages are tolerated before pruning. */
const IDLE_PAGES_MAX = 32;
/** Number of decoded pages to cache. */
const CACHED_PAGES = 8;

/**
 * Timestamps can go backward by this much even with correct clocks: a request is stamped on arrival and may
 * then wait for a leader until its default timeout.
 */
export const REORDERING_MS = 7000;
/** An earlier timestamp comes from a clock that was reset and would contradict all previous revisions. */
const PLAUSIBLE_FROM_MS = 1_735_689_600_000; // 2025-01-01
const OBSERVER: Author = { user: "", address: "", leaseExpired: false, isObserved: true };

/** A revision and its timestamp. */
export interface TimedRevision {
  readonly revision: number;
  readonly timeMs: number;
}

export class Origins {
  readonly #backend: Backend;
  /** The first revision of each full page, in order. */
  #firsts: number[];
  #open: OriginPage;
  /** Timestamp of the newest revision. */
  #lastMs = 0;
  #highWaterMs = 0;
  #isSaved = true;
  readonly #cache = new Map<number, OriginPage>();
  /** Cached time spans of the full pages that lookups by time have read. */
  readonly #spans = new Map<number, TimeSpan>();

  private constructor(backend: Backend, firsts: number[]) {
    this.#backend = backend;
    this.#firsts = firsts;
    const last = firsts.pop();
    this.#open = last === undefined ? new OriginPage() : this.#read(last);
    if (this.#open.length === 0) return;
    this.#lastMs = this.#open.timeAt(this.#open.length - 1);
    this.#highWaterMs = this.#open.highWaterAt(this.#open.length - 1);
  }

  /** Must be called before anything is written to the backend. */
  static async load(backend: Backend): Promise<Origins> {
    const firsts: number[] = [];
    const range = { gte: PREFIX, lt: prefixEnd(PREFIX), keysOnly: true };
    const iterator = backend.iterate(buckets.meta, range);
    try {
      for (;;) {
        const entries = await iterator.next(LOAD_KEYS);
        if (entries.length === 0) return new Origins(backend, firsts);
        for (const [key] of entries) {
          if (key.length === PREFIX.length + 8) firsts.push(getUint64(key, PREFIX.length));
        }
      }
    } finally {
      await iterator.close();
    }
  }

  /** Records the metadata of a revision. A timestamp slightly before the previous one is clamped to it. */
  note(revision: number, timeMs: number, author: Author): void {
    if (this.#open.length >= PAGE_REVISIONS) this.#close();
    const isStep = this.#lastMs - timeMs > REORDERING_MS && timeMs >= PLAUSIBLE_FROM_MS;
    this.#lastMs = isStep ? timeMs : Math.max(this.#lastMs, timeMs);
    this.#highWaterMs = Math.max(this.#highWaterMs, timeMs);
    this.#open.add(revision, this.#lastMs, author, this.#highWaterMs);
    this.#isSaved = false;
  }

  /** Records that `revision` was current at `timeMs`, unless it already has metadata. */
  observe(revision: number, timeMs: number): void {
    const { length } = this.#open;
    if (length === 0 || this.#open.mainAt(length - 1) < revision) {
      this.note(revision, timeMs, OBSERVER);
    }
  }

  /** Timestamp of the newest known write. */
  get lastWriteMs(): number | undefined {
    const { length } = this.#open;
    return length === 0 ? undefined : this.#open.originAt(length - 1)?.timeMs;
  }

  /** Must be called synchronously when a checkpoint starts. */
  save(): void {
    if (!this.#isSaved) this.#write(this.#open);
    this.#isSaved = true;
  }

  /** Returns undefined if the revision has no metadata. */
  find(revision: number): Origin | undefined {
    const page = this.#pageOf(revision);
    const position = page.positionOf(revision);
    return position >= 0 && page.mainAt(position) === revision
      ? page.originAt(position)
      : undefined;
  }

  /**
   * Returns the timestamp high-water mark at the first known revision ≥ `revision`. A slow clock cannot lower
   * it.
   */
  timeFrom(revision: number): number | undefined {
    const first = Math.max(0, lastUpTo(this.#firsts, revision));
    for (let place = first; place <= this.#firsts.length; place++) {
      const page = this.#pageAt(place);
      const position = page.positionOf(revision - 1) + 1;
      if (position < page.length) return page.highWaterAt(position);
    }
    return undefined;
  }

  /** Returns the newest known revision whose high-water mark is ≤ `timeMs`, or 0 if there is none. */
  lastKnownAt(timeMs: number): number {
    let low = 0;
    let high = this.#firsts.length + 1;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const page = this.#pageAt(middle);
      if (page.length > 0 && page.highWaterAt(0) <= timeMs) low = middle + 1;
      else high = middle;
    }
    const page = this.#pageAt(Math.max(0, low - 1));
    const position = page.positionAtTime(timeMs);
    return position < 0 ? 0 : page.mainAt(position);
  }

  /** Returns all pages, oldest first. The result is valid until the next `prune`. */
  timedPages(): TimedPage[] {
    const open = this.#open;
    const full = this.#firsts.map((first) => ({
      span: this.#spans.get(first),
      read: (): OriginPage => {
        const page = this.#read(first);
        this.#spans.set(first, page.span);
        return page;
      },
    }));
    return [...full, { span: undefined, read: () => open }];
  }

  /** Yields the pages with revisions up to `revision`, oldest first. The last page may extend beyond it. */
  *pagesUpTo(revision: number): Generator<OriginPage> {
    for (let place = 0; place <= this.#firsts.length; place++) {
      const page = this.#pageAt(place);
      if (page.length > 0 && page.mainAt(0) > revision) return;
      yield page;
    }
  }

  /** True if at least about half of the stored revisions must be unused in a store with `keysTotal` keys. */
  isWorthSifting(keysTotal: number): boolean {
    return this.#firsts.length > IDLE_PAGES_MAX + (2 * keysTotal) / PAGE_REVISIONS;
  }

  /**
   * Removes revisions below `revision` that are not in the sorted list `live`, and merges the remaining
   * pages.
   */
  async sift(wanted: Float64Array, revision: number, pause: () => Promise<void>): Promise<void> {
    let next = 0;
    const isWanted = (main: number): boolean => {
      while (wanted[next]! < main) next++;
      return wanted[next] === main;
    };
    for (let place = 0; this.#endOf(place) <= revision; await pause()) {
      const page = new OriginPage();
      let count = 0;
      do {
        copyWanted(this.#pageAt(place + count), page, isWanted);
        count++;
      } while (page.length < PAGE_REVISIONS / 2 && this.#endOf(place + count) <= revision);
      this.#replace(place, count, page);
      if (page.length > 0) place++;
    }
  }

  /** Returns the first revision after a full page; Infinity if there is no such page or nothing follows it. */
  #endOf(place: number): number {
    if (place >= this.#firsts.length) return Infinity;
    return this.#firsts[place + 1] ?? (this.#open.length > 0 ? this.#open.mainAt(0) : Infinity);
  }

  #replace(place: number, count: number, page: OriginPage): void {
    const firsts = page.length > 0 ? [page.mainAt(0)] : [];
    for (const first of this.#firsts.splice(place, count, ...firsts)) {
      this.#backend.delete(buckets.meta, pageKey(first));
      this.#cache.delete(first);
      this.#spans.delete(first);
    }
    if (page.length > 0) this.#write(page);
  }

  #close(): void {
    this.#write(this.#open);
    this.#firsts.push(this.#open.mainAt(0));
    this.#open = new OriginPage();
  }

  #write(page: OriginPage): void {
    this.#backend.put(buckets.meta, pageKey(page.mainAt(0)), page.encode());
  }

  #pageOf(revision: number): OriginPage {
    const isInOpen = this.#open.length > 0 && this.#open.mainAt(0) <= revision;
    if (isInOpen || this.#firsts.length === 0) return this.#open;
    return this.#pageAt(Math.max(0, lastUpTo(this.#firsts, revision)));
  }

  #pageAt(place: number): OriginPage {
    const first = this.#firsts[place];
    if (first === undefined) return this.#open;
    let page = this.#cache.get(first);
    if (page === undefined) {
      page = this.#read(first);
      if (this.#cache.size >= CACHED_PAGES) {
        for (const oldest of this.#cache.keys()) {
          this.#cache.delete(oldest);
          break;
        }
      }
      this.#cache.set(first, page);
    }
    return page;
  }

  /** A corrupt page is treated as empty, so its revisions have no metadata. */
  #read(first: number): OriginPage {
    try {
      return OriginPage.decode(this.#backend.get(buckets.meta, pageKey(first)) ?? EMPTY);
    } catch (error) {
      if (!(error instanceof CorruptionError)) throw error;
      return new OriginPage();
    }
  }
}

function copyWanted(from: OriginPage, to: OriginPage, isWanted: (main: number) => boolean): void {
  for (let at = 0; at < from.length; at++) {
    if (isWanted(from.mainAt(at))) to.copy(from, at);
  }
}

function pageKey(first: number): Uint8Array {
  const key = Buffer.alloc(PREFIX.length + 8);
  key.set(PREFIX);
  putUint64(key, PREFIX.length, first);
  return key;
}
