/** The versions that a compaction drops in one window, ordered by key and revision. */
import { ChunkedList, ChunkedNumberList } from "../../../base/lib/chunked-list.ts";
import type { MaybeYield } from "../../../base/lib/key-order.ts";
import { sortRevisions } from "../../mvcc/compaction/sort-revisions.ts";
import type { KeyIndex } from "../../mvcc/index/key-index.ts";
import { encodeRevision } from "../../mvcc/revision.ts";
import type { StoreState } from "../../mvcc/store-state.ts";
import type { TimeSlicer } from "../../../base/scheduler/time-slicer.ts";
import type { FileExtent } from "../../storage/engine.ts";
import { type Gap, extendGap } from "./gaps.ts";
import { singleKey } from "./key-ranges.ts";
import { type Purge, findPurge, purgesForKey } from "./purges.ts";
import { type RecordPart, type VersionList, recordParts } from "./record-parts.ts";
import type { RevisionWindow } from "./revision-window.ts";
import type { SegmentWriter } from "./segment-writer.ts";

/** Reading the clock for every version would cost as much as adding it. */
const VERSIONS_PER_CHECK = 128;
const SAMPLES_MAX = 64;

export interface DroppedVersionsOptions {
  readonly state: StoreState;
  readonly window: RevisionWindow;
  readonly purges: readonly Purge[];
  readonly slicer: TimeSlicer;
}

/** The blocks that a segment references instead of copying their records, by the index of the version. */
export type LinkedRecords = ReadonlyMap<number, FileExtent>;

export class DroppedVersions {
  readonly #options: DroppedVersionsOptions;
  readonly #pause: MaybeYield;
  readonly #keys = new ChunkedList<string>();
  readonly #mains = new ChunkedNumberList();
  readonly #subs = new ChunkedNumberList();
  readonly #created = new ChunkedNumberList();
  /** 0 for a tombstone. */
  readonly #versions = new ChunkedNumberList();
  /** The revision that replaced or deleted each version. */
  readonly #ends = new ChunkedNumberList();
  readonly #purged = new Map<Purge, Gap>();
  /** The revisions before the window at which versions were written. */
  readonly #earlierMains = new ChunkedNumberList();

  private constructor(options: DroppedVersionsOptions) {
    this.#options = options;
    this.#pause = () => options.slicer.pause();
  }

  /** Concurrent writes do not affect the result, because they only append to a key's revisions. */
  static async collect(options: DroppedVersionsOptions): Promise<DroppedVersions> {
    const { state, window, purges, slicer } = options;
    const dropped = new DroppedVersions(options);
    for (const keys of window.keys) {
      for (const key of keys) {
        const keyIndex = state.index.peek(key);
        if (keyIndex === undefined) continue;
        const keyPurges = purgesForKey(purges, key);
        const end = keyIndex.countCompactable(window.revision);
        for (let position = keyIndex.countCompactable(window.previous); position < end;) {
          dropped.#add(key, keyIndex, position, keyPurges);
          if (++position % VERSIONS_PER_CHECK === 0 && slicer.shouldYield) await slicer.pause();
        }
      }
      await slicer.pause();
    }
    return dropped;
  }

  /** Returns the revisions before the window at which versions were written, sorted. */
  earlierMains(): Promise<Float64Array> {
    return sortRevisions(this.#earlierMains, this.#pause);
  }

  /** Returns the revision by which half of the versions had ended, if there are any. */
  async medianEnd(): Promise<number | undefined> {
    return (await sortRevisions(this.#ends, this.#pause))[this.#ends.length >>> 1];
  }

  /** Finds the intact records that have a block of their own in a blob file, unless a sample suggests less than `bytesMin`. */
  async findLinkable(bytesMin: number): Promise<LinkedRecords> {
    const { slicer } = this.#options;
    const { length } = this.#keys;
    const linkable = new Map<number, FileExtent>();
    const step = Math.ceil(length / SAMPLES_MAX);
    let bytes = 0;
    for (let index = 0; index < length; index += step) {
      // A deleted key has a put and a tombstone, and an even step could meet only the tombstones.
      const put = this.#versions.at(index) === 0 ? Math.max(0, index - 1) : index;
      bytes += (this.#locate(put)?.length ?? 0) * step;
    }
    if (bytes < bytesMin) return linkable;
    for (let index = 0; index < length; index++) {
      const extent = this.#locate(index);
      if (extent !== undefined) linkable.set(index, extent);
      if (slicer.shouldYield) await slicer.pause();
    }
    // A link to a corrupt record would make the whole segment unreadable.
    for await (const part of this.#readRecords((index) => linkable.has(index))) {
      for (let index = part.start; index < part.end; index++) {
        if (part.recordAt(index) === undefined) linkable.delete(index);
      }
    }
    return linkable;
  }

  /**
   * Writes all versions to a segment. A corrupt version is replaced by a tombstone and a gap; omitting it
   * would make the previous version look current. Returns early if the compaction is canceled.
   */
  async writeTo(
    writer: SegmentWriter,
    linked: LinkedRecords,
    isCanceled: () => boolean,
  ): Promise<void> {
    const { slicer } = this.#options;
    const needsRecord = (index: number): boolean =>
      this.#versions.at(index) > 0 && !linked.has(index);
    for (const gap of this.#purged.values()) writer.addGap(gap);
    for await (const part of this.#readRecords(needsRecord)) {
      for (let next = part.start; next < part.end;) {
        next = this.#writeSlice(writer, part, next, linked);
        await writer.maybeFlush();
        await slicer.pause();
        if (isCanceled()) return;
      }
    }
  }

  #readRecords(needsRecord: VersionList["needsRecord"]): AsyncGenerator<RecordPart> {
    const { state } = this.#options;
    const versions: VersionList = {
      length: this.#keys.length,
      mainAt: (index) => this.#mains.at(index),
      subAt: (index) => this.#subs.at(index),
      needsRecord,
    };
    return recordParts(state, versions, { pause: this.#pause, slabs: state.slabs });
  }

  /** Returns the index at which to continue. */
  #writeSlice(
    writer: SegmentWriter,
    part: RecordPart,
    start: number,
    linked: LinkedRecords,
  ): number {
    const end = Math.min(part.end, start + VERSIONS_PER_CHECK);
    let index = start;
    for (; index < end && !writer.needsFlush; index++) {
      this.#write(writer, index, part.recordAt(index), linked.get(index));
    }
    return index;
  }

  #write(writer: SegmentWriter, index: number, record?: Uint8Array, link?: FileExtent): void {
    const key = this.#keys.at(index);
    const main = this.#mains.at(index);
    const sub = this.#subs.at(index);
    const version = this.#versions.at(index);
    if (record !== undefined) return writer.addPut(key, main, sub, record);
    if (link !== undefined) {
      return writer.addLinkedPut(
        key,
        { main, sub, created: this.#created.at(index), version },
        link,
      );
    }
    writer.addTombstone(key, main, sub);
    if (version === 0) return;
    this.#options.state.corruptRecords.add([{ key, main, sub }]);
    writer.addGap({ ...singleKey(key), from: main, to: this.#ends.at(index) });
  }

  #locate(index: number): FileExtent | undefined {
    const revision = encodeRevision(this.#mains.at(index), this.#subs.at(index));
    return this.#options.state.backend.locateRecord(revision);
  }

  /** Adds a version, or a gap in place of a purged value. */
  #add(key: string, keyIndex: KeyIndex, position: number, keyPurges: readonly Purge[]): void {
    const main = keyIndex.mainAt(position);
    const sub = keyIndex.subAt(position);
    const created = keyIndex.createdAt(position);
    const version = keyIndex.versionAt(position);
    const endedAt = version === 0 ? main : keyIndex.mainAt(position + 1);
    const purge = findPurge(keyPurges, endedAt);
    if (purge !== undefined) {
      if (version > 0) {
        this.#purged.set(purge, extendGap(this.#purged.get(purge), purge, main, endedAt));
      }
      return;
    }
    if (main < this.#options.window.previous) this.#earlierMains.push(main);
    this.#keys.push(key);
    this.#mains.push(main);
    this.#subs.push(sub);
    this.#created.push(created);
    this.#versions.push(version);
    this.#ends.push(endedAt);
  }
}
