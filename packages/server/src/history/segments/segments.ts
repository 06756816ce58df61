/** The history's contiguous list of segments, oldest first. The caller must exclude readers while it changes. */
import { lowDiskClearBytes } from "../../env/disk-space-monitor.ts";
import type { Clock, Log } from "../../env/env.ts";
import { captureCallSite } from "../../lib/call-site.ts";
import { errorCode } from "../../lib/error-code.ts";
import type { CompactionJob } from "../../mvcc/compaction/compaction.ts";
import { TimeSlicer } from "../../mvcc/time-slicer.ts";
import type { OfferedSegment } from "./backfill.ts";
import type { Purge } from "./purges.ts";
import { type NextChange, purgeSegment } from "./rewrite-segments.ts";
import type { SegmentFiles } from "./segment-files.ts";
import type { SegmentSpan } from "./segment-format.ts";
import type { Segment } from "./segment-reader.ts";
import type { SegmentWriter } from "./segment-writer.ts";

/**
 * The history leaves this much disk space free, or 5% of a small disk. The reserve is always large enough
 * that the history never causes a low-disk condition.
 */
const RESERVE_BYTES = 1024 ** 3;
const RESERVE_FRACTION = 1 / 20;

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
}

export class Segments {
  /** Incremented on every change. */
  version = 0;
  readonly #options: SegmentsOptions;
  #all: Segment[] = [];
  /** Segments written by a compaction that the store has to retry. */
  #pending: Segment[] = [];

  constructor(options: SegmentsOptions) {
    this.#options = options;
  }

  get all(): readonly Segment[] {
    return this.#all;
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
    const previous = Math.max(0, previousRevision);
    for (const segment of this.#pending.splice(0)) {
      const isContiguous = segment.previous === (this.#all.at(-1)?.revision ?? previous);
      if (isContiguous && segment.revision <= revision) this.#all.push(segment);
      else await this.#options.files.remove([segment]).catch(() => undefined);
    }
    const recordedTo = this.#all.at(-1)?.revision ?? previous;
    const lostTo = Math.max(previous, removedTo);
    if (recordedTo >= lostTo) return recordedTo;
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
    exclusive: (work: () => Promise<void>) => Promise<void>,
  ): Promise<Segment | undefined> {
    const { files, limits } = this.#options;
    const { bytesMax } = limits();
    return this.#retryOnNoSpace(() => files.write(span, bytesMax, write), exclusive);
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
    return (await bytesToFree(files, 2 * bytes)) === 0;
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

  /** Counts the segments to drop because of their age, the size limit or low disk space. */
  async countExpired(): Promise<number> {
    const { files, limits, expiredRevision } = this.#options;
    const { bytesMax } = limits();
    const bytes = this.#all.reduce((sum, segment) => sum + segment.bytes, 0);
    const toFree = bytes === 0 ? 0 : await bytesToFree(files);
    return countExpired(this.#all, {
      expiredRevision: expiredRevision(),
      bytesMax: Math.min(bytesMax, bytes - toFree),
    });
  }

  /** Removes the oldest segments. */
  async drop(count: number): Promise<void> {
    if (count === 0) return;
    this.version++;
    await this.#options.files.remove(this.#all.splice(0, count));
  }

  /** Logs the error and removes all segments. Never rejects. */
  async resetAfterError(reason: string, error: unknown): Promise<void> {
    const message = `${reason}; the history restarts at the next compaction`;
    this.#options.log?.warn(message, { error }, captureCallSite(1));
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

  /** On ENOSPC, drops the older half of the segments and retries. */
  async #retryOnNoSpace<T>(
    write: () => Promise<T>,
    exclusive: (work: () => Promise<void>) => Promise<void>,
  ): Promise<T> {
    for (;;) {
      try {
        return await write();
      } catch (error) {
        if (errorCode(error) !== "ENOSPC" || this.#all.length === 0) throw error;
        await exclusive(() => this.drop(Math.ceil(this.#all.length / 2)));
      }
    }
  }
}

/**
 * Returns how many bytes the history must free before it can grow by `growth` bytes. Returns 0 if free space is
 * sufficient or unknown.
 */
async function bytesToFree({ fs, directory }: SegmentFiles, growth = 0): Promise<number> {
  // Errors are ignored, because `DiskSpaceMonitor` measures the same disk and logs them.
  const space = await fs.space?.(directory).catch(() => undefined);
  if (space === undefined) return 0;
  const baseReserve = Math.min(RESERVE_BYTES, space.totalBytes * RESERVE_FRACTION);
  const reserve = Math.max(baseReserve, lowDiskClearBytes(space));
  return Math.max(0, reserve + growth - space.freeBytes);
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

/** Returns how many of the oldest segments must be removed to satisfy the age and size limits. */
function countExpired(
  segments: readonly Segment[],
  { expiredRevision, bytesMax }: { readonly expiredRevision: number; readonly bytesMax: number },
): number {
  let remaining = segments.reduce((sum, { bytes }) => sum + bytes, 0);
  let count = 0;
  for (const { revision, bytes } of segments) {
    if (revision > expiredRevision && remaining <= bytesMax) break;
    remaining -= bytes;
    count++;
  }
  return count;
}

/** Returns the first run of two or more small segments in the same completed time window, or an empty array. */
export function mergeCandidates(segments: readonly Segment[], retentionMs: number): Segment[] {
  const windowIndex = ({ timeMs }: Segment): number => Math.floor((timeMs * WINDOWS) / retentionMs);
  const last = segments.at(-1);
  let run: Segment[] = [];
  for (const segment of segments) {
    const isSmall = segment.bytes <= MERGE_BYTES_MAX && windowIndex(segment) !== windowIndex(last!);
    const isSameWindow = run.length === 0 || windowIndex(segment) === windowIndex(run[0]!);
    if (isSmall && isSameWindow) {
      run.push(segment);
      continue;
    }
    if (run.length > 1) return run;
    run = isSmall ? [segment] : [];
  }
  return run.length > 1 ? run : [];
}
