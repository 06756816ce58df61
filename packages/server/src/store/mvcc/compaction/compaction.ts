/**
 * Compacts the store to revision N. Reads below N are rejected as soon as the compaction is applied. The
 * versions that only such reads need are removed later, in time slices, one compaction at a time:
 *
 * 1. Wait until no running read is pinned below N.
 * 2. Read the checksums of the records that no earlier compaction has covered (`incremental-hash.ts`).
 * 3. Record the revisions that are invisible to readers at ≥ N (`VersionRecorder`).
 * 4. Drop them from the index (`compact-index.ts`).
 * 5. Drop them from the store (`compact-pages.ts`). This also yields the hash, which members compare.
 * 6. Mark N as finished.
 *
 * The first compaction of a loaded state compares all stored versions with the index. Later ones visit only the keys
 * and pages that have changed.
 *
 * Removing the versions while the entry is applied would stop the member for as long as the store is large. Deferring it is
 * safe because of these invariants, with finished ≤ retained ≤ compact ≤ current revision:
 *
 * - Whether a read is rejected depends only on the compact revision, which apply sets. So members agree on every result, however
 *   far their removals have come.
 * - No version that a running read needs is removed. A read that yields pins its revision first, and new pins are at or
 *   above N, so step 1 ends, and need not be repeated.
 * - The index drops a version before the store does, so it never points to a missing record.
 * - The marks in the meta bucket are checkpointed with the removals, and let a restart resume the compaction. Stored
 *   revisions are removed in ascending order, so after a crash each key still has its newer revisions, and a second scan
 *   gives the same result. In the other order, a removed tombstone would bring its key back.
 * - A compaction works on the `StoreState` that it started with, and stops once a snapshot has replaced that.
 */
import { type CompactionHash, hashForCompaction, keepsAnyVersion } from "../hash.ts";
import { type JobContext, withView } from "../job-context.ts";
import { CorruptRecordError } from "../records/corrupt-records.ts";
import { withPageRepair } from "../records/repair-pages.ts";
import type { StoreState } from "../store-state.ts";
import { TimeSlicer } from "../../../base/scheduler/time-slicer.ts";
import { compactIndex, type IndexCompaction } from "./compact-index.ts";
import {
  bumpedRevisionKey,
  finishedCompactKey,
  readCompactRevision,
  writeCompactRevision,
} from "./compact-marks.ts";
import { compactPages } from "./compact-pages.ts";
import { IncrementalHash, loadChecksums } from "./incremental-hash.ts";

export interface CompactionJob {
  readonly revision: number;
  readonly previousRevision: number;
  /**
   * True to compute a hash for members to compare. False if this compaction is resumed, or was requested before the
   * previous one finished.
   */
  readonly isHashed: boolean;
}

/** Records the versions that compactions drop. */
export interface VersionRecorder {
  /** Must be called before a compaction modifies the index. */
  begin(state: StoreState, job: CompactionJob, ctx: CompactionContext): Promise<VersionRecording>;
}

/** Records the revisions that one compaction will drop from the index. */
export interface VersionRecording {
  /** Resolves when the index may drop them. Never rejects. */
  persist(): Promise<void>;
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
  let hash =
    job.isHashed && !ctx.isCanceled()
      ? await withPageRepair(state, ctx, () => startHash(state, job, ctx))
      : undefined;
  const summaries = state.pages;
  const { removed, dropped, maxRemovedKeyRevision } = await recordAndCompactIndex(state, job, ctx);
  if (!ctx.isCanceled()) await ctx.beforeRemoval?.(job.revision, maxRemovedKeyRevision);
  if (!ctx.isCanceled()) {
    await withPageRepair(state, ctx, () => {
      // A repair replaces the summaries, and may have removed versions that the hash covers.
      const isRepaired = state.pages !== summaries;
      if (isRepaired && hash instanceof IncrementalHash) hash = undefined;
      const compaction = {
        revision: job.revision,
        dropped: isRepaired ? undefined : dropped,
        mergesPages: removed > 0,
        hash: hash instanceof IncrementalHash ? hash : undefined,
      };
      return compactPages(state, compaction, ctx);
    });
  }
  if (ctx.isCanceled()) return { hash: undefined, removed };
  state.lastRemoval = job.revision;
  writeCompactRevision(state.backend, finishedCompactKey, job.revision);
  return { hash: hash instanceof IncrementalHash ? hash.result : hash, removed };
}

/**
 * Hashes the records themselves if one of them is corrupt, if memory is short, or if the compaction keeps no version,
 * for which etcd has another rule.
 */
async function startHash(
  state: StoreState,
  { revision, previousRevision }: CompactionJob,
  ctx: CompactionContext,
): Promise<IncrementalHash | CompactionHash | undefined> {
  const scope = { revision, compactRevision: previousRevision, tombstonesAt: revision };
  const isIncremental =
    state.corruptRecords.size === 0 &&
    (await keepsAnyVersion(state, scope, new TimeSlicer(ctx.clock, ctx.scheduler))) &&
    (await loadChecksums(state, revision, ctx));
  if (ctx.isCanceled()) return undefined;
  if (isIncremental) {
    const bumpedRevision = readCompactRevision(state.backend, bumpedRevisionKey);
    return new IncrementalHash(revision, previousRevision, bumpedRevision);
  }
  try {
    return await withView(ctx, (view) => hashForCompaction(state, view, scope, ctx));
  } catch (error) {
    // This compaction produces no hash for members to compare. The corruption has already been logged.
    if (error instanceof CorruptRecordError) return undefined;
    throw error;
  }
}

async function recordAndCompactIndex(
  state: StoreState,
  job: CompactionJob,
  ctx: CompactionContext,
): Promise<IndexCompaction> {
  const recording = await ctx.history?.begin(state, job, ctx);
  try {
    if (!ctx.isCanceled()) await recording?.persist();
    const compaction = await compactIndex(state, job.revision, ctx);
    if (!ctx.isCanceled()) await recording?.commit();
    return compaction;
  } finally {
    recording?.close();
  }
}
