/**
 * Stores the timestamp and author of each revision. Both come from the Raft log, so all members agree on them.
 *
 * The metadata is stored as pages in the `meta` bucket, which is included in peer snapshots but not in snapshot files. The
 * newest page is also held in memory and rewritten at each checkpoint until it is full. Revisions created before
 * members recorded timestamps have no metadata.
 */
import { EMPTY, encodeUint64, getUint64, prefixEnd } from "../../../base/lib/bytes.ts";
import { CorruptionError } from "../../../base/lib/corruption-error.ts";
import { partitionPoint } from "../../../base/lib/partition-point.ts";
import type { Backend } from "../../storage/backend.ts";
import { buckets, revisionMetaPrefix } from "../../storage/buckets.ts";
import { entryBatches } from "../../storage/entry-batches.ts";
import {
  type Author,
  searchLastAtMost,
  type RevisionMeta,
  RevisionMetaPage,
  type TimedPage,
  type TimeSpan,
} from "./revision-meta-page.ts";

const PREFIX = revisionMetaPrefix;
/** A full page is about 4 KiB. On average, a checkpoint writes half a page. */
const PAGE_REVISIONS = 1500;
/** The number of pages beyond the estimated need that are tolerated before pruning. */
const SPARSE_PAGES_MAX = 32;
const PRUNED_PAGES_PER_STEP = 8;
/** Number of decoded pages to cache. */
const CACHED_PAGES = 8;

/**
 * Timestamps can go backward by this much even with correct clocks: a request is stamped on arrival and may
 * then wait for a leader until its default timeout.
 */
const REORDERING_MS = 7000;
/** A timestamp before this date comes from a clock that was reset, and would contradict all previous revisions. */
const PLAUSIBLE_FROM_MS = 1_735_689_600_000; // 2025-01-01
const OBSERVER: Author = { user: "", address: "", leaseExpired: false, isObserved: true };

export interface TimedRevision {
  readonly revision: number;
  readonly timeMs: number;
}

export class RevisionMetaStore {
  readonly #backend: Backend;
  /** The first revision of each full page, in order. */
  #firstRevisions: number[];
  #openPage: RevisionMetaPage;
  /** Timestamp of the newest revision. */
  #lastMs = 0;
  #highWaterMs = 0;
  #isSaved = true;
  readonly #cache = new Map<number, RevisionMetaPage>();
  /** Cached time spans of the full pages that lookups by time have read. */
  readonly #spans = new Map<number, TimeSpan>();

  private constructor(backend: Backend, firstRevisions: number[]) {
    this.#backend = backend;
    this.#firstRevisions = firstRevisions;
    const last = firstRevisions.pop();
    this.#openPage = last === undefined ? new RevisionMetaPage() : this.#read(last);
    if (this.#openPage.length === 0) return;
    this.#lastMs = this.#openPage.timeAt(this.#openPage.length - 1);
    this.#highWaterMs = this.#openPage.highWaterAt(this.#openPage.length - 1);
  }

  /** Must be called before anything is written to the backend. */
  static async load(backend: Backend): Promise<RevisionMetaStore> {
    const firstRevisions: number[] = [];
    const range = { gte: PREFIX, lt: prefixEnd(PREFIX), keysOnly: true };
    for await (const entries of entryBatches(backend.iterate(buckets.meta, range))) {
      for (const [key] of entries) {
        if (key.length === PREFIX.length + 8) firstRevisions.push(getUint64(key, PREFIX.length));
      }
    }
    return new RevisionMetaStore(backend, firstRevisions);
  }

  /**
   * Records the metadata of a revision. A timestamp that goes backward is raised to the previous one if the difference
   * is small or the date is implausible.
   */
  record(revision: number, timeMs: number, author: Author): void {
    if (this.#openPage.length >= PAGE_REVISIONS) this.#sealPage();
    const isClockStep = this.#lastMs - timeMs > REORDERING_MS && timeMs >= PLAUSIBLE_FROM_MS;
    this.#lastMs = isClockStep ? timeMs : Math.max(this.#lastMs, timeMs);
    this.#highWaterMs = Math.max(this.#highWaterMs, timeMs);
    this.#openPage.add(revision, this.#lastMs, author, this.#highWaterMs);
    this.#isSaved = false;
  }

  /** Records that `revision` was current at `timeMs`, unless it already has metadata. */
  observe(revision: number, timeMs: number): void {
    if (this.lastRevision < revision) this.record(revision, timeMs, OBSERVER);
  }

  /** The newest revision that has metadata; 0 if there is none. */
  get lastRevision(): number {
    const { length } = this.#openPage;
    return length === 0 ? 0 : this.#openPage.mainAt(length - 1);
  }

  /** Timestamp of the newest known write. */
  get lastWriteMs(): number | undefined {
    const { length } = this.#openPage;
    return length === 0 ? undefined : this.#openPage.metaAt(length - 1)?.timeMs;
  }

  /** Must be called synchronously when a checkpoint starts. */
  save(): void {
    if (!this.#isSaved) this.#write(this.#openPage);
    this.#isSaved = true;
  }

  /** Returns undefined if the revision has no metadata. */
  find(revision: number): RevisionMeta | undefined {
    return this.#findPage(revision).find(revision);
  }

  /** Returns the timestamp high-water mark at the first known revision ≥ `revision`. A slow clock cannot lower it. */
  highWaterFrom(revision: number): number | undefined {
    const first = Math.max(0, searchLastAtMost(this.#firstRevisions, revision));
    for (let pageIndex = first; pageIndex <= this.#firstRevisions.length; pageIndex++) {
      const page = this.#pageAt(pageIndex);
      const position = page.findPosition(revision - 1) + 1;
      if (position < page.length) return page.highWaterAt(position);
    }
    return undefined;
  }

  /** Returns the newest known revision whose high-water mark is ≤ `timeMs`, or 0 if there is none. */
  lastKnownAt(timeMs: number): number {
    const count = partitionPoint(this.#firstRevisions.length + 1, (index) => {
      const page = this.#pageAt(index);
      return page.length > 0 && page.highWaterAt(0) <= timeMs;
    });
    const page = this.#pageAt(Math.max(0, count - 1));
    const position = page.positionAtTime(timeMs);
    return position < 0 ? 0 : page.mainAt(position);
  }

  /** Returns all pages, oldest first. The result is valid until the next `prune`. */
  timedPages(): TimedPage[] {
    const open = this.#openPage;
    const full = this.#firstRevisions.map((first) => ({
      span: this.#spans.get(first),
      read: (): RevisionMetaPage => {
        const page = this.#read(first);
        this.#spans.set(first, page.span);
        return page;
      },
    }));
    return [...full, { span: undefined, read: () => open }];
  }

  /**
   * Yields the pages with revisions up to `revision`, oldest first. The last page may extend beyond it. A page is skipped
   * unless `isNeeded` returns true for the first revision after it.
   */
  *pagesUpTo(revision: number, isNeeded: (end: number) => boolean): Generator<RevisionMetaPage> {
    for (let pageIndex = 0; pageIndex <= this.#firstRevisions.length; pageIndex++) {
      if (!isNeeded(this.#pageEnd(pageIndex))) continue;
      const page = this.#pageAt(pageIndex);
      if (page.length > 0 && page.mainAt(0) > revision) return;
      yield page;
    }
  }

  /**
   * True if the metadata up to `revision` covers about three times as many revisions as `keysTotal` keys can still refer
   * to. Pruning scans all keys, and leaves pages that are at least half full, so as many writes precede the next scan.
   */
  shouldPrune(keysTotal: number, revision: number): boolean {
    const pages = searchLastAtMost(this.#firstRevisions, revision) + 1;
    return pages > SPARSE_PAGES_MAX + (3 * keysTotal) / PAGE_REVISIONS;
  }

  /** Removes revisions below `revision` that are not in the sorted list `live`, and merges the remaining pages. */
  async prune(live: Float64Array, revision: number, pause: () => Promise<void>): Promise<void> {
    let next = 0;
    const isLive = (main: number): boolean => {
      // The next step reads an incomplete page again.
      while (next > 0 && live[next - 1]! >= main) next--;
      while (live[next]! < main) next++;
      return live[next] === main;
    };
    for (let pageIndex = 0; this.#pageEnd(pageIndex) <= revision; await pause()) {
      const page = new RevisionMetaPage();
      let count = 0;
      const canGrow = (): boolean =>
        page.length < PAGE_REVISIONS / 2 && this.#pageEnd(pageIndex + count) <= revision;
      do {
        copyLive(this.#pageAt(pageIndex + count), page, isLive);
        count++;
      } while (canGrow() && count < PRUNED_PAGES_PER_STEP);
      const isComplete = !canGrow();
      this.#replace(pageIndex, count, page);
      if (page.length > 0 && isComplete) pageIndex++;
    }
  }

  /** Returns the first revision after a full page; Infinity if there is no such page or nothing follows it. */
  #pageEnd(pageIndex: number): number {
    if (pageIndex >= this.#firstRevisions.length) return Infinity;
    return (
      this.#firstRevisions[pageIndex + 1] ??
      (this.#openPage.length > 0 ? this.#openPage.mainAt(0) : Infinity)
    );
  }

  #replace(pageIndex: number, count: number, page: RevisionMetaPage): void {
    const firstRevisions = page.length > 0 ? [page.mainAt(0)] : [];
    for (const first of this.#firstRevisions.splice(pageIndex, count, ...firstRevisions)) {
      this.#backend.delete(buckets.meta, pageKey(first));
      this.#cache.delete(first);
      this.#spans.delete(first);
    }
    if (page.length > 0) this.#write(page);
  }

  #sealPage(): void {
    this.#write(this.#openPage);
    this.#firstRevisions.push(this.#openPage.mainAt(0));
    this.#openPage = new RevisionMetaPage();
  }

  #write(page: RevisionMetaPage): void {
    this.#backend.put(buckets.meta, pageKey(page.mainAt(0)), page.encode());
  }

  #findPage(revision: number): RevisionMetaPage {
    const isInOpen = this.#openPage.length > 0 && this.#openPage.mainAt(0) <= revision;
    if (isInOpen || this.#firstRevisions.length === 0) return this.#openPage;
    return this.#pageAt(Math.max(0, searchLastAtMost(this.#firstRevisions, revision)));
  }

  #pageAt(pageIndex: number): RevisionMetaPage {
    const first = this.#firstRevisions[pageIndex];
    if (first === undefined) return this.#openPage;
    return this.#cache.getOrInsertComputed(first, () => {
      if (this.#cache.size >= CACHED_PAGES) this.#cache.delete(this.#cache.keys().next().value!);
      return this.#read(first);
    });
  }

  /** A corrupt page is treated as empty, so its revisions have no metadata. */
  #read(first: number): RevisionMetaPage {
    try {
      return RevisionMetaPage.decode(this.#backend.get(buckets.meta, pageKey(first)) ?? EMPTY);
    } catch (error) {
      if (!(error instanceof CorruptionError)) throw error;
      return new RevisionMetaPage();
    }
  }
}

function copyLive(
  from: RevisionMetaPage,
  to: RevisionMetaPage,
  isLive: (main: number) => boolean,
): void {
  for (let position = 0; position < from.length; position++) {
    if (isLive(from.mainAt(position))) to.copy(from, position);
  }
}

function pageKey(first: number): Uint8Array {
  return Buffer.concat([PREFIX, encodeUint64(first)]);
}
