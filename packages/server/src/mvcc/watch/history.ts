/**
 * Reads the changes to a key range starting at a revision, oldest first, for watchers that lag far behind.
 *
 * One index scan over the range finds the revisions, and their records are then read in order, in batches. A
 * scan retains only about `CHANGES_MAX` of the lowest revisions, so a longer history takes several scans. A
 * batch never splits a revision.
 */
import { EMPTY } from "../../lib/bytes.ts";
import { partitionPoint } from "../../lib/partition-point.ts";
import { type Meter, sortInSteps, type Steps, runSliced, type Slicer } from "../../lib/steps.ts";
import { Change } from "../change.ts";
import type { KeyIndex } from "../index/key-index.ts";
import type { KeyGroup } from "../index/packed-leaf.ts";
import type { StoreState } from "../store-state.ts";
import type { WatchedRange } from "./watcher.ts";

const KEYS_PER_SLICE = 256;
const CHANGES_MAX = 50_000;
/** A scan takes this many versions of one key. */
const VERSIONS_MAX = 10_000;
/** Records are read in steps of about `READ_BYTES`. Their sizes are unknown in advance, so the steps start small. */
const READ_CHANGES_MIN = 8;
const READ_CHANGES_MAX = 500;
const READ_BYTES = 1024 * 1024;

export interface HistoryBatch {
  /** Oldest first. */
  readonly changes: readonly Change[];
  /** All changes up to this revision are in this batch or an earlier one. */
  readonly throughRevision: number;
  /** The size of the records. */
  readonly bytes: number;
  /** True if the batch is one revision that fills a batch by itself. */
  readonly isLarge: boolean;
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
  range: WatchedRange,
  fromRevision: number,
  { slicer, withPrevious }: { readonly slicer: Slicer; readonly withPrevious: boolean },
): AsyncGenerator<HistoryBatch> {
  state.pins.pin(fromRevision);
  try {
    const scan = new ChangeScan(fromRevision, state.currentRevision, slicer);
    await scanIndex(state, range, scan, slicer);
    const indexed = await runSliced(scan.sorted(), slicer);
    let batch: HistoryBatch | undefined;
    for await (const part of readParts(state, indexed, withPrevious, slicer)) {
      if (batch === undefined || part.isLarge || isFull(batch)) {
        if (batch !== undefined) yield batch;
        batch = part;
      } else {
        const changes = [...batch.changes, ...part.changes];
        batch = { ...part, changes, bytes: batch.bytes + part.bytes };
      }
    }
    if (batch !== undefined) yield batch;
    yield { changes: [], throughRevision: scan.throughRevision, bytes: 0, isLarge: false };
  } finally {
    state.pins.unpin(fromRevision);
  }
}

function isFull({ changes, bytes }: Pick<HistoryBatch, "changes" | "bytes">): boolean {
  return changes.length >= READ_CHANGES_MAX || bytes >= READ_BYTES;
}

/** Yields the whole revisions that one step reads, or one revision that takes several steps. */
async function* readParts(
  state: StoreState,
  indexed: readonly IndexedChange[],
  withPrevious: boolean,
  slicer: Slicer,
): AsyncGenerator<HistoryBatch> {
  let stepChanges = READ_CHANGES_MIN;
  for (let start = 0; start < indexed.length; ) {
    const end = findBatchEnd(indexed, start, stepChanges);
    const isSingleRevision = indexed[start]!.main === indexed[end - 1]!.main;
    const changes: Change[] = [];
    let bytes = 0;
    while (start < end) {
      const step = indexed.slice(start, Math.min(end, start + stepChanges));
      const read = await readChanges(state, step, withPrevious);
      const stepBytes = read.reduce((sum, change) => sum + change.eventBytes(withPrevious), 0);
      changes.push(...read);
      bytes += stepBytes;
      start += step.length;
      const fitting = Math.ceil((step.length * READ_BYTES) / stepBytes);
      stepChanges = Math.min(fitting, 8 * stepChanges, READ_CHANGES_MAX);
      slicer.count(step.length, stepBytes);
      await slicer.pause();
    }
    const isLarge = isSingleRevision && isFull({ changes, bytes });
    yield { changes, throughRevision: changes.at(-1)!.main, bytes, isLarge };
  }
}

/** Collects the changes from `#fromRevision` to `throughRevision`. Lowers `throughRevision` if there are too many. */
class ChangeScan {
  throughRevision: number;
  readonly #fromRevision: number;
  readonly #meter: Meter;
  #changes: IndexedChange[] = [];
  #lengthMax = 2 * CHANGES_MAX;

  constructor(fromRevision: number, throughRevision: number, meter: Meter) {
    this.#meter = meter;
    this.#fromRevision = fromRevision;
    this.throughRevision = throughRevision;
  }

  /** True if the group has no changes to collect. */
  trySkip({ maxRevision }: KeyGroup): boolean {
    return maxRevision < this.#fromRevision;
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
  }

  /** Drops the highest revisions if there are too many changes. Never splits a revision. */
  *trim(): Steps<void> {
    if (this.#changes.length <= this.#lengthMax) return;
    const sorted = yield* this.sorted();
    this.throughRevision = sorted[CHANGES_MAX - 1]?.main ?? this.throughRevision;
    this.#changes = this.#truncate(sorted);
    this.#lengthMax = 2 * Math.max(CHANGES_MAX, this.#changes.length);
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

/** Returns the end of a batch of whole revisions: those that fit in `count` changes, or else the first one. */
function findBatchEnd(indexed: readonly IndexedChange[], start: number, count: number): number {
  const cut = indexed[start + count]?.main ?? Infinity;
  const below = Math.max(cut, indexed[start]!.main + 1);
  return partitionPoint(indexed.length, (at) => indexed[at]!.main < below);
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
