/**
 * Keeps the records that long reads come back to in memory. Lists are often repeated, and one whose values must be read
 * from the disk takes twice as long.
 *
 * A record is worth its memory if it is read again before many others have been read. So a list that would not fit is
 * left alone, however often it is repeated. One record of sixteen is remembered, and stands for its neighbours.
 */
import { KeyValue } from "@kvorum/proto";
import { bytesToKey } from "../lib/bytes.ts";
import type { KeyIndex } from "./index/key-index.ts";
import type { TreeIndex } from "./index/tree-index.ts";
import type { RecordCache } from "./record-cache.ts";

const SAMPLED_PART = 16;
/** The samples take about a megabyte. */
const SAMPLES_MAX = 2 ** 14;
/** Makes one number of a revision's two. Versions whose numbers are the same do little harm. */
const SUBS = 2 ** 12;

/** Tells which reads were under way at the same time: begins and ends of all reads are numbered. */
export interface LongRead {
  readonly begun: number;
  /** Infinity while it is under way. */
  ended: number;
  hasSample: boolean;
}

/** The last read of a version. */
interface Sample {
  readonly by: LongRead;
  /** Bytes that long reads had taken from the disk. */
  readonly bytes: number;
}

export class RepeatedReads {
  readonly #index: TreeIndex;
  readonly #cache: RecordCache;
  /** Bytes that long reads have taken from the disk. */
  #bytes = 0;
  /** By version, the oldest first. */
  readonly #samples = new Map<number, Sample>();
  #areRepeated = false;
  /** Begins and ends of reads so far. */
  #events = 0;

  constructor(index: TreeIndex, cache: RecordCache) {
    this.#index = index;
    this.#cache = cache;
  }

  /** The caller must `end` the read. */
  begin(): LongRead {
    return { begun: ++this.#events, ended: Infinity, hasSample: false };
  }

  end(read: LongRead): void {
    read.ended = ++this.#events;
  }

  /** Takes note of records that a long read has taken from the disk. */
  note(
    read: LongRead,
    mains: readonly number[],
    subs: readonly number[],
    records: readonly Uint8Array[],
  ): void {
    let sampled = 0;
    let repeated = 0;
    let shared = 0;
    for (const [at, main] of mains.entries()) {
      const sub = subs[at]!;
      // The first record is always sampled, because the first batch is small and has no earlier one to go by.
      if (read.hasSample && (main + sub) % SAMPLED_PART !== 0) continue;
      read.hasSample = true;
      sampled++;
      const version = main * SUBS + sub;
      const last = this.#samples.get(version);
      if (last !== undefined && last.by.ended > read.begun) {
        shared++;
        continue;
      }
      if (last !== undefined && this.#bytes - last.bytes <= this.#cache.listBytesMax) repeated++;
      this.#remember(version, { by: read, bytes: this.#bytes });
    }
    // Clients often ask for the same list at the same time, which does not tell whether they will come back to it.
    if (shared * 2 > sampled) return;
    for (const { length } of records) this.#bytes += length;
    // Few records may have no sample. They mostly belong to the same list as those before.
    if (sampled > 0) this.#areRepeated = repeated * 2 > sampled;
    if (this.#areRepeated) this.#keep(mains, subs, records);
  }

  #remember(version: number, sample: Sample): void {
    this.#samples.delete(version);
    this.#samples.set(version, sample);
    if (this.#samples.size <= SAMPLES_MAX) return;
    const [oldest] = this.#samples.keys();
    this.#samples.delete(oldest!);
  }

  #keep(mains: readonly number[], subs: readonly number[], records: readonly Uint8Array[]): void {
    for (const [at, record] of records.entries()) {
      const keepNewest = (_key: string, keyIndex: KeyIndex): void => {
        const isNewest = keyIndex.main === mains[at] && keyIndex.sub === subs[at];
        // Another read of the same list may have been quicker.
        const isKept = this.#cache.get(keyIndex) !== undefined;
        if (isNewest && !isKept) this.#cache.keepRepeated(keyIndex, record);
      };
      this.#index.change(bytesToKey(KeyValue.decode(record).key), keepNewest);
    }
  }
}
