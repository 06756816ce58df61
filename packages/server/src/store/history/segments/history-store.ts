/**
 * Retains the versions that compactions drop, in one or more segments per compaction. The oldest segments are removed
 * when they exceed the retention period or the size limit, or their share of the disk.
 *
 *     compactions       100        200        300          etcd API clients see 300 as the compacted revision
 *     segments        ←─┤ 0–100 ├──┤ 100–200 ├──┤ 200–300
 *     after a while                ┤ 100–200 ├──┤ 200–300   the history reaches back to revision 100
 *
 * A segment holds all versions that were overwritten or deleted between two revisions. The
 * versions visible at revision R are therefore in the segments above R or in the store.
 *
 * A segment is durable before the compaction removes anything from the index or the store. Reads are served
 * while it is written and block only while the index changes. A compaction that restarts after a crash skips
 * versions that are already recorded. Errors in the segments can lose history but never stop the member.
 */
import type { Clock, Deflate, Log } from "../../../base/env/env.ts";
import type { FileSystem } from "../../../base/env/file-system.ts";
import type {
  CompactionJob,
  CompactionContext,
  VersionRecorder,
  VersionRecording,
} from "../../mvcc/compaction/compaction.ts";
import type { StoreState } from "../../mvcc/store-state.ts";
import type { Scheduler } from "../../../base/scheduler/scheduler.ts";
import { TimeSlicer } from "../../../base/scheduler/time-slicer.ts";
import type { Backend } from "../../storage/backend.ts";
import type { RevisionMetaStore } from "../revision-meta/revision-meta-store.ts";
import {
  CHUNK_BYTES,
  fetchSegment,
  type OfferedSegment,
  type SegmentSource,
  type Transfer,
  raceAbort,
} from "./backfill.ts";
import { CompactionRecorder, readRemovalMark, writeRemovalMark } from "./compaction-recorder.ts";
import type { Purge, Purges } from "./purges.ts";
import { RevisionAges } from "./revision-ages.ts";
import { mergeSegments, type NextChange } from "./rewrite-segments.ts";
import { SegmentFiles } from "./segment-files.ts";
import { type Segment, SegmentReader } from "./segment-reader.ts";
import { type HistoryLimits, mergeCandidates, Segments } from "./segments.ts";
import { UpgradableLock } from "./upgradable-lock.ts";

export interface HistoryStoreOptions {
  readonly fs: FileSystem;
  readonly clock: Clock;
  readonly deflate?: Deflate | undefined;
  readonly log?: Log | undefined;
  readonly directory: string;
  /** A getter, because the limits can change at run time. */
  readonly limits: () => HistoryLimits;
  readonly revisionMeta: () => RevisionMetaStore;
  readonly purges: () => Purges;
  /** The store's size on disk. Never rejects. */
  readonly storeBytes: () => Promise<number>;
}

/** Interval between checks for expired segments. */
const TICK_MS = 10_000;

/** Compaction revisions; 0 if there was no compaction. */
export interface CompactionMarks {
  readonly finished: number;
  /** The latest compaction that was started. */
  readonly scheduled: number;
}

export class HistoryStore implements VersionRecorder {
  readonly #options: HistoryStoreOptions;
  readonly #files: SegmentFiles;
  readonly #segments: Segments;
  readonly #ages: RevisionAges;
  /** Ensures that readers see each version exactly once, either in the index or in a segment. */
  readonly #lock = new UpgradableLock();
  readonly #started = Promise.withResolvers<void>();
  /** Resolves when the history first becomes readable. */
  readonly #readable = Promise.withResolvers<void>();
  /** The newest compaction that has changed the index. */
  #compactedTo = 0;
  #lastTickMs = -Infinity;
  #isReadable = false;
  /** Settles when the running merge or backfill finishes. Purges wait for it, or purged versions could reappear. */
  #rewriting: Promise<unknown> | undefined = undefined;
  #backfill: AbortController | undefined = undefined;
  /** Settles when all pending purges have been applied to the segments; undefined if none is pending. */
  #purging: Promise<unknown> | undefined = undefined;
  #purgeCount = 0;

  constructor(options: HistoryStoreOptions) {
    const { fs, clock, directory, limits } = options;
    this.#options = options;
    this.#files = new SegmentFiles(fs, directory, options.deflate);
    // The ages must survive the removal of the history's directory, which happens whenever the history restarts.
    const parent = directory.slice(0, directory.lastIndexOf("/"));
    const retentionMs = (): number => limits().retentionMs;
    this.#ages = new RevisionAges({ fs, clock, directory: parent, retentionMs });
    const expiredRevision = (): number => this.#ages.expiredRevision;
    this.#segments = new Segments({ ...options, files: this.#files, expiredRevision });
  }

  /** Changes whenever an existing `HistoryView` becomes stale. */
  get version(): number {
    return this.#segments.version;
  }

  /** The newest compaction that has changed the index; 0 if there was none. */
  get compactedTo(): number {
    return this.#compactedTo;
  }

  /** The oldest revision that can be read. */
  get oldestRevision(): number {
    return this.#segments.all[0]?.previous ?? this.#compactedTo;
  }

  /** The purges whose versions may still be in the store. */
  get purges(): readonly Purge[] {
    return this.#options.purges().all;
  }

  /** Incremented by each purge and by each received snapshot, which may contain purges. */
  get purgeCount(): number {
    return this.#purgeCount;
  }

  /** Total size of the segments on disk. */
  get bytes(): number {
    return this.#segments.bytes;
  }

  /**
   * Runs `work` once all earlier purges have finished. Nothing is removed from the segments or the index while it runs.
   */
  async read<T>(work: () => Promise<T>): Promise<T> {
    await this.#readable.promise;
    for (;;) {
      await this.#purging;
      // Another purge may arrive while the reader waits for the lock.
      const done = await this.#lock.read(async () =>
        this.#purging === undefined ? { result: await work() } : undefined,
      );
      if (done !== undefined) return done.result;
    }
  }

  readers(): SegmentReader[] {
    return this.#segments.all.map((segment) => new SegmentReader(this.#options.fs, segment));
  }

  /**
   * Call this once the member has validated its data directory; compactions wait for it. Readers also wait
   * for `settled`, because the index and the store can disagree until then. Never rejects.
   */
  async start(
    { backend, currentRevision, index }: Pick<StoreState, "backend" | "currentRevision" | "index">,
    { finished, scheduled }: CompactionMarks,
    settled: Promise<void>,
  ): Promise<void> {
    this.#compactedTo = finished;
    try {
      // Release 0.1.0 records no revision metadata, and may already have started to remove compacted versions.
      const lacksRevisionMeta = this.#options.revisionMeta().find(currentRevision) === undefined;
      if (scheduled > finished && lacksRevisionMeta) writeRemovalMark(backend, scheduled);
      // Holding the lock makes a concurrently received snapshot wait before it removes the files.
      await this.#lock.write(async () => {
        await this.#ages.load();
        await this.#segments.load(finished);
        for (const purge of this.#options.purges().all) {
          await this.#segments.purge(purge, createNextChange(index));
        }
      });
    } catch (error) {
      await this.#segments.resetAfterError("failed to read the history", error);
    }
    this.#started.resolve();
    await settled;
    this.#isReadable = true;
    this.#readable.resolve();
  }

  /**
   * Discards all history. Must be called synchronously after another member's snapshot replaces the store.
   * That member may have been partway through removing compacted versions.
   */
  reset(backend: Backend, { scheduled }: CompactionMarks): void {
    this.#compactedTo = scheduled;
    this.#purgeCount++;
    this.abortBackfill();
    writeRemovalMark(backend, scheduled);
    this.#segments.invalidateAll();
    void this.#lock.write(() => this.#segments.removeAll());
  }

  /** Removes expired segments, rewrites linked ones and merges small ones. Call it periodically. Never rejects. */
  async tick(scheduler: Scheduler): Promise<void> {
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs - this.#lastTickMs < Math.min(TICK_MS, this.#ages.intervalMs)) return;
    this.#lastTickMs = nowMs;
    await this.#started.promise;
    await this.#lock.write(() => this.#trim());
    await this.#ages.saveIfDue();
    if (this.#rewriting !== undefined || this.#purging !== undefined) return;
    const inputs = mergeCandidates(this.#segments, this.#options.limits().retentionMs);
    if (inputs.length === 0) return;
    await this.#rewrite(this.#merge(inputs, new TimeSlicer(this.#options.clock, scheduler)));
    // The next call applies the size limit to the copied records, and goes on with the next linked segment.
    if (inputs[0]!.links !== undefined) this.#lastTickMs = -Infinity;
  }

  /** Drops what the disk has no room for. Unlike `tick`, it does not wait for a compaction, which may itself need that room. */
  async yieldSpace(): Promise<void> {
    if (!this.#isReadable) return;
    // A failure leaves files that the next start removes.
    await this.#segments.trim((work) => this.#lock.excludeReaders(work)).catch(() => undefined);
  }

  /** True if history is enabled, older history may exist, and `backfill` can start now. */
  get canBackfill(): boolean {
    const isIdle = this.#isReadable && this.#rewriting === undefined && this.#purging === undefined;
    return isIdle && this.oldestRevision > 0 && this.#options.limits().retentionMs > 0;
  }

  /**
   * Extends the history with one older segment from a peer. Resolves to false if the peer has no suitable
   * segment. Must not be called during a compaction, because the index could still hold versions of that
   * segment. A purge or a snapshot aborts the transfer, since the peer may not have applied it.
   */
  async backfill(source: SegmentSource, scheduler: Scheduler): Promise<boolean> {
    if (!this.canBackfill) return false;
    const { clock } = this.#options;
    this.#backfill = new AbortController();
    const { signal } = this.#backfill;
    const slicer = new TimeSlicer(clock, scheduler);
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
    // A reset may still be removing the directory that the segment is written to.
    await this.#lock.write(() => Promise.resolve());
    const { oldestRevision } = this;
    const offered = (await raceAbort(source.list(), signal)).find(
      ({ previous, revision }) =>
        previous < oldestRevision && oldestRevision <= revision && revision <= this.#compactedTo,
    );
    if (offered === undefined || !(await this.#segments.canAccept(offered))) return false;
    const overlapped = this.#segments.all.filter(({ previous }) => previous < offered.revision);
    const segment = await fetchSegment(offered, overlapped, transfer);
    return this.#lock.write(async () => {
      const isStillOldest = !signal.aborted && this.oldestRevision === oldestRevision;
      if (isStillOldest) return this.#segments.replace(overlapped, segment);
      await this.#files.remove([segment]);
      return false;
    });
  }

  /** The segments that another member may fetch. */
  listOffered(): Promise<OfferedSegment[]> {
    return this.read(async () =>
      this.#segments.all
        .filter(({ links }) => links === undefined)
        .map(({ previous, revision, timeMs, bytes }) => ({
          previous,
          revision,
          timeMs,
          bytes,
        })),
    );
  }

  /** Reads the chunk of an offered segment that starts at `offset`. */
  readChunk({ previous, revision, bytes }: OfferedSegment, offset: number): Promise<Uint8Array> {
    return this.read(async () => {
      const segment = this.#segments.all.find((candidate) => candidate.revision === revision);
      if (segment?.previous !== previous || segment.bytes !== bytes) {
        throw new Error("the segment has been rewritten or removed");
      }
      return new SegmentReader(this.#options.fs, segment).readChunk(offset, CHUNK_BYTES);
    });
  }

  /** Resolves once no file contains a purged version. Rejects if a file cannot be removed. */
  async sweep(): Promise<void> {
    await this.#started.promise;
    const { clock } = this.#options;
    const compactedTo = this.#compactedTo;
    for (;;) {
      this.abortBackfill();
      await Promise.all([this.#purging, this.#rewriting]);
      if (this.#purging !== undefined || this.#rewriting !== undefined) continue;
      // A linked blob file also holds the records that its segment does not reference.
      const linked = this.#segments.all.find(({ links }) => links !== undefined);
      if (linked === undefined || linked.revision > compactedTo) break;
      await this.#rewrite(this.#merge([linked], new TimeSlicer(clock)));
    }
    await this.#rewrite(this.#lock.write(() => this.#segments.sweep()));
  }

  /** Blocks purges and other rewrites until `work` finishes. */
  #rewrite<T>(work: Promise<T>): Promise<T> {
    const finished = work.finally(() => {
      this.#rewriting = undefined;
    });
    this.#rewriting = finished.catch(() => undefined);
    return finished;
  }

  /**
   * Removes purged versions from the segments. Must be called synchronously after the purge is recorded.
   * Resolves to the number of versions removed once they are deleted from disk. Never rejects.
   */
  purge(purge: Purge, { index }: Pick<StoreState, "index">): Promise<number> {
    this.#purgeCount++;
    this.abortBackfill();
    this.#segments.version++;
    const purging = this.#purge(purge, createNextChange(index)).finally(() => {
      if (this.#purging === purging) this.#purging = undefined;
    });
    this.#purging = purging;
    return purging;
  }

  async #purge(purge: Purge, nextChange: NextChange): Promise<number> {
    await Promise.all([this.#started.promise, this.#rewriting, this.#purging]);
    return this.#lock.write(async () => {
      try {
        return await this.#segments.purge(purge, nextChange);
      } catch (error) {
        await this.#segments.resetAfterError("failed to purge the history", error);
        return 0;
      }
    });
  }

  /** Discards an unreadable segment and all older ones. Never rejects. */
  async discardThrough({ revision }: Segment, error: unknown): Promise<void> {
    await this.#lock.write(async () => {
      const position = this.#segments.all.findIndex((segment) => segment.revision === revision);
      if (position < 0) return;
      this.#options.log?.warn("discarded unreadable history", { "up-to": revision, error });
      await this.#segments.drop(position + 1).catch(() => undefined);
    });
  }

  async begin(
    state: StoreState,
    job: CompactionJob,
    context: CompactionContext,
  ): Promise<VersionRecording> {
    await this.#started.promise;
    // Wait for pending purges. The compaction deletes their records, which a restart needs to finish an interrupted
    // purge.
    await this.#purging;
    const guard = await this.#lock.acquire();
    await guard.upgrade();
    const { clock, limits, revisionMeta, purges } = this.#options;
    const isEnabled = limits().retentionMs > 0 && !context.isCanceled();
    const recordedTo = isEnabled
      ? await this.#segments.resume(job, readRemovalMark(state.backend))
      : job.revision;
    // A retried compaction may have recorded versions that are still in the index. Readers stay blocked in that case,
    // or they would see those versions twice.
    if (recordedTo === Math.max(0, job.previousRevision)) guard.downgrade();
    const onDropped = async (): Promise<void> => {
      this.#compactedTo = job.revision;
      this.#segments.version++;
      await (isEnabled ? this.#trim() : this.#segments.removeAll());
    };
    const running = { state, job, context, guard, recordedTo, segments: this.#segments, onDropped };
    return new CompactionRecorder({
      ...running,
      clock,
      revisionMeta: revisionMeta(),
      purges: purges(),
    });
  }

  async #trim(): Promise<void> {
    this.#ages.observe(Math.max(this.#options.revisionMeta().lastRevision, this.#compactedTo));
    try {
      await this.#segments.trim((work) => work());
    } catch (error) {
      await this.#segments.resetAfterError("failed to remove old history", error);
    }
  }

  /** Runs concurrently with readers and compactions. Never rejects. */
  async #merge(small: readonly Segment[], slicer: TimeSlicer): Promise<void> {
    try {
      const merged = await mergeSegments(this.#files, small, this.#options.clock, slicer);
      await this.#lock.write(() => this.#segments.replace(small, merged));
    } catch (error) {
      const isRemoved = small.some((segment) => !this.#segments.all.includes(segment));
      if (!isRemoved) await this.discardThrough(small.at(-1)!, error);
    }
  }
}

function createNextChange(index: StoreState["index"]): NextChange {
  return (key, main) => {
    const keyIndex = index.get(key);
    if (keyIndex === undefined || keyIndex.main <= main) return Infinity;
    return keyIndex.mainAt(keyIndex.positionAt(main) + 1);
  };
}
