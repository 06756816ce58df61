/** Records the versions that one compaction drops, in a new segment. */
import type { Clock } from "../../env/env.ts";
import { ChunkedNumberList } from "../../lib/chunked-list.ts";
import type { MaybeYield } from "../../lib/key-order.ts";
import { readCompactRevision, writeCompactRevision } from "../../mvcc/compaction/compact-marks.ts";
import type {
  CompactionContext,
  CompactionJob,
  DroppedRevisionSink,
} from "../../mvcc/compaction/compaction.ts";
import { sortRevisions } from "../../mvcc/compaction/sort-revisions.ts";
import type { DropRevision } from "../../mvcc/index/key-index.ts";
import type { StoreState } from "../../mvcc/store-state.ts";
import { TimeSlicer } from "../../mvcc/time-slicer.ts";
import type { Backend } from "../../storage/backend.ts";
import { RevisionMetaPage } from "../revision-meta/revision-meta-page.ts";
import type { RevisionMetaStore } from "../revision-meta/revision-meta-store.ts";
import { DroppedVersions } from "./dropped-versions.ts";
import type { Purge, Purges } from "./purges.ts";
import type { Segment } from "./segment-reader.ts";
import type { SegmentWriter } from "./segment-writer.ts";
import type { Segments } from "./segments.ts";
import type { LockGuard } from "./upgradable-lock.ts";

const PAGE_REVISIONS = 8192;

const SLICE_KEYS = 512;

export interface CompactionRecorderOptions {
  readonly state: StoreState;
  readonly job: CompactionJob;
  readonly context: CompactionContext;
  readonly guard: LockGuard;
  readonly segments: Segments;
  /** Everything up to this revision is already recorded, or lost. */
  readonly recordedTo: number;
  readonly clock: Clock;
  readonly revisionMeta: RevisionMetaStore;
  readonly purges: Purges;
  /** Called when the index has dropped the versions. Never rejects. */
  readonly onDropped: () => Promise<void>;
}

export class CompactionRecorder implements DroppedRevisionSink {
  readonly needsRevisions: boolean;
  readonly add: DropRevision;
  readonly #options: CompactionRecorderOptions;
  readonly #versions: DroppedVersions;
  /** The purges that are applied to the segment. */
  readonly #appliedPurges: readonly Purge[];
  readonly #slicer: TimeSlicer;
  /** The segment after it is written and before it becomes visible to readers. */
  #segment: Segment | undefined;

  constructor(options: CompactionRecorderOptions) {
    const { recordedTo, purges, clock, context, job } = options;
    this.#options = options;
    this.needsRevisions = recordedTo < job.revision;
    this.#versions = new DroppedVersions({ recordedTo, purges });
    this.#appliedPurges = purges.all;
    this.#slicer = new TimeSlicer(clock, context.scheduler);
    this.add = this.#versions.add;
  }

  endKey(key: string, nextMain: number | undefined): void {
    this.#versions.endKey(key, nextMain);
  }

  async persist(): Promise<void> {
    const { segments, context, guard } = this.#options;
    try {
      if (this.needsRevisions) this.#segment = await this.#write();
      await guard.upgrade();
    } catch (error) {
      await guard.upgrade();
      if (!context.isCanceled()) {
        await segments.resetAfterError("failed to archive the history", error);
      }
    }
  }

  async commit(): Promise<void> {
    const { state, job, context, segments, revisionMeta, purges, onDropped } = this.#options;
    if (this.#segment !== undefined) segments.add(this.#segment);
    this.#segment = undefined;
    await onDropped();
    if (context.isCanceled()) return;
    writeRemovalMark(state.backend, job.revision);
    purges.removeCompacted(job.revision, this.#appliedPurges);
    await pruneRevisionMeta(revisionMeta, state, job.revision, this.#slicer);
  }

  async close(): Promise<void> {
    const { segments, guard } = this.#options;
    if (this.#segment !== undefined) await segments.discard(this.#segment);
    guard.release();
  }

  /** Resolves to undefined if the compaction is canceled. */
  #write(): Promise<Segment | undefined> {
    const {
      state,
      job,
      context,
      guard,
      segments,
      recordedTo: previous,
      clock,
      revisionMeta,
    } = this.#options;
    const { revision } = job;
    // Cap at the current time: a future timestamp would put all later segments in one merge window.
    const timeMs = Math.min(
      revisionMeta.highWaterFrom(revision) ?? Infinity,
      Math.floor(clock.wallMs()),
    );
    const span = { previous, revision, timeMs };
    const pause = (): Promise<void> => this.#slicer.pause();
    const write = async (writer: SegmentWriter): Promise<boolean> => {
      const { isCanceled } = context;
      await this.#versions.writeTo(writer, state, { slicer: this.#slicer, isCanceled });
      if (isCanceled()) return false;
      const mains = await this.#versions.earlierMains(pause);
      for await (const page of segmentRevisionMeta(revisionMeta, mains, span, pause)) {
        writer.addRevisionMeta(page);
        await pause();
      }
      return !context.isCanceled();
    };
    return segments.write(span, write, (work) => guard.exclusive(work));
  }
}

/**
 * Yields the revision metadata to store in a segment, because the store discards it. This covers all
 * revisions between the segment's two compactions (inclusive) and the earlier revisions at which its versions
 * were written (`mains`, sorted).
 */
async function* segmentRevisionMeta(
  revisionMeta: RevisionMetaStore,
  mains: Float64Array,
  { previous, revision }: { readonly previous: number; readonly revision: number },
  pause: MaybeYield,
): AsyncGenerator<RevisionMetaPage> {
  let page = new RevisionMetaPage();
  let next = 0;
  for (const source of revisionMeta.pagesUpTo(revision)) {
    for (
      let position = 0;
      position < source.length && source.mainAt(position) <= revision;
      position++
    ) {
      const main = source.mainAt(position);
      while (mains[next]! < main) next++;
      if (main < previous && mains[next] !== main) continue;
      if (page.length === PAGE_REVISIONS) {
        yield page;
        page = new RevisionMetaPage();
      }
      page.copy(source, position);
    }
    await pause();
  }
  if (page.length > 0) yield page;
}

/**
 * Prunes the metadata of revisions that have no version left in the store, once they make up about half of
 * the total. The compaction to `revision` must already have updated the index.
 */
async function pruneRevisionMeta(
  revisionMeta: RevisionMetaStore,
  state: StoreState,
  revision: number,
  slicer: TimeSlicer,
): Promise<void> {
  if (!revisionMeta.shouldPrune(state.keysTotal)) return;
  const mains = new ChunkedNumberList();
  let next: string | undefined = "";
  while (next !== undefined) {
    next = state.index.visitSlice(next, undefined, SLICE_KEYS, (_key, keyIndex) => {
      for (let position = keyIndex.positionAt(revision); position >= 0; position--) {
        mains.push(keyIndex.mainAt(position));
      }
    });
    await slicer.pause();
  }
  const pause = (): Promise<void> => slicer.pause();
  await revisionMeta.prune(await sortRevisions(mains, pause), revision, pause);
}

/**
 * The removal mark, stored under this `meta` key, is the latest compaction that has started to remove versions from the
 * store. If that compaction is retried and the history lacks the removed versions, they are lost. The versions left in
 * the store must then not be treated as the complete history.
 */
const REMOVAL_MARK_KEY = Buffer.from("removedToRev");

/** Returns 0 if no compaction has removed anything. */
export function readRemovalMark(backend: Backend): number {
  return readCompactRevision(backend, REMOVAL_MARK_KEY) ?? 0;
}

/** Call this before the compaction removes anything, so that no checkpoint contains a removal without the mark. */
export function writeRemovalMark(backend: Backend, revision: number): void {
  if (revision > readRemovalMark(backend)) {
    writeCompactRevision(backend, REMOVAL_MARK_KEY, revision);
  }
}
