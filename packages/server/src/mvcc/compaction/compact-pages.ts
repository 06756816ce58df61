/**
 * The phase of a compaction that frees disk space. It scans the key-meta pages up to the compacted revision,
 * drops each entry that is missing from the index together with its record, and merges small pages.
 *
 *     pages    [2 3 4] [5 6] [7 8 9]          index holds 3, 8, 9, compacted to 8
 *     after    [3         8 9]                stored under the key of revision 3
 *
 * Pages that are merged are replaced synchronously, and therefore in the same checkpoint. Apart from
 * `repair-pages.ts`, no other code modifies existing pages; writes only append new ones.
 */
import type { FrozenView } from "../../storage/backend.ts";
import { buckets } from "../../storage/buckets.ts";
import { entryBatches } from "../../storage/entry-batches.ts";
import type { JobContext } from "../job-context.ts";
import { KeyMetaReader } from "../records/key-meta.ts";
import { encodeRevision } from "../revision.ts";
import type { StoreState } from "../store-state.ts";
import { TimeSlicer } from "../time-slicer.ts";

const PAGES_PER_READ = 16;
/** Pages are merged up to this size. An unchanged page larger than half of it is not rewritten. */
const PAGE_BYTES_MAX = 8 * 1024;
/** Limits the records removed in one synchronous step. The last page added may exceed it. */
const DROPPED_MAX = 512;
/**
 * Removal waits for a checkpoint while the backend has more pending bytes than this. That is about 50,000
 * adjacent records, or 1,000 scattered ones, because each of those causes its whole block to be rewritten.
 */
export const COMPACTION_PENDING_BYTES_MAX: number = 4 * 1024 * 1024;

/** Returns false for a main revision of which all stored versions are known to be in the index. */
type MayBeDropped = (main: number) => boolean;

interface PageCompaction {
  readonly revision: number;
  readonly mayBeDropped: MayBeDropped;
}

/** The caller must have compacted the index to `revision`. */
export async function compactPages(
  state: StoreState,
  compaction: PageCompaction,
  ctx: JobContext,
): Promise<void> {
  const view = await ctx.freeze();
  try {
    await scanPages(state, view, compaction, ctx);
  } finally {
    await view.close();
  }
}

async function scanPages(
  state: StoreState,
  view: FrozenView,
  { revision, mayBeDropped }: PageCompaction,
  ctx: JobContext,
): Promise<void> {
  const slicer = new TimeSlicer(ctx.clock, ctx.scheduler);
  const merger = new PageMerger(state, (main) => main <= revision && mayBeDropped(main));
  const iterator = view.iterate(buckets.keyMeta, { lt: encodeRevision(revision + 1, 0) });
  for await (const pages of entryBatches(iterator, PAGES_PER_READ)) {
    if (ctx.isCanceled()) return;
    for (const [key, page] of pages) {
      await waitForCheckpoint(state, ctx);
      merger.add(key, page);
      await slicer.pause();
    }
  }
  if (!ctx.isCanceled()) merger.flush();
}

async function waitForCheckpoint({ backend }: StoreState, ctx: JobContext): Promise<void> {
  const isBehind = backend.pendingBytes > COMPACTION_PENDING_BYTES_MAX;
  if (isBehind && !ctx.isCanceled()) await (await ctx.freeze()).close();
}

interface FilteredPage {
  /** The surviving entries. Adjacent entries share a chunk. */
  readonly chunks: readonly Uint8Array[];
  readonly bytes: number;
  /** Revision key of the first surviving entry, if any. */
  readonly firstKey: Uint8Array | undefined;
  readonly isChanged: boolean;
  readonly runs: readonly DroppedRun[];
  readonly droppedCount: number;
}

/** Adjacent records to delete. */
interface DroppedRun {
  readonly first: Uint8Array;
  lastMain: number;
  lastSub: number;
}

/** Collects the entries of adjacent pages and writes them as one page. */
class PageMerger {
  readonly #state: StoreState;
  readonly #mayBeDropped: MayBeDropped;
  readonly #meta = new KeyMetaReader();
  /** Keys of the pages being replaced. */
  #replaced: Uint8Array[] = [];
  #pages: FilteredPage[] = [];
  #bytes = 0;
  /** Number of records to delete when the pages are replaced. */
  #dropped = 0;
  /** The last run, unless a record has been kept since. */
  #run: DroppedRun | undefined;

  constructor(state: StoreState, mayBeDropped: MayBeDropped) {
    this.#state = state;
    this.#mayBeDropped = mayBeDropped;
  }

  add(key: Uint8Array, page: Uint8Array): void {
    const filtered = this.#filter(page);
    const canSkip = !filtered.isChanged && filtered.bytes > PAGE_BYTES_MAX / 2;
    const isFull = this.#bytes + filtered.bytes > PAGE_BYTES_MAX || this.#dropped > DROPPED_MAX;
    if (canSkip || isFull) this.flush();
    if (!canSkip) {
      this.#replaced.push(key);
      this.#pages.push(filtered);
      this.#bytes += filtered.bytes;
      this.#dropped += filtered.droppedCount;
    }
  }

  flush(): void {
    const pages = this.#pages;
    if (pages.length > 1 || pages.some(({ isChanged }) => isChanged)) this.#write(pages);
    this.#replaced = [];
    this.#pages = [];
    this.#bytes = 0;
    this.#dropped = 0;
  }

  #write(pages: readonly FilteredPage[]): void {
    const { backend } = this.#state;
    for (const key of this.#replaced) {
      backend.delete(buckets.keyMeta, key);
    }
    for (const { first, lastMain, lastSub } of pages.flatMap(({ runs }) => runs)) {
      backend.deleteRecords(first, encodeRevision(lastMain, lastSub));
    }
    const firstKey = pages.find((filtered) => filtered.firstKey !== undefined)?.firstKey;
    if (firstKey !== undefined) {
      const page = Buffer.concat(pages.flatMap(({ chunks }) => chunks));
      backend.put(buckets.keyMeta, firstKey, page);
    }
  }

  #filter(page: Uint8Array): FilteredPage {
    const meta = this.#meta;
    const chunks: Uint8Array[] = [];
    const runs: DroppedRun[] = [];
    let droppedCount = 0;
    let firstKey: Uint8Array | undefined;
    let chunkStart = 0;
    let isChanged = false;
    const endChunk = (end: number): void => {
      if (end > chunkStart) chunks.push(page.subarray(chunkStart, end));
    };
    meta.open(page);
    while (meta.next()) {
      if (this.#shouldKeep()) {
        firstKey ??= encodeRevision(meta.main, meta.sub);
        this.#run = undefined;
        continue;
      }
      endChunk(meta.start);
      chunkStart = meta.end;
      isChanged = true;
      if (!meta.isTombstone) {
        this.#state.corruptRecords.remove(meta.main, meta.sub);
        this.#addToRun(runs);
        droppedCount++;
      }
    }
    endChunk(page.length);
    const bytes = chunks.reduce((sum, chunk) => sum + chunk.length, 0);
    return { chunks, bytes, firstKey, isChanged, runs, droppedCount };
  }

  /** A run that continues on a new page overlaps its earlier part, so that the block between them is not rewritten. */
  #addToRun(runs: DroppedRun[]): void {
    const { main, sub } = this.#meta;
    if (this.#run === undefined || runs.length === 0) {
      const first = encodeRevision(this.#run?.lastMain ?? main, this.#run?.lastSub ?? sub);
      this.#run = { first, lastMain: main, lastSub: sub };
      runs.push(this.#run);
    }
    this.#run.lastMain = main;
    this.#run.lastSub = sub;
  }

  #shouldKeep(): boolean {
    const { main, sub } = this.#meta;
    return !this.#mayBeDropped(main) || this.#state.index.hasRevision(this.#meta.key, main, sub);
  }
}
