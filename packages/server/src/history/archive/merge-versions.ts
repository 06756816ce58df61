import { Heap, type InHeap } from "../../lib/heap.ts";
import { compareVersions, type PastVersion } from "./past-version.ts";

const BATCH = 512;

export type Versions = AsyncGenerator<PastVersion[], void, void>;

/** Merges sources that are sorted by key and revision into one sorted stream of batches. */
export async function* mergeVersions(sources: readonly Versions[]): Versions {
  const heap = new Heap<Cursor>((a, b) => a.isBefore(b));
  try {
    for (const source of sources) {
      const cursor = new Cursor(source);
      if (await cursor.refill()) heap.push(cursor);
    }
    let batch: PastVersion[] = [];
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

class Cursor implements InHeap {
  place = 0;
  readonly #source: Versions;
  #versions: readonly PastVersion[] = [];
  #at = 0;

  constructor(source: Versions) {
    this.#source = source;
  }

  get isEmpty(): boolean {
    return this.#at === this.#versions.length;
  }

  isBefore(other: Cursor): boolean {
    const mine = this.#versions[this.#at]!;
    const others = other.#versions[other.#at]!;
    return mine.key === others.key ? compareVersions(mine, others) < 0 : mine.key < others.key;
  }

  take(): PastVersion {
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
