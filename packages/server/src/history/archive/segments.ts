/** The archive's contiguous list of segments, oldest first. The caller must exclude readers while it changes. */
import type { Clock, Log } from "../../env/env.ts";
import { errorCode } from "../../lib/error-code.ts";
import type { CompactionJob } from "../../mvcc/compaction.ts";
import { TurnSlicer } from "../../mvcc/turn.ts";
import { captureCallSite } from "../../lib/call-site.ts";
import type { OfferedSegment } from "./backfill.ts";
import { chainTo, outdated } from "./chain.ts";
import { missingBytes } from "./disk-space.ts";
import type { Purge } from "./purges.ts";
import { type LaterChange, purgeSegment } from "./rewrite-segments.ts";
import type { SegmentFiles } from "./segment-files.ts";
import type { SegmentSpan } from "./segment-format.ts";
import type { Segment } from "./segment-reader.ts";
import type { SegmentWriter } from "./segment-writer.ts";

export interface ArchiveLimits {
  /** How long compacted versions are retained; 0 disables the archive. */
  readonly retentionMs: number;
  /** Limit on the total size of all segments. */
  readonly bytesMax: number;
}

export interface SegmentsOptions {
  readonly files: SegmentFiles;
  readonly clock: Clock;
  readonly log?: Log | undefined;
  readonly limits: () => ArchiveLimits;
}

export class Segments {
  /** Incremented on every change. */
  version = 0;
  readonly #options: SegmentsOptions;
  #all: Segment[] = [];
  /** Segments written by a compaction that the store has to retry. */
  #ahead: Segment[] = [];

  constructor(options: SegmentsOptions) {
    this.#options = options;
  }

  get all(): readonly Segment[] {
    return this.#all;
  }

  /** Loads the chain of segments that ends at the compaction to `revision` and removes obsolete files. */
  async load(revision: number): Promise<void> {
    const { files, log } = this.#options;
    const found = await files.list();
    this.#all = chainTo(found, revision);
    this.#ahead = found.filter(({ previous }) => previous >= revision);
    this.version++;
    const isUseful = (one: Segment): boolean =>
      this.#all.includes(one) || this.#ahead.includes(one);
    const useless = found.filter((one) => !isUseful(one));
    await files.remove(useless);
    if (this.#all.length === 0 && useless.length > 0) {
      log?.warn("removed history that ends before the last compaction", {
        "compact-revision": revision,
      });
    }
  }

  /**
   * Reuses the segments written by an interrupted compaction that is being retried. The store may be missing
   * versions dropped by compactions up to `removedTo`. Returns the revision up to which everything is
   * archived or lost.
   */
  async resume({ previousRevision, revision }: CompactionJob, removedTo: number): Promise<number> {
    // `previousRevision` is −1 before the first compaction.
    const previous = Math.max(0, previousRevision);
    for (const segment of this.#ahead.splice(0)) {
      const isNext = segment.previous === (this.#all.at(-1)?.revision ?? previous);
      if (isNext && segment.revision <= revision) this.#all.push(segment);
      else await this.#options.files.remove([segment]).catch(() => undefined);
    }
    const keptTo = this.#all.at(-1)?.revision ?? previous;
    const lostTo = Math.max(previous, removedTo);
    if (keptTo >= lostTo) return keptTo;
    await this.removeAll();
    return lostTo;
  }

  /**
   * Writes the next segment, to be passed to `add`. Resolves to undefined if `write` resolves to false.
   * Readers may be active, so any removal of other segments runs inside `exclusive`.
   */
  write(
    span: SegmentSpan,
    write: (writer: SegmentWriter) => Promise<boolean>,
    alone: (work: () => Promise<void>) => Promise<void>,
  ): Promise<Segment | undefined> {
    const { files, limits } = this.#options;
    const { bytesMax } = limits();
    return this.#makingRoom(() => files.write(span, bytesMax, write), alone);
  }

  add(segment: Segment): void {
    this.#all.push(segment);
    this.version++;
  }

  /** Removes the file of a segment that was never added. Never rejects. */
  async discard(segment: Segment): Promise<void> {
    await this.#options.files.remove([segment]).catch(() => undefined);
  }

  /**
   * Replaces the adjacent `inputs` with `merged`, or prepends `merged` if `inputs` is empty. If any input has
   * been removed in the meantime, deletes `merged` and resolves to false.
   */
  async replace(former: readonly Segment[], joined: Segment): Promise<boolean> {
    const first = former.length === 0 ? 0 : this.#all.indexOf(former[0]!);
    if (former.some((segment, at) => this.#all[first + at] !== segment)) {
      await this.#options.files.remove([joined]);
      return false;
    }
    this.#all.splice(first, former.length, joined);
    this.version++;
    await this.#options.files.remove(former);
    return true;
  }

  /**
   * True if a peer's older segment fits the limits. One that does not would be fetched and dropped
   * repeatedly.
   */
  async admits({ timeMs, bytes }: OfferedSegment): Promise<boolean> {
    const { files, clock, limits } = this.#options;
    const { retentionMs, bytesMax } = limits();
    const total = this.#all.reduce((sum, segment) => sum + segment.bytes, bytes);
    if (this.#ahead.length > 0 || timeMs < clock.wallMs() - retentionMs || total > bytesMax) {
      return false;
    }
    // Measuring free space requires the directory to exist. A merge needs space for the fetched bytes twice.
    await files.createDirectory();
    return (await missingBytes(files, 2 * bytes)) === 0;
  }

  /** Removes unreferenced files left by a failed removal. Must not run while a segment is being written. */
  async sweep(): Promise<void> {
    const { files } = this.#options;
    const used = new Set([...this.#all, ...this.#ahead].map(({ path }) => path));
    await files.remove((await files.list()).filter(({ path }) => !used.has(path)));
  }

  /**
   * Removes the purged keys from all segments up to the purge's revision. Resolves to the number of versions
   * removed.
   */
  async purge(purge: Purge, laterChange: LaterChange): Promise<number> {
    const { files, clock } = this.#options;
    const scope = { keys: purge, laterChange };
    let removed = 0;
    for (const segments of [this.#all, this.#ahead]) {
      for (const [at, segment] of segments.entries()) {
        if (segment.revision > purge.revision) continue;
        const purged = await purgeSegment(files, segment, scope, new TurnSlicer(clock));
        if (purged === undefined) continue;
        segments[at] = purged.segment;
        removed += purged.removed;
        this.version++;
      }
    }
    return removed;
  }

  /** Counts the segments to drop because of their age, the size limit or low disk space. */
  async countOutdated(): Promise<number> {
    const { files, clock, limits } = this.#options;
    const { retentionMs, bytesMax } = limits();
    const bytes = this.#all.reduce((sum, segment) => sum + segment.bytes, 0);
    const missing = bytes === 0 ? 0 : await missingBytes(files);
    return outdated(this.#all, {
      oldestMs: clock.wallMs() - retentionMs,
      bytesMax: Math.min(bytesMax, bytes - missing),
    });
  }

  /** Removes the oldest segments. */
  async drop(count: number): Promise<void> {
    if (count === 0) return;
    this.version++;
    await this.#options.files.remove(this.#all.splice(0, count));
  }

  /** Logs the error and removes all segments. Never rejects. */
  async lose(what: string, error: unknown): Promise<void> {
    const message = `${what}; the history restarts at the next compaction`;
    this.#options.log?.warn(message, { error }, captureCallSite(1));
    await this.removeAll();
  }

  /** Never rejects. */
  async removeAll(): Promise<void> {
    const { files, log } = this.#options;
    const hasAny = this.#all.length + this.#ahead.length > 0;
    this.#all = [];
    this.#ahead = [];
    this.version++;
    if (!hasAny) return;
    await files.removeAll().catch((error: unknown) => {
      log?.warn("failed to remove obsolete history", { error });
    });
  }

  /** Hides all segments immediately. `removeAll` deletes their files. */
  disown(): void {
    this.#ahead = [...this.#ahead, ...this.#all];
    this.#all = [];
    this.version++;
  }

  /** On ENOSPC, drops the older half of the segments and retries. */
  async #makingRoom<T>(
    write: () => Promise<T>,
    alone: (work: () => Promise<void>) => Promise<void>,
  ): Promise<T> {
    for (;;) {
      try {
        return await write();
      } catch (error) {
        if (errorCode(error) !== "ENOSPC" || this.#all.length === 0) throw error;
        await alone(() => this.drop(Math.ceil(this.#all.length / 2)));
      }
    }
  }
}
