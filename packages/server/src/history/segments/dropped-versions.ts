/** The versions that a compaction drops from the index, ordered by key and revision. */
import { ChunkedList, ChunkedNumberList } from "../../lib/chunked-list.ts";
import { sortRevisions } from "../../mvcc/compaction/sort-revisions.ts";
import type { StoreState } from "../../mvcc/store-state.ts";
import type { TimeSlicer } from "../../mvcc/time-slicer.ts";
import { type Gap, extendGap } from "./gaps.ts";
import { singleKey } from "./key-ranges.ts";
import { type Purge, findPurge, type Purges, purgesForKey } from "./purges.ts";
import { type VersionList, recordParts } from "./record-parts.ts";
import type { SegmentWriter } from "./segment-writer.ts";

export interface DroppedVersionsOptions {
  /** The latest compaction whose versions are already recorded. */
  readonly recordedTo: number;
  readonly purges: Purges;
}

export interface WriteContext {
  readonly slicer: TimeSlicer;
  readonly isCanceled: () => boolean;
}

export class DroppedVersions implements VersionList {
  readonly #options: DroppedVersionsOptions;
  readonly #keys = new ChunkedList<string>();
  readonly #mains = new ChunkedNumberList();
  /** Sub revision × 2, plus 1 for a tombstone. */
  readonly #subs = new ChunkedNumberList();
  /** The revision that replaced or deleted each version. */
  readonly #ends = new ChunkedNumberList();
  readonly #purged = new Map<Purge, Gap>();
  /** The revisions before `recordedTo` at which versions were written. */
  readonly #earlierMains = new ChunkedNumberList();
  /** Revisions of the current key as (main, sub) pairs, with sub encoded as in `#subs`. */
  #current: number[] = [];

  constructor(options: DroppedVersionsOptions) {
    this.#options = options;
  }

  /** Adds a revision of the current key. */
  readonly add = (main: number, sub: number, isDeletion: boolean): void => {
    this.#current.push(main, sub * 2 + (isDeletion ? 1 : 0));
  };

  /** Finishes the current key. `nextMain` is its oldest surviving revision, if any. */
  endKey(key: string, nextMain: number | undefined): void {
    const current = this.#current;
    const keyPurges = current.length === 0 ? [] : purgesForKey(this.#options.purges.all, key);
    for (let i = 0; i < current.length; i += 2) {
      const main = current[i]!;
      const sub = current[i + 1]!;
      const endedAt = current[i + 2] ?? nextMain ?? main;
      if (!this.#shouldRecord(keyPurges, main, sub % 2 === 1, endedAt)) continue;
      if (main < this.#options.recordedTo) this.#earlierMains.push(main);
      this.#keys.push(key);
      this.#mains.push(main);
      this.#subs.push(sub);
      this.#ends.push(endedAt);
    }
    this.#current = [];
  }

  get length(): number {
    return this.#keys.length;
  }

  mainAt(index: number): number {
    return this.#mains.at(index);
  }

  subAt(index: number): number {
    return Math.floor(this.#subs.at(index) / 2);
  }

  isDeletion(index: number): boolean {
    return this.#subs.at(index) % 2 === 1;
  }

  /** Returns the revisions before `recordedTo` at which versions were written, sorted. */
  earlierMains(pause: () => Promise<void>): Promise<Float64Array> {
    return sortRevisions(this.#earlierMains, pause);
  }

  /**
   * Writes all versions to a segment. A corrupt version is replaced by a tombstone and a gap; omitting it
   * would make the previous version look current. Returns early if the compaction is canceled.
   */
  async writeTo(
    writer: SegmentWriter,
    state: StoreState,
    { slicer, isCanceled }: WriteContext,
  ): Promise<void> {
    const pause = (): Promise<void> => slicer.pause();
    for (const gap of this.#purged.values()) writer.addGap(gap);
    for await (const part of recordParts(state, this, { pause })) {
      for (let index = part.start; index < part.end; index++) {
        const [key, main, sub] = [this.#keys.at(index), this.mainAt(index), this.subAt(index)];
        const record = part.recordAt(index);
        if (record === undefined) writer.addTombstone(key, main, sub);
        else writer.addPut(key, main, sub, record);
        if (record === undefined && !this.isDeletion(index)) {
          writer.addGap({ ...singleKey(key), from: main, to: this.#ends.at(index) });
        }
        if (!slicer.shouldYield) continue;
        await writer.maybeFlush();
        await slicer.pause();
        if (isCanceled()) return;
      }
    }
  }

  /** Reports whether the version belongs in the segment. Records a gap for a purged value. */
  #shouldRecord(
    keyPurges: readonly Purge[],
    main: number,
    isDeletion: boolean,
    endedAt: number,
  ): boolean {
    const { recordedTo } = this.#options;
    // The version may already be recorded if the process crashed during the compaction that dropped it.
    if (isDeletion) return main >= recordedTo && findPurge(keyPurges, main) === undefined;
    if (endedAt <= recordedTo) return false;
    const purge = findPurge(keyPurges, endedAt);
    if (purge === undefined) return true;
    this.#purged.set(purge, extendGap(this.#purged.get(purge), purge, main, endedAt));
    return false;
  }
}
