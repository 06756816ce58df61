/**
 * Reads the changes to a key range starting at a revision, oldest first, for watchers that lag far behind.
 *
 * One index scan over the range finds the revisions, and their records are then read in order, in batches. A
 * scan retains only the lowest revisions, so a longer history takes several scans. A
 * batch never splits a revision, and a revision that is too large for one is only located.
 */
import { partitionPoint } from "../../lib/partition-point.ts";
import { type Meter, sortInSteps, type Steps, runSliced, type Slicer } from "../../lib/steps.ts";
import type { Change } from "../change.ts";
import type { KeyIndex } from "../index/key-index.ts";
import type { KeyGroup } from "../index/packed-leaf.ts";
import type { StoreState } from "../store-state.ts";
import { type ChangeRun, findRuns } from "./change-runs.ts";
import { type IndexedChange, readChanges } from "./read-changes.ts";
import { INDEXED_CHANGE_BYTES } from "./watch-limits.ts";
import type { WatchedRange } from "./watcher.ts";

const KEYS_PER_SLICE = 256;
/** A scan takes this many versions of one key. */
const VERSIONS_MAX = 10_000;
const BATCH_CHANGES_MAX = 500;
/** A slow client retains the runs of a revision, so a longer list is worth another scan that shortens it. */
const LISTED_BYTES_MAX = 512 * 1024;

export interface HistoryBatch {
  /** Oldest first. */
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
  state.pins.pin(pinned);
  try {
    const scan = new ChangeScan(fromRevision, state.currentRevision, options);
    await scanIndex(state, range, scan, slicer);
    const indexed = await runSliced(scan.sorted(), slicer);
    yield* readBatches(state, range, indexed, options);
    yield { changes: [], throughRevision: scan.throughRevision };
    if (indexed.length === 0 && scan.isTrimmed) {
      const revision = scan.throughRevision + 1;
      const runs = await runSliced(findRuns({ state, revision, meter: slicer }, range), slicer);
      yield { changes: [], throughRevision: revision, runs };
    }
  } finally {
    state.pins.unpin(pinned);
  }
}

async function* readBatches(
  state: StoreState,
  range: WatchedRange,
  indexed: readonly IndexedChange[],
  { slicer, previousAbove, batchBytes }: HistoryOptions,
): AsyncGenerator<HistoryBatch> {
  const sizeOf = (changes: readonly Change[]): number =>
    changes.reduce((sum, change) => sum + change.retainedBytes, 0);
  /** The changes from `start` on that have been read. */
  const read: Change[] = [];
  for (let start = 0; start < indexed.length; ) {
    const end = Math.min(start + BATCH_CHANGES_MAX, indexed.length);
    while (start + read.length < end && sizeOf(read) < batchBytes) {
      const options = { previousAbove, bytesMax: batchBytes - sizeOf(read) };
      const step = await readChanges(state, indexed.slice(start + read.length, end), options);
      read.push(...step);
      slicer.count(step.length, sizeOf(step));
      await slicer.pause();
    }
    let bytes = 0;
    const overflow = read.find((change) => (bytes += change.retainedBytes) > batchBytes);
    const cut = (overflow ?? indexed[start + read.length])?.main ?? Infinity;
    const first = indexed[start]!.main;
    const below = Math.max(cut, first + 1);
    const next = partitionPoint(indexed.length, (at) => indexed[at]!.main < below);
    if (cut > first) {
      yield { changes: read.splice(0, next - start), throughRevision: indexed[next - 1]!.main };
    } else {
      read.splice(0, next - start);
      const listed = indexed.slice(start, next);
      const listBytes = listed.reduce((sum, { key }) => sum + INDEXED_CHANGE_BYTES + key.length, 0);
      const runs =
        listBytes > LISTED_BYTES_MAX
          ? await runSliced(findRuns({ state, revision: first, meter: slicer }, range), slicer)
          : listed.map(({ key, sub }) => ({ key, sub, count: 1 }));
      yield { changes: [], throughRevision: first, runs };
    }
    start = next;
  }
}

/** Collects the changes from `#fromRevision` to `throughRevision`. Lowers `throughRevision` if there are too many. */
class ChangeScan {
  throughRevision: number;
  /** True if the changes of later revisions were dropped for lack of memory. */
  isTrimmed = false;
  readonly #fromRevision: number;
  readonly #meter: Meter;
  #changes: IndexedChange[] = [];
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(fromRevision: number, throughRevision: number, options: HistoryOptions) {
    this.#meter = options.slicer;
    this.#bytesMax = options.scanBytes;
    this.#fromRevision = fromRevision;
    this.throughRevision = throughRevision;
  }

  /** True if the group has no changes to collect. */
  trySkip({ maxRevision }: KeyGroup): boolean {
    return maxRevision < this.#fromRevision || this.throughRevision < this.#fromRevision;
  }

  visit(key: string, keyIndex: KeyIndex): void {
    this.#meter.count(1);
    if (keyIndex.main < this.#fromRevision) return;
    const { length } = keyIndex;
    const first = partitionPoint(length, (at) => keyIndex.mainAt(at) < this.#fromRevision);
    if (length - first > VERSIONS_MAX) {
      this.throughRevision = Math.min(this.throughRevision, keyIndex.mainAt(first + VERSIONS_MAX));
    }
    let position = first;
    for (; position < length && keyIndex.mainAt(position) <= this.throughRevision; position++) {
      const [main, sub] = [keyIndex.mainAt(position), keyIndex.subAt(position)];
      this.#changes.push({ key, main, sub, version: keyIndex.versionAt(position) });
    }
    this.#meter.count(position - first);
    this.#bytes += (position - first) * (INDEXED_CHANGE_BYTES + key.length);
  }

  /** Drops the highest revisions if there are too many changes. Never splits a revision. */
  *trim(): Steps<void> {
    if (this.#bytes <= 2 * this.#bytesMax) return;
    const sorted = yield* this.sorted();
    this.#bytes = 0;
    for (const { key, main } of sorted) {
      this.#bytes += INDEXED_CHANGE_BYTES + key.length;
      if (this.#bytes <= this.#bytesMax) continue;
      this.#bytes = this.#bytesMax;
      this.throughRevision = main - 1;
      this.isTrimmed = true;
      break;
    }
    this.#changes = this.#truncate(sorted);
  }

  *sorted(): Steps<IndexedChange[]> {
    const compare = (a: IndexedChange, b: IndexedChange): number =>
      a.main - b.main || a.sub - b.sub;
    return this.#truncate(yield* sortInSteps(this.#changes, compare, this.#meter));
  }

  #truncate(sorted: IndexedChange[]): IndexedChange[] {
    sorted.length = partitionPoint(sorted.length, (at) => sorted[at]!.main <= this.throughRevision);
    return sorted;
  }
}

async function scanIndex(
  state: StoreState,
  range: WatchedRange,
  scan: ChangeScan,
  slicer: Slicer,
): Promise<void> {
  if (range.isPoint) {
    const keyIndex = state.index.get(range.start);
    if (keyIndex !== undefined) scan.visit(range.start, keyIndex);
    return;
  }
  const { index } = state;
  const visit = (key: string, keyIndex: KeyIndex): void => scan.visit(key, keyIndex);
  const trySkip = (keys: KeyGroup): boolean => scan.trySkip(keys);
  let next: string | undefined = range.start;
  while (next !== undefined) {
    next = index.visitSlice(next, range.end, KEYS_PER_SLICE, visit, trySkip);
    await runSliced(scan.trim(), slicer);
    await slicer.pause();
  }
}
