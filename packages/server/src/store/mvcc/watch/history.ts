/**
 * Reads the changes to a key range starting at a revision, oldest first, for watchers that lag far behind.
 *
 * `findChanges` finds the revisions, and their records are then read in order, in batches. A batch never splits a
 * revision, and a revision that is too large for one is only located.
 */
import { partitionPoint } from "../../../base/lib/partition-point.ts";
import { SlabArena } from "../../../base/lib/slab-arena.ts";
import { runSliced, type Slicer } from "../../../base/lib/steps.ts";
import type { Change } from "../change.ts";
import type { StoreState } from "../store-state.ts";
import { type ChangeRun, findRuns } from "./change-runs.ts";
import { type ChangeSource, findChanges } from "./find-changes.ts";
import type { FoundChanges } from "./index-changes.ts";
import { type IndexedChange, readChanges } from "./read-changes.ts";
import { INDEXED_CHANGE_BYTES } from "./watch-limits.ts";
import type { WatchedRange } from "./watcher.ts";

const SPAN_GROWTH = 4;
const BATCH_CHANGES_MAX = 500;
/** A slow client retains the runs of a revision, so a longer list is worth another scan that shortens it. */
const LISTED_BYTES_MAX = 512 * 1024;

export interface HistoryBatch {
  /** Oldest first. Their records are valid until the next batch is requested. */
  readonly changes: readonly Change[];
  /** All changes up to this revision are in this batch or an earlier one. */
  readonly throughRevision: number;
  /** Replaces `changes` if the batch is one large revision, which is `throughRevision`. */
  readonly runs?: readonly ChangeRun[];
}

export interface HistoryOptions {
  readonly slicer: Slicer;
  /** Changes above this revision get their previous versions. It must not have been removed by a compaction. */
  readonly previousAbove: number;
  readonly scanBytes: number;
  readonly batchBytes: number;
  /** The number of revisions to search first, if the caller is likely to stop after them. */
  readonly span?: number;
  /** Called before a batch is read, with its first revision. Returning false ends the read. */
  readonly isWanted?: (revision: number) => boolean;
  /** Overrides the choice of the cheaper source. */
  readonly source?: ChangeSource | undefined;
}

/** Holds records of the changes before the position `end`. The last ones may belong to the next batch. */
interface BatchArena {
  readonly memory: SlabArena;
  readonly end: number;
}

/**
 * `fromRevision` must not be compacted, and it stays pinned until the generator finishes. The last batch extends to the
 * revision that was current when the scan started, or to an earlier one if the history is long.
 */
export async function* readHistory(
  state: StoreState,
  range: WatchedRange,
  fromRevision: number,
  options: HistoryOptions,
): AsyncGenerator<HistoryBatch> {
  const { slicer } = options;
  const pinned = fromRevision > options.previousAbove ? fromRevision - 1 : fromRevision;
  const arenas: BatchArena[] = [];
  state.pins.pin(pinned);
  try {
    const { currentRevision } = state;
    let next = fromRevision;
    let bytesLeft = options.scanBytes;
    for (let span = options.span ?? Infinity; next <= currentRevision; span *= SPAN_GROWTH) {
      const throughRevision = Math.min(next + span - 1, currentRevision);
      const search = { range, fromRevision: next, throughRevision, bytesMax: options.scanBytes };
      for await (const found of findChanges(state, search, slicer, options.source)) {
        if (!(yield* readBatches(state, found, arenas, options))) return;
        yield { changes: [], throughRevision: found.throughRevision };
        next = found.throughRevision + 1;
        if (found.large !== undefined) {
          const view = { state, revision: next, meter: slicer };
          const runs = await runSliced(findRuns(view, found.large), slicer);
          yield { changes: [], throughRevision: next, runs };
        }
        // The pin delays compactions, and other watchers wait for their turn.
        bytesLeft -= getListBytes(found.changes);
        if (bytesLeft <= 0) return;
      }
      if (next <= throughRevision) return;
    }
  } finally {
    state.pins.unpin(pinned);
    for (const { memory } of arenas) memory.release();
  }
}

/** Returns false if the remaining batches are not wanted. */
async function* readBatches(
  state: StoreState,
  { changes: indexed, throughRevision }: FoundChanges,
  arenas: BatchArena[],
  { slicer, previousAbove, batchBytes, isWanted }: HistoryOptions,
): AsyncGenerator<HistoryBatch, boolean> {
  const sizeOf = (changes: readonly Change[]): number =>
    changes.reduce((sum, change) => sum + change.retainedBytes, 0);
  /** The changes from `start` on that have been read. */
  const read: Change[] = [];
  for (let start = 0; start < indexed.length;) {
    if (isWanted?.(indexed[start]!.main) === false) return false;
    const end = Math.min(start + BATCH_CHANGES_MAX, indexed.length);
    const arena = { memory: new SlabArena(state.slabs), end: 0 };
    arenas.push(arena);
    for (let bytesMax = batchBytes - sizeOf(read); start + read.length < end && bytesMax > 0;) {
      const options = { previousAbove, bytesMax, memory: arena.memory };
      const step = await readChanges(state, indexed.slice(start + read.length, end), options);
      const stepBytes = sizeOf(step);
      read.push(...step);
      bytesMax -= stepBytes;
      slicer.count(step.length, stepBytes);
      await slicer.pause();
    }
    arena.end = start + read.length;
    let bytes = 0;
    const overflow = read.find((change) => {
      bytes += change.retainedBytes;
      return bytes > batchBytes;
    });
    const cut = (overflow ?? indexed[start + read.length])?.main ?? Infinity;
    const first = indexed[start]!.main;
    const below = Math.max(cut, first + 1);
    const next = partitionPoint(indexed.length, (at) => indexed[at]!.main < below);
    if (cut > first) {
      const through = next === indexed.length ? throughRevision : indexed[next - 1]!.main;
      yield { changes: read.splice(0, next - start), throughRevision: through };
    } else {
      read.splice(0, next - start);
      const listed = indexed.slice(start, next);
      const runs =
        getListBytes(listed) > LISTED_BYTES_MAX
          ? await runSliced(
              findRuns({ state, revision: first, meter: slicer }, getBounds(listed)),
              slicer,
            )
          : listed.map(({ key, sub }) => ({ key, sub, count: 1 }));
      yield { changes: [], throughRevision: first, runs };
    }
    start = next;
    while (arenas.length > 0 && arenas[0]!.end <= start) arenas.shift()!.memory.release();
  }
  return true;
}

function getListBytes(changes: readonly IndexedChange[]): number {
  return changes.reduce((sum, { key }) => sum + INDEXED_CHANGE_BYTES + key.length, 0);
}

function getBounds(changes: readonly IndexedChange[]): WatchedRange {
  let [start, last] = [changes[0]!.key, ""];
  for (const { key } of changes) {
    if (key < start) start = key;
    if (key > last) last = key;
  }
  return { start, end: `${last}\0`, isPoint: false };
}
