/** The versions that a compaction drops from the index, ordered by key and revision. */
import { LongList, LongNumbers } from "../../lib/long-list.ts";
import { sortedRevisions } from "../../mvcc/sorted-revisions.ts";
import type { StoreState } from "../../mvcc/store-state.ts";
import type { TurnSlicer } from "../../mvcc/turn.ts";
import { type Gap, widened } from "./gaps.ts";
import { singleKey } from "./key-ranges.ts";
import { type Purge, purgeOf, type Purges, purgesOf } from "./purges.ts";
import { type PlacedVersions, recordParts } from "./record-parts.ts";
import type { SegmentWriter } from "./segment-writer.ts";

export interface DroppedVersionsOptions {
  /** The latest compaction whose versions are already archived. */
  readonly keptTo: number;
  readonly purges: Purges;
}

export interface WriteTools {
  readonly slicer: TurnSlicer;
  readonly isAbandoned: () => boolean;
}

export class DroppedVersions implements PlacedVersions {
  readonly #options: DroppedVersionsOptions;
  readonly #keys = new LongList<string>();
  readonly #mains = new LongNumbers();
  /** Sub revision × 2, plus 1 for a tombstone. */
  readonly #subs = new LongNumbers();
  /** The revision that replaced or deleted each version. */
  readonly #ends = new LongNumbers();
  readonly #purged = new Map<Purge, Gap>();
  /** The revisions before `archivedTo` at which versions were written. */
  readonly #earlierMains = new LongNumbers();
  /** Revisions of the current key as (main, sub) pairs, with sub encoded as in `#subs`. */
  #open: number[] = [];

  constructor(options: DroppedVersionsOptions) {
    this.#options = options;
  }

  /** Adds a revision of the current key. */
  readonly add = (main: number, sub: number, isDeletion: boolean): void => {
    this.#open.push(main, sub * 2 + (isDeletion ? 1 : 0));
  };

  /** Finishes the current key. `nextMain` is its oldest surviving revision, if any. */
  endKey(key: string, nextMain: number | undefined): void {
    const open = this.#open;
    const ofKey = open.length === 0 ? [] : purgesOf(this.#options.purges.all, key);
    for (let at = 0; at < open.length; at += 2) {
      const main = open[at]!;
      const sub = open[at + 1]!;
      const endedAt = open[at + 2] ?? nextMain ?? main;
      if (!this.#admit(ofKey, main, sub % 2 === 1, endedAt)) continue;
      if (main < this.#options.keptTo) this.#earlierMains.push(main);
      this.#keys.push(key);
      this.#mains.push(main);
      this.#subs.push(sub);
      this.#ends.push(endedAt);
    }
    this.#open = [];
  }

  get length(): number {
    return this.#keys.length;
  }

  mainAt(place: number): number {
    return this.#mains.at(place);
  }

  subAt(place: number): number {
    return Math.floor(this.#subs.at(place) / 2);
  }

  isDeletion(place: number): boolean {
    return this.#subs.at(place) % 2 === 1;
  }

  /** Returns the revisions before `archivedTo` at which versions were written, sorted. */
  earlierMains(pause: () => Promise<void>): Promise<Float64Array> {
    return sortedRevisions(this.#earlierMains, pause);
  }

  /**
   * Writes all versions to a segment. A corrupt version is replaced by a tombstone and a gap; omitting it
   * would make the previous version look current. Returns early if the compaction is canceled.
   */
  async writeTo(
    writer: SegmentWriter,
    state: StoreState,
    { slicer, isAbandoned }: WriteTools,
  ): Promise<void> {
    const pause = (): Promise<void> => slicer.pause();
    for (const gap of this.#purged.values()) writer.addGap(gap);
    for await (const part of recordParts(state, this, { pause })) {
      for (let place = part.start; place < part.end; place++) {
        const [key, main, sub] = [this.#keys.at(place), this.mainAt(place), this.subAt(place)];
        const record = part.recordAt(place);
        if (record === undefined) writer.addTombstone(key, main, sub);
        else writer.addPut(key, main, sub, record);
        if (record === undefined && !this.isDeletion(place)) {
          writer.addGap({ ...singleKey(key), from: main, to: this.#ends.at(place) });
        }
        if (!slicer.isOver) continue;
        await writer.relieve();
        await slicer.pause();
        if (isAbandoned()) return;
      }
    }
  }

  /** Reports whether the version belongs in the segment. Records a gap for a purged value. */
  #admit(ofKey: readonly Purge[], main: number, isDeletion: boolean, endedAt: number): boolean {
    const { keptTo } = this.#options;
    // The version may already be archived if the process crashed during the compaction that dropped it.
    if (isDeletion) return main >= keptTo && purgeOf(ofKey, main) === undefined;
    if (endedAt <= keptTo) return false;
    const purge = purgeOf(ofKey, endedAt);
    if (purge === undefined) return true;
    this.#purged.set(purge, widened(this.#purged.get(purge), purge, main, endedAt));
    return false;
  }
}
