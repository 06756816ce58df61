import { Heap, type HeapItem } from "../../lib/heap.ts";
import { compareVersions, type HistoryVersion } from "./history-version.ts";

const BATCH = 512;

export type Versions = AsyncGenerator<HistoryVersion[], void, void>;

/** Merges sources that are sorted by key and revision into one sorted stream of batches. */
export async function* mergeVersions(sources: readonly Versions[]): Versions {
  const heap = new Heap<Cursor>((a, b) => a.isBefore(b));
  try {
    for (const source of sources) {
      const cursor = new Cursor(source);
      if (await cursor.refill()) heap.push(cursor);
    }
    let batch: HistoryVersion[] = [];
    for (let cursor = heap.pop(); cursor !== undefined; cursor = heap.pop()) {
      batch.push(cursor.take());
      if (!cursor.isEmpty || (await cursor.refill())) heap.push(cursor);
      if (batch.length === BATCH) {
        yield batch;
        batch = [];
      }
    }
    if (batch.length > 0) yield batch;
  } finally {
    for (const source of sources) await source.return();
  }
}

class Cursor implements HeapItem {
  heapIndex = 0;
  readonly #source: Versions;
  #versions: readonly HistoryVersion[] = [];
  #at = 0;

  constructor(source: Versions) {
    this.#source = source;
  }

  get isEmpty(): boolean {
    return this.#at === this.#versions.length;
  }

  isBefore(other: Cursor): boolean {
    const left = this.#versions[this.#at]!;
    const right = other.#versions[other.#at]!;
    return left.key === right.key ? compareVersions(left, right) < 0 : left.key < right.key;
  }

  take(): HistoryVersion {
    return this.#versions[this.#at++]!;
  }

  /** Resolves to false when the source is exhausted. */
  async refill(): Promise<boolean> {
    const { value, done } = await this.#source.next();
    this.#versions = done === true ? [] : value;
    this.#at = 0;
    return !this.isEmpty;
  }
}
