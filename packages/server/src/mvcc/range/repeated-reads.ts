/**
 * The cache admission policy for large reads. Range reads are often repeated, and take twice as long if the values come
 * from disk.
 *
 * A record is cached only if it is read again before many others have been read. A range that does not fit in the cache
 * is therefore never cached. One record in 16 is sampled and represents its neighbors.
 */
import { KeyValue } from "@kvorum/proto";
import { bytesToKey } from "../../lib/bytes.ts";
import type { KeyIndex } from "../index/key-index.ts";
import type { TreeIndex } from "../index/tree-index.ts";
import type { RecordCache } from "../records/record-cache.ts";

const SAMPLE_INTERVAL = 16;
/** The samples take about a megabyte. */
const SAMPLES_MAX = 2 ** 14;
/** The multiplier that packs main and sub into one number. Collisions are mostly harmless. */
const SUB_REVISION_RANGE = 2 ** 12;

/** The start and end of a read on a logical clock, used to detect concurrent reads. */
export interface LargeRead {
  readonly started: number;
  /** Infinity while the read is in progress. */
  ended: number;
  hasSample: boolean;
}

/** The most recent read of a version. */
interface Sample {
  readonly reader: LargeRead;
  /** Total bytes that large reads had read from disk at that time. */
  readonly bytes: number;
}

export class RepeatedReads {
  readonly #index: TreeIndex;
  readonly #cache: RecordCache;
  /** Total bytes that large reads have read from disk. */
  #diskBytesRead = 0;
  /** Keyed by version, oldest first. */
  readonly #samples = new Map<number, Sample>();
  #isRepeating = false;
  /** Advances whenever a read starts or ends. */
  #logicalClock = 0;

  constructor(index: TreeIndex, cache: RecordCache) {
    this.#index = index;
    this.#cache = cache;
  }

  /** The caller must `end` the read. */
  begin(): LargeRead {
    return { started: ++this.#logicalClock, ended: Infinity, hasSample: false };
  }

  end(read: LargeRead): void {
    read.ended = ++this.#logicalClock;
  }

  /** Observes records that a large read fetched from disk, and caches them if they are read repeatedly. */
  observe(
    read: LargeRead,
    mains: readonly number[],
    subs: readonly number[],
    records: readonly Uint8Array[],
  ): void {
    let sampled = 0;
    let repeated = 0;
    let concurrent = 0;
    for (const [i, main] of mains.entries()) {
      const sub = subs[i]!;
      // Always sample the first record of a read. Its first batch is small and might otherwise have no sample.
      if (read.hasSample && (main + sub) % SAMPLE_INTERVAL !== 0) continue;
      read.hasSample = true;
      sampled++;
      const version = main * SUB_REVISION_RANGE + sub;
      const last = this.#samples.get(version);
      if (last !== undefined && last.reader.ended > read.started) {
        concurrent++;
        continue;
      }
      if (last !== undefined && this.#diskBytesRead - last.bytes <= this.#cache.growthBytesMax) {
        repeated++;
      }
      this.#addSample(version, { reader: read, bytes: this.#diskBytesRead });
    }
    // Concurrent reads of the same range are common and do not predict another read.
    if (concurrent * 2 > sampled) return;
    for (const { length } of records) this.#diskBytesRead += length;
    // A small batch may contain no sample. It usually belongs to the same range as the previous batch.
    if (sampled > 0) this.#isRepeating = repeated * 2 > sampled;
    if (this.#isRepeating) this.#admit(mains, subs, records);
  }

  #addSample(version: number, sample: Sample): void {
    this.#samples.delete(version);
    this.#samples.set(version, sample);
    if (this.#samples.size <= SAMPLES_MAX) return;
    const [oldest] = this.#samples.keys();
    this.#samples.delete(oldest!);
  }

  #admit(mains: readonly number[], subs: readonly number[], records: readonly Uint8Array[]): void {
    for (const [i, record] of records.entries()) {
      const cacheIfNewest = (_key: string, keyIndex: KeyIndex): void => {
        const isNewest = keyIndex.main === mains[i] && keyIndex.sub === subs[i];
        // A concurrent read of the same range may have cached it already.
        const isCached = this.#cache.get(keyIndex) !== undefined;
        if (isNewest && !isCached) this.#cache.putRepeated(keyIndex, record);
      };
      this.#index.update(bytesToKey(KeyValue.decode(record).key), cacheIfNewest);
    }
  }
}
