import { Heap, type HeapItem } from "../../lib/heap.ts";
import type { SegmentReader } from "./segment-reader.ts";

/** A version of a key, or a tombstone, without the value. */
export interface HistoryVersion {
  /** Latin1-encoded. */
  readonly key: string;
  readonly main: number;
  readonly sub: number;
  /** 0 for a tombstone. */
  readonly version: number;
  readonly created: number;
  /** Offset of the record in the segment's record stream. Meaningful only to that segment. */
  readonly recordStart: number;
  readonly recordBytes: number;
  /** Undefined if the version has not been compacted. */
  readonly segment: SegmentReader | undefined;
}

/** Orders versions by revision. */
export function compareVersions(a: HistoryVersion, b: HistoryVersion): number {
  return a.main - b.main || a.sub - b.sub;
}

const BATCH_SIZE = 512;

export type VersionStream = AsyncGenerator<HistoryVersion[], void, void>;

/** Merges sources that are sorted by key and revision into one sorted stream of batches. */
export async function* mergeVersions(sources: readonly VersionStream[]): VersionStream {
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
      if (batch.length === BATCH_SIZE) {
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
  readonly #source: VersionStream;
  #versions: readonly HistoryVersion[] = [];
  #position = 0;

  constructor(source: VersionStream) {
    this.#source = source;
  }

  get isEmpty(): boolean {
    return this.#position === this.#versions.length;
  }

  isBefore(other: Cursor): boolean {
    const left = this.#versions[this.#position]!;
    const right = other.#versions[other.#position]!;
    return left.key === right.key ? compareVersions(left, right) < 0 : left.key < right.key;
  }

  take(): HistoryVersion {
    return this.#versions[this.#position++]!;
  }

  /** Resolves to false when the source is exhausted. */
  async refill(): Promise<boolean> {
    const { value, done } = await this.#source.next();
    this.#versions = done === true ? [] : value;
    this.#position = 0;
    return !this.isEmpty;
  }
}
