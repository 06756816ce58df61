/** The history's contiguous list of segments, oldest first. The caller must exclude readers while it changes. */
import type { Clock, Log } from "../../../base/env/env.ts";
import { errorCode } from "../../../base/lib/error-code.ts";
import type { CompactionJob } from "../../mvcc/compaction/compaction.ts";
import { TimeSlicer } from "../../../base/scheduler/time-slicer.ts";
import type { OfferedSegment } from "./backfill.ts";
import { bytesToFree } from "./disk-share.ts";
import type { Purge } from "./purges.ts";
import { type NextChange, purgeSegment } from "./rewrite-segments.ts";
import type { BlobLinks, SegmentFiles, WriteSegment } from "./segment-files.ts";
import type { SegmentSpan } from "./segment-format.ts";
import type { Segment } from "./segment-reader.ts";

const SEGMENT_BYTES_MIN = 256 * 1024;
const SEGMENT_BYTES_MAX = 128 * 1024 * 1024;
const SEGMENT_FRACTION = 1 / 8;

export interface HistoryLimits {
  /** How long compacted versions are retained; 0 disables the history. */
  readonly retentionMs: number;
  /** Limit on the total size of all segments. */
  readonly bytesMax: number;
}

export interface SegmentsOptions {
  readonly files: SegmentFiles;
  readonly clock: Clock;
  readonly log?: Log | undefined;
  readonly limits: () => HistoryLimits;
  /** The newest revision that is older than the retention period. */
  readonly expiredRevision: () => number;
  readonly storeBytes: () => Promise<number>;
}

/** Runs `work` while no reader is active. */
type Exclusive = (work: () => Promise<void>) => Promise<void>;

export class Segments {
  /** Incremented on every change. */
  version = 0;
  readonly #options: SegmentsOptions;
  #all: Segment[] = [];
  /** The segments of a compaction that is running, or that the store has to retry. Readers do not see them. */
  #pending: Segment[] = [];

  constructor(options: SegmentsOptions) {
    this.#options = options;
  }

  get all(): readonly Segment[] {
    return this.#all;
  }

  /** The size on disk of the segments that readers see. */
  get bytes(): number {
    return sumBytes(this.#all);
  }

  /** Loads the chain of segments that ends at the compaction to `revision` and removes obsolete files. */
  async load(revision: number): Promise<void> {
    const { files, log } = this.#options;
    const listed = await files.list();
    this.#all = findChain(listed, revision);
    this.#pending = listed.filter(({ previous }) => previous >= revision);
    this.version++;
    const isLive = (segment: Segment): boolean =>
      this.#all.includes(segment) || this.#pending.includes(segment);
    const obsolete = listed.filter((segment) => !isLive(segment));
    await files.remove(obsolete);
    if (this.#all.length === 0 && obsolete.length > 0) {
      log?.warn("removed history that ends before the last compaction", {
        "compact-revision": revision,
      });
    }
  }

  /**
   * Reuses the segments written by an interrupted compaction that is being retried. The store may be missing versions
   * dropped by compactions up to `removedTo`. Returns the revision up to which everything is recorded or lost.
   */
  async resume({ previousRevision, revision }: CompactionJob, removedTo: number): Promise<number> {
    // `previousRevision` is −1 before the first compaction.
    let recordedTo = Math.max(0, previousRevision, removedTo);
    const written = [...this.#all, ...this.#pending.splice(0)];
    for (const segment of written) {
      const isContiguous = segment.previous <= recordedTo && segment.revision <= revision;
      if (isContiguous) recordedTo = Math.max(recordedTo, segment.revision);
    }
    this.#all = findChain(written, recordedTo);
    const unused = written.filter((segment) => !this.#all.includes(segment));
    if (unused.length > 0) this.version++;
    await this.#options.files.remove(unused).catch(() => undefined);
    return recordedTo;
  }

  /** The size at which a segment should end, because the size limit removes whole segments. */
  get targetBytes(): number {
    const share = this.#options.limits().bytesMax * SEGMENT_FRACTION;
    return Math.max(SEGMENT_BYTES_MIN, Math.min(SEGMENT_BYTES_MAX, share));
  }

  /**
   * Writes the segment that precedes the others of the running compaction, and removes the oldest ones that no longer fit.
   * Resolves to false if this one is not kept. Readers may be active, so any removal runs inside `exclusive`.
   */
  async write(span: SegmentSpan, write: WriteSegment, exclusive: Exclusive): Promise<boolean> {
    const { files, limits } = this.#options;
    const room = this.#pending.reduce((left, { bytes }) => left - bytes, limits().bytesMax);
    const segment = await this.#retryOnNoSpace(() => files.write(span, room, write), exclusive);
    if (segment === undefined) return false;
    this.#pending.unshift(segment);
    await this.trim(exclusive, [...this.#all, ...this.#pending]);
    return this.#pending[0] === segment;
  }

  /**
   * Like `write`, for a linked segment. Resolves to false if the records must be copied instead: the disk has no room for
   * their later copy, too many wait for theirs, or a link fails.
   */
  async tryWriteLinked(
    span: SegmentSpan,
    write: WriteSegment,
    paths: BlobLinks["paths"],
  ): Promise<boolean> {
    const { files, limits, log } = this.#options;
    const { bytesMax } = limits();
    try {
      const bytes = await files.sumSizes(paths.values());
      const total = [...this.#all, ...this.#pending].reduce(
        (sum, { links }) => sum + (links?.bytes ?? 0),
        bytes,
      );
      await files.createDirectory();
      if (total > bytesMax || (await this.#bytesToFree(total)) > 0) return false;
      const segment = await files.writeLinked(span, bytesMax, write, { paths, bytes });
      if (segment !== undefined) this.#pending.unshift(segment);
      return true;
    } catch (error) {
      log?.debug("failed to link blob files into the history; copying their records", { error });
      return false;
    }
  }

  /** Shows the segments of the running compaction to readers. */
  publish(): void {
    this.#all.push(...this.#pending.splice(0));
    this.version++;
  }

  /**
   * Replaces the adjacent `inputs` with `merged`, or prepends `merged` if `inputs` is empty. If any input has
   * been removed in the meantime, deletes `merged` and resolves to false.
   */
  async replace(inputs: readonly Segment[], merged: Segment): Promise<boolean> {
    const first = inputs.length === 0 ? 0 : this.#all.indexOf(inputs[0]!);
    if (inputs.some((segment, index) => this.#all[first + index] !== segment)) {
      await this.#options.files.remove([merged]);
      return false;
    }
    this.#all.splice(first, inputs.length, merged);
    this.version++;
    await this.#options.files.remove(inputs);
    return true;
  }

  /**
   * True if a peer's older segment fits the limits. A segment that exceeds them would be fetched and dropped
   * repeatedly.
   */
  async canAccept({ revision, timeMs, bytes }: OfferedSegment): Promise<boolean> {
    const { files, clock, limits, expiredRevision } = this.#options;
    const { retentionMs, bytesMax } = limits();
    const total = this.#all.reduce((sum, segment) => sum + segment.bytes, bytes);
    const isExpired = revision <= expiredRevision() || timeMs < clock.wallMs() - retentionMs;
    if (this.#pending.length > 0 || isExpired || total > bytesMax) return false;
    // Measuring free space requires the directory to exist. A merge needs space for the fetched bytes twice.
    await files.createDirectory();
    return (await this.#bytesToFree(2 * bytes)) === 0;
  }

  /** Removes unreferenced files left by a failed removal. Must not run while a segment is being written. */
  async sweep(): Promise<void> {
    const { files } = this.#options;
    const used = new Set([...this.#all, ...this.#pending].map(({ path }) => path));
    await files.remove((await files.list()).filter(({ path }) => !used.has(path)));
  }

  /**
   * Removes the purged keys from all segments up to the purge's revision. Resolves to the number of versions removed.
   */
  async purge(purge: Purge, nextChange: NextChange): Promise<number> {
    const { files, clock } = this.#options;
    const scope = { keys: purge, nextChange };
    let removed = 0;
    for (const segments of [this.#all, this.#pending]) {
      for (const [index, segment] of segments.entries()) {
        if (segment.revision > purge.revision) continue;
        const purged = await purgeSegment(files, segment, scope, new TimeSlicer(clock));
        if (purged === undefined) continue;
        segments[index] = purged.segment;
        removed += purged.removed;
        this.version++;
      }
    }
    return removed;
  }

  /** Drops the oldest of `segments` because of their age, the size limit or the disk's free space. */
  async trim(exclusive: Exclusive, segments: readonly Segment[] = [...this.#all]): Promise<void> {
    const { limits, expiredRevision, log } = this.#options;
    let excess = segments.reduce((sum, { bytes }) => sum + bytes, 0) - limits().bytesMax;
    let toFree = segments.length === 0 ? 0 : await this.#bytesToFree();
    const lastExpired = segments.findLastIndex(
      ({ revision, timeMs }, index) =>
        revision <= expiredRevision() && timeMs !== segments[index + 1]?.timeMs,
    );
    const dropped = new Set<Segment>();
    const early: Segment[] = [];
    for (const segment of segments) {
      const isWithinLimits = dropped.size > lastExpired && excess <= 0;
      if (isWithinLimits && toFree <= 0) break;
      if (isWithinLimits) early.push(segment);
      dropped.add(segment);
      excess -= segment.bytes;
      toFree -= sumBytes([segment]);
    }
    if (dropped.size === 0) return;
    // The list may have changed meanwhile, but only at its ends or by a merge.
    await exclusive(() =>
      this.drop([...this.#all, ...this.#pending].findLastIndex((each) => dropped.has(each)) + 1),
    );
    if (early.length === 0) return;
    log?.warn("dropped history early, to keep disk space free", {
      "from-revision": early[0]!.previous,
      "oldest-revision": early.at(-1)!.revision,
      bytes: sumBytes(early),
    });
  }

  async #bytesToFree(growth = 0): Promise<number> {
    const { files, storeBytes } = this.#options;
    // Errors are ignored, because `DiskSpaceMonitor` measures the same disk and logs them.
    const space = await files.fs.space?.(files.directory).catch(() => undefined);
    if (space === undefined) return 0;
    const historyBytes = sumBytes([...this.#all, ...this.#pending]) + growth;
    return bytesToFree({ ...space, freeBytes: space.freeBytes - growth }, historyBytes, storeBytes);
  }

  /** Removes the oldest segments. Those of the running compaction come last. */
  async drop(count: number): Promise<void> {
    if (count === 0) return;
    this.version++;
    const dropped = this.#all.splice(0, count);
    dropped.push(...this.#pending.splice(0, count - dropped.length));
    await this.#options.files.remove(dropped);
  }

  /** Removes the segments of earlier compactions, because the running one keeps nothing up to `revision`. */
  async startAt(revision: number): Promise<void> {
    const { log, expiredRevision } = this.#options;
    if (revision > expiredRevision()) {
      log?.warn(
        "a compaction exceeds history-max-bytes or the free disk space; the history keeps its newest revisions",
        {
          "oldest-revision": revision,
        },
      );
    }
    await this.drop(this.#all.length);
  }

  /** Logs the error and removes all segments. Never rejects. */
  async resetAfterError(reason: string, error: unknown): Promise<void> {
    const message = `${reason}; the history restarts at the next compaction`;
    this.#options.log?.warn(message, { error });
    await this.removeAll();
  }

  /** Never rejects. */
  async removeAll(): Promise<void> {
    const { files, log } = this.#options;
    const hasAny = this.#all.length + this.#pending.length > 0;
    this.#all = [];
    this.#pending = [];
    this.version++;
    if (!hasAny) return;
    await files.removeAll().catch((error: unknown) => {
      log?.warn("failed to remove obsolete history", { error });
    });
  }

  /** Hides all segments immediately. `removeAll` deletes their files. */
  invalidateAll(): void {
    this.#pending = [...this.#pending, ...this.#all];
    this.#all = [];
    this.version++;
  }

  /** On ENOSPC, drops the older half of the earlier segments and retries. Resolves to undefined if none is left. */
  async #retryOnNoSpace<T>(write: () => Promise<T>, exclusive: Exclusive): Promise<T | undefined> {
    for (;;) {
      try {
        return await write();
      } catch (error) {
        if (errorCode(error) !== "ENOSPC") throw error;
        if (this.#all.length === 0) return undefined;
        await exclusive(() => this.drop(Math.ceil(this.#all.length / 2)));
      }
    }
  }
}

function sumBytes(segments: readonly Segment[]): number {
  return segments.reduce((sum, { bytes, links }) => sum + bytes + (links?.bytes ?? 0), 0);
}

/** Larger segments are not merged, because it would be slow and save little. */
const MERGE_BYTES_MAX = 16 * 1024 * 1024;
/** The retention period is divided into this many time windows. The segments in each window are merged. */
const WINDOWS = 24;

/**
 * Returns the contiguous chain of segments that ends at `revision`, oldest first. A merged segment takes
 * precedence over its inputs, which a crash may have left behind.
 */
function findChain(segments: readonly Segment[], revision: number): Segment[] {
  const byEnd = new Map<number, Segment>();
  for (const segment of segments) {
    if (segment.previous >= segment.revision) continue;
    const other = byEnd.get(segment.revision);
    if (other === undefined || segment.previous < other.previous) {
      byEnd.set(segment.revision, segment);
    }
  }
  const chain: Segment[] = [];
  for (let next = byEnd.get(revision); next !== undefined; next = byEnd.get(next.previous)) {
    chain.unshift(next);
  }
  return chain;
}

/**
 * Returns the oldest linked segment, or else the first run of two or more small segments in the same completed time
 * window, or an empty array.
 */
export function mergeCandidates(
  { all: segments, targetBytes }: Segments,
  retentionMs: number,
): Segment[] {
  const linked = segments.find(({ links }) => links !== undefined);
  if (linked !== undefined) return [linked];
  const windowIndex = ({ timeMs }: Segment): number => Math.floor((timeMs * WINDOWS) / retentionMs);
  const last = segments.at(-1);
  let run: Segment[] = [];
  for (const segment of segments) {
    const isSmall = segment.bytes <= MERGE_BYTES_MAX && windowIndex(segment) !== windowIndex(last!);
    const isSameWindow = run.length === 0 || windowIndex(segment) === windowIndex(run[0]!);
    const runBytes = run.reduce((sum, { bytes }) => sum + bytes, segment.bytes);
    if (isSmall && isSameWindow && runBytes <= targetBytes) {
      run.push(segment);
      continue;
    }
    if (run.length > 1) return run;
    run = isSmall ? [segment] : [];
  }
  return run.length > 1 ? run : [];
}
