/** Finds the changes to a key range in the index. The cost follows the keys in the range. */
import { partitionPoint } from "../../../base/lib/partition-point.ts";
import {
  type Meter,
  runSliced,
  type Slicer,
  sortInSteps,
  type Steps,
} from "../../../base/lib/steps.ts";
import type { KeyIndex } from "../index/key-index.ts";
import type { KeyGroup } from "../index/packed-leaf.ts";
import { scanStep, type Visitor } from "../index/scan.ts";
import type { StoreState } from "../store-state.ts";
import type { IndexedChange } from "./read-changes.ts";
import { INDEXED_CHANGE_BYTES } from "./watch-limits.ts";
import type { WatchedRange } from "./watcher.ts";

/** A scan takes this many versions of one key. */
const VERSIONS_MAX = 10_000;

export interface Search {
  readonly range: WatchedRange;
  /** It must be pinned. */
  readonly fromRevision: number;
  readonly throughRevision: number;
  /** The memory for the changes that are returned at once. */
  readonly bytesMax: number;
}

export interface FoundChanges {
  /** Whole revisions, oldest first. */
  readonly changes: readonly IndexedChange[];
  readonly throughRevision: number;
  /** Set if the next revision is too large to list. Its changes to the watched range are within these keys. */
  readonly large?: WatchedRange;
}

/** Returns only the lowest revisions if there are too many changes. */
export async function findInIndex(
  state: StoreState,
  search: Search,
  slicer: Slicer,
): Promise<FoundChanges> {
  const scan = new ChangeScan(search, slicer);
  const { end, isPoint } = search.range;
  for (let start: string | undefined = search.range.start; start !== undefined;) {
    start = scanStep(state.index, { start, end, isPoint }, scan, slicer);
    if (isPoint) break;
    await runSliced(scan.trim(), slicer);
    await slicer.pause();
  }
  const changes = await runSliced(scan.sorted(), slicer);
  const found = { changes, throughRevision: scan.throughRevision };
  return changes.length === 0 && scan.isTrimmed ? { ...found, large: search.range } : found;
}

/** Collects the changes from `#fromRevision` to `throughRevision`. Lowers `throughRevision` if there are too many. */
class ChangeScan implements Visitor {
  throughRevision: number;
  /** True if the changes of later revisions were dropped for lack of memory. */
  isTrimmed = false;
  readonly #fromRevision: number;
  readonly #meter: Meter;
  #changes: IndexedChange[] = [];
  readonly #bytesMax: number;
  #bytes = 0;

  constructor({ fromRevision, throughRevision, bytesMax }: Search, meter: Meter) {
    this.#meter = meter;
    this.#bytesMax = bytesMax;
    this.#fromRevision = fromRevision;
    this.throughRevision = throughRevision;
  }

  /** True if the group has no changes to collect. */
  trySkip({ maxRevision }: KeyGroup): boolean {
    return maxRevision < this.#fromRevision || this.throughRevision < this.#fromRevision;
  }

  visit(key: string, keyIndex: KeyIndex, step: Meter): boolean {
    if (keyIndex.main < this.#fromRevision) return true;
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
    step.count(position - first);
    this.#bytes += (position - first) * (INDEXED_CHANGE_BYTES + key.length);
    return true;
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
