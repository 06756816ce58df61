import { partitionPoint } from "../../lib/partition-point.ts";

/** The latin1 keys from `first` up to and including `last`. */
export interface RecordRange {
  readonly first: string;
  readonly last: string;
}

/** The records to delete in a checkpoint. A compaction deletes long runs, which need no entry per record here. */
export class DeletedRanges {
  readonly #ranges: RecordRange[] = [];

  /** Sorted and disjoint. */
  get all(): readonly RecordRange[] {
    return this.#ranges;
  }

  add({ first, last }: RecordRange): void {
    const ranges = this.#ranges;
    const start = this.#countBelow(first);
    let end = start;
    for (
      let other = ranges[end];
      other !== undefined && other.first <= last;
      other = ranges[++end]
    ) {
      if (other.first < first) first = other.first;
      if (other.last > last) last = other.last;
    }
    ranges.splice(start, end - start, { first, last });
  }

  has(key: string): boolean {
    const range = this.#ranges[this.#countBelow(key)];
    return range !== undefined && range.first <= key;
  }

  #countBelow(key: string): number {
    const ranges = this.#ranges;
    // New ranges, and reads of recent records, are usually above all others.
    if (ranges.length === 0 || ranges.at(-1)!.last < key) return ranges.length;
    return partitionPoint(ranges.length, (index) => ranges[index]!.last < key);
  }
}
