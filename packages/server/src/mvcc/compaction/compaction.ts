/**
 * Compacts the store to revision N. Reads below N are rejected as soon as the compaction is applied. The
 * versions that only such reads need are removed later, in time slices, one compaction at a time:
 *
 * 1. Wait until no running read is pinned below N.
 * 2. Hash the versions up to N. Members compare these hashes.
 * 3. Record the revisions that are invisible to readers at ≥ N (`VersionRecorder`).
 * 4. Scan the index and drop them. Repack the index if that leaves it sparse.
 * 5. Scan the stored revisions up to N and drop those missing from the index (`compact-pages.ts`).
 * 6. Mark N as finished.
 *
 * Once `StoreState.lastRemoval` is set, step 4 skips the index's leaves that are older, and step 5 looks up only
 * the revisions that step 4 has touched.
 *
 * The marks in the meta bucket let a restart resume the compaction. Stored revisions are removed in ascending
 * order, so after a crash each key still has its newer revisions and a second scan gives the same result.
 */
import { reportFreedIndexBytes } from "../../env/index-buffers.ts";
import type { JobContext } from "../job-context.ts";
import { compactPages } from "./compact-pages.ts";
import { finishedCompactKey, writeCompactRevision } from "./compact-marks.ts";
import { CorruptRecordError } from "../records/corrupt-records.ts";
import { type CompactionHash, hashForCompaction } from "../hash.ts";
import { withPageRepair } from "../records/repair-pages.ts";
import type { KeyIndex } from "../index/key-index.ts";
import type { KeyGroup } from "../index/packed-leaf.ts";
import type { StoreState } from "../store-state.ts";
import { TimeSlicer } from "../time-slicer.ts";

const KEYS_PER_SLICE = 256;
const DROPPED_PER_SLICE = 8192;
const FILTER_BYTES_MAX = 1024 * 1024;

/** A set of main revisions in bounded memory. It can report a revision that was not added, but never misses one. */
class RevisionFilter {
  readonly #bits: Uint8Array;

  constructor(maxRevision: number) {
    this.#bits = new Uint8Array(
      Math.min(Math.floor(Math.max(maxRevision, 0) / 8) + 1, FILTER_BYTES_MAX),
    );
  }

  add(main: number): void {
    this.#bits[this.#byteOf(main)]! |= 1 << (main % 8);
  }

  mayHave(main: number): boolean {
    return (this.#bits[this.#byteOf(main)]! & (1 << (main % 8))) !== 0;
  }

  #byteOf(main: number): number {
    return Math.floor(main / 8) % this.#bits.length;
  }
}

export interface CompactionJob {
  readonly revision: number;
  readonly previousRevision: number;
  /**
   * True to compute a hash for members to compare. False if this compaction is resumed, or was requested before the
   * previous one finished.
   */
  readonly isHashed: boolean;
  /** True if resumed after a restart. The disk may then hold revisions that are missing from the index. */
  readonly isResumed?: boolean;
}

/** Records the versions that compactions drop. */
export interface VersionRecorder {
  /** Must be called before a compaction modifies the index. */
  begin(state: StoreState, job: CompactionJob, ctx: CompactionContext): Promise<VersionRecording>;
}

/** Records the revisions that one compaction will drop from the index. */
export interface VersionRecording {
  /**
   * Resolves when the index may drop them. Never rejects. `isVerified` is true if the checksums of all their records have
   * just been verified.
   */
  persist(isVerified: boolean): Promise<void>;
  /** Call after the index has dropped them. Resolves when their records may be deleted. Never rejects. */
  commit(): Promise<void>;
  /** Must always be called, even after an error. */
  close(): void;
}

export interface CompactionContext extends JobContext {
  readonly history?: VersionRecorder | undefined;
  /**
   * Called before the first stored version is removed. `maxRemovedKeyRevision` is the highest revision of any
   * key that was removed entirely, or 0 if there is none.
   */
  readonly beforeRemoval?: (revision: number, maxRemovedKeyRevision: number) => Promise<void>;
}

export interface CompactionResult {
  readonly hash: CompactionHash | undefined;
  readonly removed: number;
}

/** Resolves when all removals are in the backend; its next checkpoint makes them durable. */
export async function runCompaction(
  state: StoreState,
  job: CompactionJob,
  ctx: CompactionContext,
): Promise<CompactionResult> {
  await state.pins.waitForUnpinnedBelow(job.revision);
  const hash =
    job.isHashed && !ctx.isCanceled()
      ? await withPageRepair(state, ctx, () => hashBeforeCompaction(state, job, ctx))
      : undefined;
  const isVerified = hash !== undefined && state.corruptRecords.size === 0;
  const { removed, dropped, maxRemovedKeyRevision } = await recordAndCompactIndex(
    state,
    job,
    ctx,
    isVerified,
  );
  if (!ctx.isCanceled()) await ctx.beforeRemoval?.(job.revision, maxRemovedKeyRevision);
  if ((removed > 0 || job.isResumed === true) && !ctx.isCanceled()) {
    const isFirst = state.lastRemoval === 0;
    const mayBeDropped = (main: number): boolean => isFirst || dropped.mayHave(main);
    const compaction = { revision: job.revision, mayBeDropped };
    await withPageRepair(state, ctx, () => compactPages(state, compaction, ctx));
    if (!ctx.isCanceled()) state.lastRemoval = job.revision;
  }
  if (!ctx.isCanceled()) writeCompactRevision(state.backend, finishedCompactKey, job.revision);
  return { hash, removed };
}

async function hashBeforeCompaction(
  state: StoreState,
  job: CompactionJob,
  ctx: CompactionContext,
): Promise<CompactionHash | undefined> {
  const view = await ctx.freeze();
  try {
    const scope = {
      revision: job.revision,
      compactRevision: job.previousRevision,
      tombstonesAt: job.revision,
    };
    return await hashForCompaction(state, view, scope, ctx);
  } catch (error) {
    // This compaction produces no hash for members to compare. The corruption has already been logged.
    if (error instanceof CorruptRecordError) return undefined;
    throw error;
  } finally {
    await view.close();
  }
}

interface IndexCompaction {
  readonly removed: number;
  readonly dropped: RevisionFilter;
  /** The highest revision of any key that was removed entirely. */
  readonly maxRemovedKeyRevision: number;
}

async function recordAndCompactIndex(
  state: StoreState,
  job: CompactionJob,
  ctx: CompactionContext,
  isVerified: boolean,
): Promise<IndexCompaction> {
  const recording = await ctx.history?.begin(state, job, ctx);
  try {
    if (!ctx.isCanceled()) await recording?.persist(isVerified);
    const compaction = await compactIndex(state, job.revision, ctx);
    if (!ctx.isCanceled()) await recording?.commit();
    return compaction;
  } finally {
    recording?.close();
  }
}

/** Visits one slice of the keys that have revisions to drop. Returns the key to resume from, if any. */
function visitUncompacted(
  { index, lastRemoval }: StoreState,
  revision: number,
  start: string,
  visit: (key: string, keyIndex: KeyIndex) => void,
): string | undefined {
  const visitKey = (key: string, keyIndex: KeyIndex): void => {
    if (keyIndex.countCompactable(revision) > 0) visit(key, keyIndex);
  };
  const isUnchanged = ({ maxRevision }: KeyGroup): boolean => maxRevision < lastRemoval;
  return index.visitSlice(start, undefined, KEYS_PER_SLICE, visitKey, isUnchanged);
}

/** Removes from the index all revisions that readers at `revision` or above cannot see. */
export async function compactIndex(
  state: StoreState,
  revision: number,
  ctx: Pick<CompactionContext, "clock" | "scheduler" | "isCanceled">,
): Promise<IndexCompaction> {
  const slicer = new TimeSlicer(ctx.clock, ctx.scheduler);
  const heldBefore = heldBytes(state);
  let removed = 0;
  let maxRemovedKeyRevision = 0;
  const dropped = new RevisionFilter(revision);
  const onDrop = (main: number): void => {
    removed++;
    dropped.add(main);
  };
  let next: string | undefined = "";
  while (next !== undefined && !ctx.isCanceled()) {
    const changed: string[] = [];
    next = visitUncompacted(state, revision, next, (key) => void changed.push(key));
    const removedKeys: string[] = [];
    const removedMax = removed + DROPPED_PER_SLICE;
    const compact = (key: string, keyIndex: KeyIndex): void => {
      if (keyIndex.compact(revision, onDrop, removedMax - removed)) return;
      maxRemovedKeyRevision = Math.max(maxRemovedKeyRevision, keyIndex.main);
      removedKeys.push(key);
    };
    for (const key of changed) {
      state.index.update(key, compact);
      if (removed < removedMax) continue;
      // This key may have more revisions to drop.
      next = key;
      break;
    }
    for (const key of removedKeys) state.index.delete(key);
    await slicer.pause();
  }
  await state.index.repack(slicer, ctx.isCanceled);
  reportFreedIndexBytes(heldBefore - heldBytes(state));
  return { removed, dropped, maxRemovedKeyRevision };
}

function heldBytes({ index }: StoreState): number {
  const { allocatedBytes, heapBytes, cacheBytes } = index.memory;
  return allocatedBytes + heapBytes + cacheBytes;
}
