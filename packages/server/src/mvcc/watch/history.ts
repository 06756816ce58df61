/**
 * Reads the changes to a key range starting at a revision, oldest first, for watchers that lag far behind.
 *
 * One index scan over the range finds the revisions, and their records are then read in order, in batches. A
 * scan retains only about `CHANGES_MAX` of the lowest revisions, so a longer history takes several scans. A
 * batch never splits a revision.
 */
import type { Clock } from "../../env/env.ts";
import { EMPTY } from "../../lib/bytes.ts";
import { Change } from "../change.ts";
import type { KeyIndex } from "../index/key-index.ts";
import type { KeyGroup } from "../index/packed-leaf.ts";
import type { StoreState } from "../store-state.ts";
import { TimeSlicer } from "../time-slicer.ts";

const KEYS_PER_SLICE = 1000;
const CHANGES_MAX = 50_000;
/** Minimum number of changes per batch, except for the last batch. */
const BATCH_CHANGES = 500;

export interface HistoryRange {
  readonly start: string;
  readonly end: string | undefined;
  readonly isPoint: boolean;
}

export interface HistoryBatch {
  /** Oldest first. */
  readonly changes: readonly Change[];
  /** All changes up to this revision are in this batch or an earlier one. */
  readonly throughRevision: number;
}

interface IndexedChange {
  readonly key: string;
  readonly main: number;
  readonly sub: number;
  /** 0 for a deletion. */
  readonly version: number;
}

/**
 * `fromRevision` must not be compacted, and it stays pinned until the generator finishes. The last batch extends to the
 * revision that was current when the scan started, or to an earlier one if the history is long.
 */
export async function* readHistory(
  state: StoreState,
  range: HistoryRange,
  fromRevision: number,
  { clock, withPrevious }: { readonly clock: Clock; readonly withPrevious: boolean },
): AsyncGenerator<HistoryBatch> {
  state.pins.pin(fromRevision);
  try {
    const slicer = new TimeSlicer(clock);
    const scan = new ChangeScan(fromRevision, state.currentRevision);
    await scanIndex(state, range, scan, slicer);
    const indexed = scan.sorted();
    let start = 0;
    while (start < indexed.length) {
      const end = findBatchEnd(indexed, start);
      const changes = await readChanges(state, indexed.slice(start, end), withPrevious);
      yield { changes, throughRevision: changes.at(-1)!.main };
      start = end;
      await slicer.pause();
    }
    yield { changes: [], throughRevision: scan.throughRevision };
  } finally {
    state.pins.unpin(fromRevision);
  }
}

/** Collects the changes from `#fromRevision` to `throughRevision`. Lowers `throughRevision` if there are too many. */
class ChangeScan {
  throughRevision: number;
  readonly #fromRevision: number;
  #changes: IndexedChange[] = [];
  #lengthMax = 2 * CHANGES_MAX;

  constructor(fromRevision: number, throughRevision: number) {
    this.#fromRevision = fromRevision;
    this.throughRevision = throughRevision;
  }

  /** True if the group has no changes to collect. */
  trySkip({ maxRevision }: KeyGroup): boolean {
    return maxRevision < this.#fromRevision;
  }

  visit(key: string, keyIndex: KeyIndex): void {
    if (keyIndex.main < this.#fromRevision) return;
    for (let position = keyIndex.length - 1; position >= 0; position--) {
      const main = keyIndex.mainAt(position);
      if (main < this.#fromRevision) return;
      if (main <= this.throughRevision) {
        const sub = keyIndex.subAt(position);
        this.#changes.push({ key, main, sub, version: keyIndex.versionAt(position) });
      }
    }
  }

  /** Drops the highest revisions if there are too many changes. Never splits a revision. */
  trim(): void {
    if (this.#changes.length > this.#lengthMax) {
      const sorted = this.sorted();
      this.throughRevision = sorted[CHANGES_MAX - 1]!.main;
      this.#changes = sorted.filter(({ main }) => main <= this.throughRevision);
      this.#lengthMax = 2 * Math.max(CHANGES_MAX, this.#changes.length);
    }
  }

  sorted(): IndexedChange[] {
    return this.#changes.sort((a, b) => a.main - b.main || a.sub - b.sub);
  }
}

async function scanIndex(
  state: StoreState,
  range: HistoryRange,
  scan: ChangeScan,
  slicer: TimeSlicer,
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
    scan.trim();
    await slicer.pause();
  }
}

/** Returns the end of the batch that starts at `start`, rounded up to a whole revision. */
function findBatchEnd(indexed: readonly IndexedChange[], start: number): number {
  let end = Math.min(start + BATCH_CHANGES, indexed.length);
  while (end < indexed.length && indexed[end]!.main === indexed[end - 1]!.main) {
    end++;
  }
  return end;
}

async function readChanges(
  state: StoreState,
  indexed: readonly IndexedChange[],
  withPrevious: boolean,
): Promise<Change[]> {
  const puts = indexed.filter(({ version }) => version > 0);
  const toRead: { main: number; sub: number }[] = puts.map(({ main, sub }) => ({ main, sub }));
  const previous = withPrevious ? indexed.map((change) => findPreviousVersion(state, change)) : [];
  for (const revision of previous) {
    if (revision !== undefined) toRead.push(revision);
  }
  const records = await state.readRecords(
    toRead.map(({ main }) => main),
    toRead.map(({ sub }) => sub),
  );
  let nextPut = 0;
  let nextPrevious = puts.length;
  return indexed.map(({ key, main, sub, version }, i) => {
    const record = version > 0 ? records[nextPut++] : undefined;
    const isCorrupt = version > 0 && record === undefined;
    const change = new Change(key, main, sub, isCorrupt ? EMPTY : record, version === 1);
    if (isCorrupt) change.corruption = state.corruptRecords.report({ key, main, sub });
    const prevRevision = previous[i];
    if (withPrevious) {
      const previousRecord = prevRevision === undefined ? undefined : records[nextPrevious++];
      change.setPrevious(previousRecord);
      if (prevRevision !== undefined && previousRecord === undefined) {
        change.previousCorruption = state.corruptRecords.report({ key, ...prevRevision });
      }
    }
    return change;
  });
}

/** Returns the version before a change, unless it is compacted. */
function findPreviousVersion(
  state: StoreState,
  { key, main, version }: IndexedChange,
): { main: number; sub: number } | undefined {
  const keyIndex = state.index.get(key);
  if (version === 1 || keyIndex === undefined || main - 1 < state.compactRevision) return undefined;
  const position = keyIndex.livePositionAt(main - 1);
  return position < 0
    ? undefined
    : { main: keyIndex.mainAt(position), sub: keyIndex.subAt(position) };
}
