/**
 * Keeps what compactions drop, in one segment for each compaction. The oldest segments go when they are older than
 * the retention, when all together are too large, or when the disk is nearly full.
 *
 *     compactions       100        200        300          300 is what clients of etcd's API see as compacted
 *     segments        ←─┤ 0–100 ├──┤ 100–200 ├──┤ 200–300
 *     after a while                ┤ 100–200 ├──┤ 200–300   the history reaches back to revision 100
 *
 * A segment has all versions that were replaced or deleted after one compaction, up to the next. So those that a
 * reader at revision R can see are in the segments above R, and in the store.
 *
 * A segment is durable before the compaction removes anything from the index or the store. Readers are answered while it
 * is written, and wait only while the index changes. A compaction that begins again after a crash leaves out what is kept
 * already. Whatever goes wrong here costs history, and never stops the member.
 */
import type { Clock, Log } from "../../env/env.ts";
import type { FileSystem } from "../../env/file-system.ts";
import { createDeferred } from "../../lib/deferred.ts";
import type {
  CompactionJob,
  CompactionTools,
  DroppedRevisions,
  VersionKeeper,
} from "../../mvcc/compaction.ts";
import type { StoreState } from "../../mvcc/store-state.ts";
import { type Foreground, TurnSlicer } from "../../mvcc/turn.ts";
import type { Backend } from "../../storage/backend.ts";
import type { Origins } from "../origins/origins.ts";
import {
  CHUNK_BYTES,
  fetchSegment,
  type OfferedSegment,
  type SegmentSource,
  type Transfer,
  unlessAborted,
} from "./backfill.ts";
import { joinable } from "./chain.ts";
import { KeptCompaction } from "./kept-compaction.ts";
import type { Purge, Purges } from "./purges.ts";
import { noteRemoval, readRemoval } from "./removal-mark.ts";
import { joinSegments, type LaterChange } from "./rewrite-segments.ts";
import { SegmentFiles } from "./segment-files.ts";
import { type Segment, SegmentReader } from "./segment-reader.ts";
import { type ArchiveLimits, Segments } from "./segments.ts";
import { Turns } from "./turns.ts";

export interface ArchiveOptions {
  readonly fs: FileSystem;
  readonly clock: Clock;
  readonly log?: Log | undefined;
  readonly directory: string;
  /** A function, because they may change at any time. */
  readonly limits: () => ArchiveLimits;
  readonly origins: () => Origins;
  readonly purges: () => Purges;
}

/** Time between looks for segments that may go. */
const TICK_MS = 10_000;

/** 0 if there was no compaction. */
export interface CompactionMarks {
  readonly finished: number;
  /** The last one that was begun. */
  readonly scheduled: number;
}

export class Archive implements VersionKeeper {
  readonly #options: ArchiveOptions;
  readonly #files: SegmentFiles;
  readonly #segments: Segments;
  /** Readers see each version either in the index or in a segment, never in both or neither. */
  readonly #turns = new Turns();
  readonly #started = createDeferred<void>();
  /** Resolves when readers may enter for the first time. */
  readonly #readable = createDeferred<void>();
  /** The newest compaction that has changed the index. */
  #compactedTo = 0;
  #tickedMs = -Infinity;
  #isReadable = false;
  /** Settles when a join or a backfill has ended. No purge runs meanwhile, or else what it removes could come back. */
  #rewriting: Promise<unknown> | undefined = undefined;
  #backfill: AbortController | undefined = undefined;
  /** Settles when the segments have lost what all purges so far remove; undefined if they have. */
  #purging: Promise<unknown> | undefined = undefined;
  #purgeCount = 0;

  constructor(options: ArchiveOptions) {
    const { fs, directory } = options;
    this.#options = options;
    this.#files = new SegmentFiles(fs, directory);
    this.#segments = new Segments({ ...options, files: this.#files });
  }

  /** Changes when a reader's view is outdated. */
  get version(): number {
    return this.#segments.version;
  }

  /** The newest compaction that has changed the index; 0 if there was none. */
  get compactedTo(): number {
    return this.#compactedTo;
  }

  /** The oldest revision that can be read. */
  get reach(): number {
    return this.#segments.all[0]?.previous ?? this.#compactedTo;
  }

  /** Purges whose versions may still be in the store. */
  get purges(): readonly Purge[] {
    return this.#options.purges().all;
  }

  /** Rises with each purge, and with each received snapshot, which may contain some. */
  get purgeCount(): number {
    return this.#purgeCount;
  }

  /** Bytes on disk. */
  get bytes(): number {
    return this.#segments.all.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /** Runs `work` while neither segments nor the index lose anything. The segments have no version of an earlier purge. */
  async read<T>(work: () => Promise<T>): Promise<T> {
    await this.#readable.promise;
    for (;;) {
      await this.#purging;
      // Another purge may arrive while the reader waits for its turn.
      const done = await this.#turns.read(async () =>
        this.#purging === undefined ? { result: await work() } : undefined,
      );
      if (done !== undefined) return done.result;
    }
  }

  readers(): SegmentReader[] {
    return this.#segments.all.map((segment) => new SegmentReader(this.#options.fs, segment));
  }

  /**
   * To be called when the member has accepted its data directory; compactions wait for it. Readers wait until the index
   * is `settled`: until then it may have versions that the store has not, or lack some. Never rejects.
   */
  async start(
    { backend, currentRevision, index }: Pick<StoreState, "backend" | "currentRevision" | "index">,
    { finished, scheduled }: CompactionMarks,
    settled: Promise<void>,
  ): Promise<void> {
    this.#compactedTo = finished;
    try {
      // The first release, which notes no authors, may have begun to remove what it dropped.
      const isForeign = this.#options.origins().find(currentRevision) === undefined;
      if (scheduled > finished && isForeign) noteRemoval(backend, scheduled);
      // A snapshot that arrives meanwhile removes the files only afterwards.
      await this.#turns.change(async () => {
        await this.#segments.load(finished);
        for (const purge of this.#options.purges().all) {
          await this.#segments.purge(purge, laterChangeIn(index));
        }
      });
    } catch (error) {
      await this.#segments.lose("the history cannot be read", error);
    }
    this.#started.resolve();
    await settled;
    this.#isReadable = true;
    this.#readable.resolve();
  }

  /**
   * Forgets everything. To be called in the turn in which the store of another member has replaced the store. That
   * member may have been removing what it dropped.
   */
  forget(backend: Backend, { scheduled }: CompactionMarks): void {
    this.#compactedTo = scheduled;
    this.#purgeCount++;
    this.abortBackfill();
    noteRemoval(backend, scheduled);
    this.#segments.disown();
    void this.#turns.change(() => this.#segments.removeAll());
  }

  /** To be called often: removes what may go, and joins small segments. Never rejects. */
  async tick(foreground: Foreground): Promise<void> {
    const nowMs = this.#options.clock.wallMs();
    if (Math.abs(nowMs - this.#tickedMs) < TICK_MS) return;
    this.#tickedMs = nowMs;
    await this.#started.promise;
    await this.#turns.change(() => this.#trim());
    if (this.#rewriting !== undefined || this.#purging !== undefined) return;
    const small = joinable(this.#segments.all, this.#options.limits().retentionMs);
    if (small.length === 0) return;
    await this.#rewrite(this.#join(small, new TurnSlicer(this.#options.clock, foreground)));
  }

  /** True if older history would be kept, and `backfill` can begin now. */
  get canBackfill(): boolean {
    const isIdle = this.#isReadable && this.#rewriting === undefined && this.#purging === undefined;
    return isIdle && this.reach > 0 && this.#options.limits().retentionMs > 0;
  }

  /**
   * Extends the history by one older segment of another member; resolves to false if it has none that fits. No
   * compaction may be unfinished at the call, because the index could still have versions of that segment. A purge or
   * a snapshot aborts the transfer, since the other member may not have applied it.
   */
  async backfill(source: SegmentSource, foreground: Foreground): Promise<boolean> {
    if (!this.canBackfill) return false;
    const { clock } = this.#options;
    this.#backfill = new AbortController();
    const { signal } = this.#backfill;
    const slicer = new TurnSlicer(clock, foreground);
    try {
      return await this.#rewrite(
        this.#fetch({ files: this.#files, source, clock, slicer, signal }),
      );
    } catch (error) {
      if (signal.aborted) return false;
      throw error;
    }
  }

  abortBackfill(): void {
    this.#backfill?.abort();
  }

  async #fetch(transfer: Transfer): Promise<boolean> {
    const { source, signal } = transfer;
    const { reach } = this;
    const offered = (await unlessAborted(source.list(), signal)).find(
      ({ previous, revision }) =>
        previous < reach && reach <= revision && revision <= this.#compactedTo,
    );
    if (offered === undefined || !(await this.#segments.admits(offered))) return false;
    const overlapped = this.#segments.all.filter(({ previous }) => previous < offered.revision);
    const segment = await fetchSegment(offered, overlapped, transfer);
    return this.#turns.change(async () => {
      const isNext = !signal.aborted && this.reach === reach;
      if (isNext) return this.#segments.replace(overlapped, segment);
      await this.#files.remove([segment]);
      return false;
    });
  }

  /** The segments that another member may fetch. */
  offer(): Promise<OfferedSegment[]> {
    return this.read(async () =>
      this.#segments.all.map(({ previous, revision, timeMs, bytes }) => ({
        previous,
        revision,
        timeMs,
        bytes,
      })),
    );
  }

  /** The next bytes of an offered segment. */
  chunk({ previous, revision, bytes }: OfferedSegment, offset: number): Promise<Uint8Array> {
    return this.read(async () => {
      const segment = this.#segments.all.find((one) => one.revision === revision);
      if (segment?.previous !== previous || segment.bytes !== bytes) {
        throw new Error("the segment has been rewritten or removed");
      }
      return new SegmentReader(this.#options.fs, segment).chunk(offset, CHUNK_BYTES);
    });
  }

  /** Resolves when no file has a version that a purge so far has removed. Rejects if a file cannot be removed. */
  async sweep(): Promise<void> {
    await this.#started.promise;
    while (this.#purging !== undefined || this.#rewriting !== undefined) {
      this.abortBackfill();
      await Promise.all([this.#purging, this.#rewriting]);
    }
    await this.#rewrite(this.#turns.change(() => this.#segments.sweep()));
  }

  /** Keeps purges and other rewrites waiting until `work` ends. */
  #rewrite<T>(work: Promise<T>): Promise<T> {
    const ended = work.finally(() => {
      this.#rewriting = undefined;
    });
    this.#rewriting = ended.catch(() => undefined);
    return ended;
  }

  /**
   * Removes the purged versions that compactions have dropped. To be called in the turn in which the purge is recorded.
   * Resolves to their number when they are gone from the disk. Never rejects.
   */
  purge(purge: Purge, { index }: Pick<StoreState, "index">): Promise<number> {
    this.#purgeCount++;
    this.abortBackfill();
    this.#segments.version++;
    const purging = this.#purge(purge, laterChangeIn(index)).finally(() => {
      if (this.#purging === purging) this.#purging = undefined;
    });
    this.#purging = purging;
    return purging;
  }

  async #purge(purge: Purge, laterChange: LaterChange): Promise<number> {
    await Promise.all([this.#started.promise, this.#rewriting, this.#purging]);
    return this.#turns.change(async () => {
      try {
        return await this.#segments.purge(purge, laterChange);
      } catch (error) {
        await this.#segments.lose("the history cannot be purged", error);
        return 0;
      }
    });
  }

  /** Gives up a segment that cannot be read, and all before it. Never rejects. */
  async giveUp({ revision }: Segment, error: unknown): Promise<void> {
    await this.#turns.change(async () => {
      const at = this.#segments.all.findIndex((segment) => segment.revision === revision);
      if (at < 0) return;
      this.#options.log?.warn("gave up history that cannot be read", { "up-to": revision, error });
      await this.#segments.drop(at + 1).catch(() => undefined);
    });
  }

  async begin(
    state: StoreState,
    job: CompactionJob,
    tools: CompactionTools,
  ): Promise<DroppedRevisions> {
    await this.#started.promise;
    // The compaction deletes the records of purges, from which a start would repeat an interrupted rewrite.
    await this.#purging;
    const turn = await this.#turns.take();
    await turn.stayAlone();
    const { clock, limits, origins, purges } = this.#options;
    const isKept = limits().retentionMs > 0 && !tools.isAbandoned();
    const keptTo = isKept
      ? await this.#segments.resume(job, readRemoval(state.backend))
      : job.revision;
    // Otherwise, a segment of a repeated compaction has what is in the index, too.
    if (keptTo === Math.max(0, job.previousRevision)) turn.admitReaders();
    const onDropped = async (): Promise<void> => {
      this.#compactedTo = job.revision;
      this.#segments.version++;
      await (isKept ? this.#trim() : this.#segments.removeAll());
    };
    const running = { state, job, tools, turn, keptTo, segments: this.#segments, onDropped };
    return new KeptCompaction({ ...running, clock, origins: origins(), purges: purges() });
  }

  async #trim(): Promise<void> {
    try {
      await this.#segments.drop(await this.#segments.countOutdated());
    } catch (error) {
      await this.#segments.lose("old history cannot be removed", error);
    }
  }

  /** Readers and compactions go on meanwhile. Never rejects. */
  async #join(small: readonly Segment[], slicer: TurnSlicer): Promise<void> {
    try {
      const joined = await joinSegments(this.#files, small, slicer);
      await this.#turns.change(() => this.#segments.replace(small, joined));
    } catch (error) {
      const isRemoved = small.some((segment) => !this.#segments.all.includes(segment));
      if (!isRemoved) await this.giveUp(small.at(-1)!, error);
    }
  }
}

function laterChangeIn(index: StoreState["index"]): LaterChange {
  return (key, main) => {
    const keyIndex = index.get(key);
    if (keyIndex === undefined || keyIndex.main <= main) return Infinity;
    return keyIndex.mainAt(keyIndex.positionAt(main) + 1);
  };
}
