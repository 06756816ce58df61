/**
 * Holds the committed entries that are not archived yet. Every member with `--backup-to` does, so that any of them can
 * take over. Normally this only delays the release of the Raft log. If the archive falls behind, entries move to a
 * spool on disk, and once that is full they are given up: a backup never blocks writes.
 */
import { BadObjectError } from "../../../store/archive/archive-error.ts";
import { LOG_SLICE_MS_MAX, type LogObject } from "../../../store/archive/layout.ts";
import type { Position } from "../../../store/state/checkpoint-position.ts";
import {
  type ArchivedEntry,
  FrameDecoder,
  FrameEncoder,
  type LogBatch,
} from "../../../store/archive/log-frame.ts";
import { LogObjects } from "../../../store/archive/log-objects.ts";
import { contiguousLogs } from "../../../store/archive/spans.ts";
import type { Env } from "../../../base/env/env.ts";
import { partitionPoint } from "../../../base/lib/partition-point.ts";
import { TimeSlicer } from "../../../base/scheduler/time-slicer.ts";
import type { ObjectStore } from "../../../base/object-store/object-store.ts";
import type { StateMachine } from "../../../store/state/state-machine.ts";
import type { StableLog } from "../../../member/log/stable-log.ts";
import { toArchivedEntry } from "../../../store/archive/archived-entries.ts";
import { RetryingTask } from "./retrying-task.ts";

export interface UnarchivedLogOptions {
  readonly env: Env;
  readonly state: StateMachine;
  readonly stableLog: StableLog;
  readonly spool: ObjectStore;
  readonly spoolBytesMax: number;
  /** The size at which the Raft log drops entries regardless. */
  readonly logBytesMax: number;
  /** While a snapshot is installed, the log does not match the applied state. */
  readonly isInstalling: () => boolean;
  readonly isDiskLow: () => boolean;
}

export const BATCH_BYTES: number = 4 * 1024 * 1024;
const SLICE_BYTES = 256 * 1024;
/** Entries are spooled once they have waited this long, if there are enough for a file. */
const SPOOL_AFTER_MS = 5_000;
const SPOOL_FILE_BYTES_MIN = 1024 * 1024;

interface Mark extends Position {
  readonly atMs: number;
}

export class UnarchivedLog {
  readonly #options: UnarchivedLogOptions;
  readonly #files: LogObjects;
  readonly #task: RetryingTask;
  /** The applied positions at recent ticks. A batch ends at one, because only there is its revision known. */
  #marks: Mark[] = [];
  /** Sorted. Undefined until the spool has been listed. */
  #spooled: LogObject[] | undefined;
  #spoolBytes = 0;
  /** Entries up to here are not retained, because the spool could not take them. */
  #releasedTo = 0;

  constructor(options: UnarchivedLogOptions) {
    const { clock, log } = options.env;
    this.#options = options;
    this.#files = new LogObjects(options.spool, "", clock);
    this.#task = new RetryingTask({ name: "write the backup spool", clock, log });
  }

  get isReady(): boolean {
    return this.#spooled !== undefined;
  }

  get spoolBytes(): number {
    return this.#spoolBytes;
  }

  /** The Raft log must keep the entries after this index. */
  get retainedAfter(): number {
    return Math.max(this.unspooledAfter, this.#releasedTo);
  }

  /** The entries after this index are neither archived nor spooled. */
  get unspooledAfter(): number {
    return this.#options.state.backup.timeline === undefined ? Infinity : this.#spooledTo;
  }

  /** True if an entry after the archived index is neither in the spool nor in the Raft log. */
  get hasLostEntries(): boolean {
    return this.isReady && this.#spooledTo + 1 < this.#options.stableLog.firstIndex();
  }

  /** True if the entry after `index` is available, or does not exist yet. */
  has(index: number): boolean {
    return index + 1 >= this.#options.stableLog.firstIndex() || this.#find(index) !== undefined;
  }

  /** True if no spool file holds an entry up to `index`. */
  isSpoolClear(index: number): boolean {
    return this.#spooled?.every(({ first }) => first > index) === true;
  }

  /** Estimates the size of the applied entries after `index`. */
  bytesAfter(index: number): number {
    const { stableLog } = this.#options;
    if (index + 1 < stableLog.firstIndex()) return Infinity;
    const end = Math.min(this.#marks.at(-1)?.index ?? 0, stableLog.lastIndex());
    return stableLog.bytesIn(index + 1, end + 1);
  }

  tick(nowMs: number): void {
    this.mark();
    const retainedAfter = Math.min(this.#spooledTo, this.retainedAfter);
    const oldest = Math.max(retainedAfter, this.#options.stableLog.firstIndex() - 1);
    const obsolete = this.#countMarksThrough(oldest);
    if (obsolete > 0) this.#marks.splice(0, obsolete);
    const isDue = !this.isReady || this.#findObsolete().length > 0 || this.#isSpoolingDue(nowMs);
    if (isDue) this.#task.run(() => this.#updateSpool());
  }

  /** Lets a batch end at the current applied index. */
  mark(): void {
    const { state, isInstalling, env } = this.#options;
    const isNew = state.applied.index > (this.#marks.at(-1)?.index ?? 0);
    if (!isNew || isInstalling() || state.backup.timeline === undefined) return;
    this.#marks.push({ ...state.position, atMs: env.clock.monotonicMs() });
  }

  /** Returns the next batch after `index`, within one timeline. Undefined if there is none, or `has` is false. */
  async read(index: number): Promise<LogBatch | undefined> {
    const object = this.#find(index);
    if (object === undefined) return this.#readRaftLog(index);
    try {
      const frames = new FrameDecoder().decode(object.name, await this.#files.read(object));
      const batch = (await frames.next()).value as LogBatch;
      const entries = batch.entries.filter((entry) => entry.index > index);
      return { ...batch, first: index + 1, entries };
    } catch (error) {
      if (!(error instanceof BadObjectError)) throw error;
      this.#options.env.log.warn("discarding a file of the backup spool", { error });
      await this.#remove([object]);
      return undefined;
    }
  }

  /** Waits for a running write. */
  async stop(): Promise<void> {
    this.#options.spool.close();
    await this.#task.stop();
  }

  /** The end of the archived and spooled entries. */
  get #spooledTo(): number {
    const { archivedIndex } = this.#options.state.backup.progress;
    return contiguousLogs(this.#spooled ?? [], archivedIndex).at(-1)?.index ?? archivedIndex;
  }

  #find(index: number): LogObject | undefined {
    return this.#spooled?.find((object) => object.first <= index + 1 && index < object.index);
  }

  #countMarksThrough(index: number): number {
    return partitionPoint(this.#marks.length, (position) => this.#marks[position]!.index <= index);
  }

  async #readRaftLog(after: number): Promise<LogBatch | undefined> {
    const { stableLog, isInstalling, env } = this.#options;
    const isReadable = (index: number): boolean =>
      !isInstalling() && index >= stableLog.firstIndex();
    const end = isReadable(after + 1) ? this.#chooseEnd(after) : undefined;
    if (end === undefined) return undefined;
    const entries: ArchivedEntry[] = [];
    // Yielding after every slice would limit a busy member to one slice per event-loop iteration.
    const slicer = new TimeSlicer(env.clock, undefined, LOG_SLICE_MS_MAX);
    for (let next = after + 1; next <= end.index;) {
      if (!isReadable(next)) return undefined;
      const slice = stableLog.entries(next, end.index + 1, SLICE_BYTES);
      for (const entry of slice) {
        const archived = toArchivedEntry(entry);
        if (archived !== undefined) entries.push(archived);
      }
      next += slice.length;
      await slicer.pause();
    }
    return {
      first: after + 1,
      index: end.index,
      revision: end.revision,
      timeMs: end.timeMs,
      stamp: end.stamp,
      entries,
    };
  }

  #chooseEnd(after: number): Position | undefined {
    const { stableLog, state } = this.#options;
    const marks = this.#marks.slice(this.#countMarksThrough(after));
    const fits = (position: number): boolean =>
      stableLog.bytesIn(after + 1, marks[position]!.index + 1) <= BATCH_BYTES;
    const end = marks[Math.max(0, partitionPoint(marks.length, fits) - 1)];
    const next = state.backup.record.timelines.find(({ startIndex }) => startIndex > after);
    if (end === undefined || next === undefined || next.startIndex > end.index) return end;
    return { index: next.startIndex, revision: next.replacedRevision, timeMs: next.startTime };
  }

  #isSpoolingDue(nowMs: number): boolean {
    const { stableLog, spoolBytesMax, logBytesMax } = this.#options;
    const after = Math.max(this.retainedAfter, stableLog.firstIndex() - 1);
    const oldest = this.#marks[this.#countMarksThrough(after)];
    if (oldest === undefined) return false;
    const bytes = this.bytesAfter(after);
    const isWorthFile = bytes > Math.min(SPOOL_FILE_BYTES_MIN, spoolBytesMax / 16);
    return bytes > logBytesMax / 2 || (isWorthFile && nowMs > oldest.atMs + SPOOL_AFTER_MS);
  }

  /** A low disk evicts the newest file, because the entries after a gap are useless. */
  #findObsolete(): LogObject[] {
    const { state, isDiskLow } = this.#options;
    const { timeline, progress } = state.backup;
    const spooled = this.#spooled ?? [];
    const archivedIndex = timeline === undefined ? Infinity : progress.archivedIndex;
    const archived = spooled.filter(({ index }) => index <= archivedIndex);
    return archived.length === 0 && isDiskLow() ? spooled.slice(-1) : archived;
  }

  async #updateSpool(): Promise<void> {
    const { spool, env } = this.#options;
    if (this.#spooled === undefined) {
      await spool.removeAbandonedUploads("", Infinity);
      this.#setSpooled(await this.#files.list());
    }
    await this.#remove(this.#findObsolete());
    while (this.#isSpoolingDue(env.clock.monotonicMs())) {
      let isSpooled = false;
      try {
        isSpooled = await this.#spoolNext();
      } finally {
        if (!isSpooled) this.#releasedTo = this.#marks.at(-1)?.index ?? this.#releasedTo;
      }
    }
  }

  async #spoolNext(): Promise<boolean> {
    const { spoolBytesMax, isDiskLow, env } = this.#options;
    const after = this.#spooledTo;
    const batch = isDiskLow() ? undefined : await this.#readRaftLog(after);
    // The entries may have been archived and released during the read, which is no reason to release later ones.
    if (batch === undefined) return this.#spooledTo > after;
    const frame = await new FrameEncoder(env.random).encode("", batch);
    if (this.#spoolBytes + frame.length > spoolBytesMax) return false;
    const written = await this.#files.write(batch.first, batch, frame);
    this.#setSpooled([...this.#spooled!, written].sort((a, b) => a.first - b.first));
    return true;
  }

  async #remove(objects: readonly LogObject[]): Promise<void> {
    if (objects.length === 0) return;
    await this.#options.spool.delete(objects.map(({ name }) => name));
    this.#setSpooled(this.#spooled!.filter((object) => !objects.includes(object)));
  }

  #setSpooled(objects: LogObject[]): void {
    this.#spooled = objects;
    this.#spoolBytes = objects.reduce((sum, { bytes }) => sum + bytes, 0);
  }
}
