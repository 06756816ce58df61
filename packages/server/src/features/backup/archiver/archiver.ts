/**
 * Uploads the log and full snapshots while this member is the archiver of one timeline. It writes only committed
 * entries, so an archiver that has not heard of its replacement yet does no harm.
 */
import { BackupHash, BackupProgress, type BackupTimeline } from "@kvorum/proto";
import { endIndex } from "../../../store/archive/branches.ts";
import { Catalog, type Timeline } from "../../../store/archive/catalog.ts";
import { encodeDocument, gapName, logDirectory } from "../../../store/archive/layout.ts";
import type { Position } from "../../../store/state/checkpoint-position.ts";
import { FrameEncoder, type LogBatch } from "../../../store/archive/log-frame.ts";
import { LogObjects } from "../../../store/archive/log-objects.ts";
import { publishSnapshot, uploadSnapshot } from "../../../store/archive/snapshot-objects.ts";
import { contiguousLogs, findSpans } from "../../../store/archive/spans.ts";
import { sleep } from "../../../base/env/sleep.ts";
import { formatId } from "../../../store/membership/member.ts";
import { withGap } from "../../../store/state/backup-store.ts";
import type { SnapshotFileStream } from "../../../member/interfaces.ts";
import { getTargetSettings } from "../../../config/backup-target.ts";
import { type ArchiveContext, ArchiveMaintenance } from "./archive-maintenance.ts";
import { reportTiming } from "./report-timing.ts";
import { RetryingTask } from "./retrying-task.ts";
import { BATCH_BYTES } from "./unarchived-log.ts";

export interface ArchiverOptions extends ArchiveContext {
  readonly openSnapshot: () => Promise<SnapshotFileStream>;

  /** The age of the oldest write that cannot be restored. */
  readonly lagMs: () => number;
}

/** A snapshot is due once the log since the last one exceeds both its size and this, which bounds the replay time. */
const SNAPSHOT_LOG_BYTES_MIN = 256 * 1024 * 1024;
const SNAPSHOT_BACKOFF_MS_MAX = 60_000;
const FIRST_SNAPSHOT_DELAY_MS_MAX = 20_000;
/** Every move under load skips a moment's revisions. It counts as a gap only if they span this long. */
const MOVE_GAP_MS_MIN = 5_000;
const POLL_MS = 50;
/** Hashing reads the whole store, so it is limited to this fraction of the time. */
const HASH_TIME_FRACTION = 1 / 200;
/** A hash is due when writes have paused for the first duration, or have continued for the second. */
const HASH_IDLE_MS = 2_000;
const HASH_BUSY_MS = 60_000;

/** True if the location holds what the cluster has archived last. During a gap, that may be only the snapshot. */
function holdsProgress(timelines: readonly Timeline[], progress: BackupProgress): boolean {
  const { archivedIndex, snapshotIndex, requiredSnapshotIndex } = progress;
  const neededIndex =
    snapshotIndex > 0 && requiredSnapshotIndex > snapshotIndex ? snapshotIndex : archivedIndex;
  return timelines.some((timeline) => endIndex(timeline) >= neededIndex);
}

export class Archiver {
  /** Ahead of the replicated copy. The fields about errors are left to the report. */
  readonly progress: BackupProgress;
  /** A hash that has not been reported yet. */
  hash: BackupHash | undefined;
  readonly maintenance: ArchiveMaintenance;
  readonly #options: ArchiverOptions;
  readonly #timeline: BackupTimeline;
  readonly #encoder: FrameEncoder;
  readonly #logTask: RetryingTask;
  readonly #snapshotTask: RetryingTask;
  readonly #hashTask: RetryingTask;
  /** The log up to here is uploaded even if it holds only reports. */
  #flushIndex = 0;
  /** The log up to here is uploaded at the usual interval even if it holds only reports. */
  #includedIndex = 0;
  #nextUploadMs = 0;
  #lastUpload: Position | undefined;
  /** The running time of the last snapshot that was not early. */
  #countedSnapshotMs = 0;
  #hashing = { revision: 0, lastMs: 0, notBeforeMs: 0, seenRevision: 0, seenMs: 0 };
  /** The previous archiver's error stands until this one has caught up, so that an alert does not flap. */
  #inheritedError: string;
  readonly #stop = new AbortController();

  constructor(options: ArchiverOptions) {
    const { env, state, target } = options;
    const { clock, log } = env;
    this.#options = options;
    this.#timeline = state.backup.timeline!;
    this.progress = { ...state.backup.progress };
    this.#inheritedError = this.progress.error;
    this.#encoder = new FrameEncoder(env.random, target.encryptor);
    this.#logTask = new RetryingTask({ name: "archive the log", clock, log });
    const backoffMsMax = SNAPSHOT_BACKOFF_MS_MAX;
    this.#snapshotTask = new RetryingTask({ name: "archive a snapshot", clock, log, backoffMsMax });
    this.#hashTask = new RetryingTask({ name: "hash the store", clock, log, backoffMsMax });
    this.#hashing.lastMs = clock.monotonicMs();
    this.maintenance = new ArchiveMaintenance({
      ...options,
      timeline: this.#timeline,
      progress: this.progress,
      onConnected: (timelines) => this.#adoptTarget(timelines),
      isChainWhole: () => this.#isChainWhole,
      onChainBroken: (reason, end) => {
        this.progress.restorableRevision = end?.revision ?? 0;
        this.progress.restorableTime = end?.timeMs ?? 0;
        this.#onGap(reason);
      },
    });
  }

  /** Why uploads fail, if they do. */
  get uploadError(): string | undefined {
    return this.maintenance.checkError ?? this.#logTask.error ?? this.#snapshotTask.error;
  }

  /** True if a listing has shown this archiver that the archive holds its history, and that it is restorable. */
  get isChecked(): boolean {
    return this.maintenance.isChecked && this.#isChainWhole;
  }

  /** Empty if there is none. */
  get error(): string {
    return this.uploadError ?? this.maintenance.tidyError ?? this.#inheritedError;
  }

  /** `mayGiveUp` permits a gap if this member lacks the next entries. */
  tick(nowMs: number, mayGiveUp: boolean): void {
    const { state, unarchived } = this.#options;
    const { progress, maintenance } = this;
    maintenance.tick(nowMs);
    const hasStarted = progress.snapshotIndex > 0 || progress.requiredSnapshotIndex > 0;
    // Entries before the first snapshot can never be restored, so they are not kept for an unreachable archive.
    if (!hasStarted) progress.archivedIndex = state.applied.index;
    if (!maintenance.isConnected) return;
    if (!hasStarted) progress.requiredSnapshotIndex = progress.archivedIndex;
    if (!unarchived.has(progress.archivedIndex)) {
      if (mayGiveUp) this.#logTask.run(() => this.#skipLostEntries());
      return;
    }
    if (this.#isUploadDue(nowMs)) this.#logTask.run(() => this.#uploadLog());
    if (this.#isSnapshotDue) this.#snapshotTask.run(() => this.#uploadSnapshot());
    else if (maintenance.hasCompletedPass) this.#inheritedError = "";
    if (this.#isHashDue(nowMs)) this.#hashTask.run(() => this.#computeHash());
  }

  /** Uploads the log up to `index` without the usual delay. */
  flush(index: number): void {
    this.#flushIndex = Math.max(this.#flushIndex, index);
  }

  /** Has the next regular upload include the reports up to `index`, which alone would not cause one. */
  include(index: number): void {
    this.#includedIndex = Math.max(this.#includedIndex, index);
  }

  /** Resolves when the running uploads have ended, which closing the store speeds up. Never rejects. */
  async stop(): Promise<void> {
    this.#stop.abort();
    const tasks = [this.maintenance, this.#logTask, this.#snapshotTask, this.#hashTask];
    await Promise.all(tasks.map((task) => task.stop()));
  }

  /**
   * Switches to this member's location once it is known to be usable. Until then the members retain the log, so a
   * mistyped URL loses nothing. Many URLs lead to one archive, so its content decides whether it is the same.
   */
  async #adoptTarget(timelines: readonly Timeline[]): Promise<void> {
    const { state, target, lagMs } = this.#options;
    const { store, encryptor } = target;
    const { progress } = this;
    const timeline = timelines.at(-1)!;
    const lacksWrites =
      progress.snapshotIndex > 0 && progress.restorableRevision < state.store.currentRevision;
    const isSame = progress.url === store.url || holdsProgress(timelines, progress);
    this.#countedSnapshotMs =
      timeline.snapshots.findLast(({ isEarly }) => !isEarly)?.runningMs ?? 0;
    // An archive stays marked as encrypted, so that a member without recipients cannot add plaintext to it.
    progress.encrypted = encryptor !== undefined || (progress.encrypted && isSame);
    if (isSame) {
      progress.url = store.url;
      return;
    }
    const end = findSpans(timeline).at(-1)?.end;
    if (end !== undefined) {
      await this.#writeGap(timeline.id, end.index + 1);
      Object.assign(progress, { restorableRevision: end.revision, restorableTime: end.timeMs });
      this.#onGap(
        `the cluster archived to ${progress.url} in between; use one --backup-to on all members`,
      );
    } else if (lacksWrites && lagMs() >= MOVE_GAP_MS_MIN) {
      this.#onGap(
        `the previous location, ${progress.url}, did not receive the last writes before the move`,
      );
    }
    const { encrypted, archivedIndex, snapshotTime, gapsTotal, lastGap } = progress;
    const kept = { encrypted, archivedIndex, snapshotTime, gapsTotal, lastGap };
    Object.assign(progress, BackupProgress.create({ ...kept, url: store.url }));
  }

  #writeGap(timeline: string, first: number): Promise<void> {
    const cause = "unavailable";
    const name = gapName(timeline, first, cause);
    return this.#options.target.store.put(name, encodeDocument({ first, cause }));
  }

  /** True if the newest snapshot and the archived log after it can be restored. */
  get #isChainWhole(): boolean {
    const { snapshotIndex, requiredSnapshotIndex, archivedIndex } = this.progress;
    const { startIndex } = this.#timelineAfter(archivedIndex - 1);
    return snapshotIndex >= Math.max(startIndex, requiredSnapshotIndex);
  }

  /** Returns the timeline of the entry after `index`. */
  #timelineAfter(index: number): BackupTimeline {
    const { timelines } = this.#options.state.backup.record;
    return timelines.findLast(({ startIndex }) => startIndex <= index) ?? this.#timeline;
  }

  #isUploadDue(nowMs: number): boolean {
    const { state, unarchived } = this.#options;
    const { archivedIndex } = this.progress;
    if (this.#flushIndex > archivedIndex) return true;
    const lastWriteIndex = state.backup.lastWriteIndex(state.applied.index);
    if (Math.max(lastWriteIndex, this.#includedIndex) <= archivedIndex) return false;
    return nowMs >= this.#nextUploadMs || unarchived.bytesAfter(archivedIndex) >= BATCH_BYTES;
  }

  async #uploadLog(): Promise<void> {
    const { env, target, unarchived } = this.#options;
    const { progress, maintenance } = this;
    let next: Promise<LogBatch | undefined> | undefined;
    do {
      this.#nextUploadMs = env.clock.monotonicMs() + target.uploadIntervalMs;
      const batch = (await next) ?? (await unarchived.read(progress.archivedIndex));
      if (batch === undefined) return;
      if (this.#logTask.error === undefined) next = this.#readAhead(batch.index);
      const { id } = this.#timelineAfter(batch.first - 1);
      const { runningMs } = maintenance.running.now;
      const previous = this.#lastUpload?.index === batch.first - 1 ? this.#lastUpload : undefined;
      const frames = await this.#encoder.encode(id, {
        ...batch,
        runningMs,
        idleMs: reportTiming(target.uploadIntervalMs).idleMs,
        previousStamp: previous?.stamp,
      });
      if (!this.#isCurrent) return;
      maintenance.attemptedIndex = batch.index;
      const objects = new LogObjects(target.store, logDirectory(id), env.clock);
      const object = await objects.write(batch.first, batch, frames).catch((error: unknown) => {
        // A long interval must not delay the retry.
        this.#nextUploadMs = 0;
        throw error;
      });
      maintenance.onLogObject({ object, frames });
      this.#lastUpload = { ...object, stamp: batch.stamp };
      this.#onArchived(batch.first, batch);
      // After a failure, the run ends with its first success, which clears the error.
    } while (this.#logTask.error === undefined && this.#isUploadDue(env.clock.monotonicMs()));
  }

  /** Overlaps the next read of a backlog with an upload. The caller repeats a read that fails, and gets its error. */
  #readAhead(index: number): Promise<LogBatch | undefined> | undefined {
    const { unarchived } = this.#options;
    if (unarchived.bytesAfter(index) < BATCH_BYTES) return undefined;
    return unarchived.read(index).catch(() => undefined);
  }

  #onArchived(first: number, end: Position): void {
    const { progress } = this;
    const { startIndex } = this.#timelineAfter(first - 1);
    progress.archivedIndex = end.index;
    if (progress.snapshotIndex < Math.max(startIndex, progress.requiredSnapshotIndex)) return;
    if (!this.maintenance.isConnected) return;
    progress.restorableRevision = end.revision;
    progress.restorableTime = end.timeMs;
  }

  /** False once a restore, a rescue or a divergence has ended the timeline, even before `stop` is called. */
  get #isCurrent(): boolean {
    const { timeline } = this.#options.state.backup;
    return (
      !this.#stop.signal.aborted &&
      this.maintenance.isConnected &&
      timeline?.id === this.#timeline.id
    );
  }

  async #skipLostEntries(): Promise<void> {
    const { state, target } = this.#options;
    const { progress } = this;
    const first = progress.archivedIndex + 1;
    const { id } = this.#timelineAfter(first - 1);
    // An earlier archiver may have uploaded more than it reported. A gap starts where the archived log ends.
    const { logs, snapshots } = await new Catalog(target.store).timeline(id);
    const unreported = contiguousLogs(logs, first - 1).at(-1);
    if (unreported !== undefined) return this.#onArchived(first, unreported);
    await this.#writeLaterGaps(first);
    if (progress.snapshotIndex > 0 || snapshots.length > 0) {
      await this.#writeGap(id, first);
      this.#onGap(
        "the log was released before it could be archived; the archive was unreachable " +
          "for longer than --backup-spool-bytes covers, or no member had --backup-to",
      );
    }
    progress.archivedIndex = progress.requiredSnapshotIndex = state.applied.index;
  }

  /** The skip also passes the timelines of later live restores, in which an unreported snapshot may exist. */
  async #writeLaterGaps(first: number): Promise<void> {
    const { state, target } = this.#options;
    const { timelines } = state.backup.record;
    for (const [position, { id, startIndex }] of timelines.entries()) {
      if (startIndex < first) continue;
      const end = findSpans(await new Catalog(target.store).timeline(id)).at(-1)?.end;
      const isCut = end !== undefined && end.index !== timelines[position + 1]?.startIndex;
      if (isCut) await this.#writeGap(id, end.index + 1);
    }
  }

  /** A gap that is still open is not counted again. */
  #onGap(reason: string): void {
    const { state, env } = this.#options;
    const { progress } = this;
    if (progress.snapshotIndex === 0 || progress.snapshotIndex >= progress.requiredSnapshotIndex) {
      Object.assign(progress, withGap(progress, reason, state.position.timeMs));
      env.log.error("the backup has a gap; taking a full snapshot", { reason });
    }
    progress.requiredSnapshotIndex = Math.max(state.applied.index, progress.snapshotIndex + 1);
  }

  get #isSnapshotDue(): boolean {
    const { state, target, env } = this.#options;
    const { snapshotIndex, snapshotTime } = this.progress;
    // A snapshot must differ from the last one, which the next report ensures.
    if (state.applied.index <= snapshotIndex) return false;
    // After a step of the clock, a restore by time needs a snapshot with the new time.
    return (
      this.#isSnapshotNeeded ||
      Math.abs(env.clock.wallMs() - snapshotTime) > target.snapshotIntervalMs
    );
  }

  get #isSnapshotNeeded(): boolean {
    const { snapshotIndex, requiredSnapshotIndex } = this.progress;
    const { logBytes, snapshotBytes, wantedSnapshotIndex } = this.maintenance;
    const { requestedSnapshotIndex } = this.#options.state.backup.record;
    const needed = [requiredSnapshotIndex, requestedSnapshotIndex, wantedSnapshotIndex];
    return (
      snapshotIndex < Math.max(this.#timeline.startIndex, ...needed) ||
      logBytes > Math.max(snapshotBytes, SNAPSHOT_LOG_BYTES_MIN)
    );
  }

  async #uploadSnapshot(): Promise<void> {
    const { env, target, openSnapshot } = this.#options;
    const { progress, maintenance } = this;
    const { logBytes } = maintenance;
    const sinceMs = maintenance.running.now.runningMs - this.#countedSnapshotMs;
    const isEarly = !this.#isSnapshotNeeded && sinceMs < target.snapshotIntervalMs / 2;
    const stream = await openSnapshot();
    const { runningMs } = maintenance.running.now;
    const iterator = stream.chunks[Symbol.asyncIterator]();
    const { position, totalBytes } = stream;
    try {
      if (position === undefined || !this.#isCurrent) return;
      const snapshot = await uploadSnapshot(target.store, {
        timeline: this.#timeline.id,
        position: { ...position, runningMs, isEarly: isEarly || undefined },
        nonce: formatId(env.random.nextUint64()),
        totalBytes,
        chunks: this.#releasing(stream, iterator),
        encryptor: target.encryptor,
      });
      this.flush(position.index);
      while (this.#isCurrent && !this.#isPublishable(position)) await sleep(env.clock, POLL_MS);
      // After a gap, nothing would continue this snapshot.
      if (!this.#isCurrent || position.index < progress.requiredSnapshotIndex) {
        return await target.store.delete([snapshot.name]);
      }
      await publishSnapshot(target.store, { ...snapshot, settings: getTargetSettings(target) });
      this.#countLateStart(position);
      const { index: snapshotIndex, revision, timeMs } = position;
      Object.assign(progress, { snapshotIndex, snapshotRevision: revision, snapshotTime: timeMs });
      progress.restorableRevision = Math.max(progress.restorableRevision, revision);
      progress.restorableTime = Math.max(progress.restorableTime, timeMs);
      // The next upload then reports the end of the chain that this snapshot has made restorable.
      this.flush(progress.archivedIndex + 1);
      if (!isEarly) this.#countedSnapshotMs = runningMs;
      maintenance.onSnapshot(snapshot, logBytes);
      env.log.info("archived a full snapshot", { revision, bytes: snapshot.bytes });
    } finally {
      await iterator.return?.();
    }
  }

  /** The writes between a live restore and the next snapshot are not restorable. That is normally a moment. */
  #countLateStart({ timeMs }: Position): void {
    const { progress } = this;
    const { replaces, startIndex, startTime } = this.#timeline;
    const isFirst =
      replaces !== "" && progress.snapshotIndex > 0 && progress.snapshotIndex < startIndex;
    if (!isFirst || timeMs < startTime + FIRST_SNAPSHOT_DELAY_MS_MAX) return;
    const reason = "no snapshot could be archived for some time after a live restore";
    Object.assign(progress, withGap(progress, reason, timeMs));
  }

  /**
   * If the log ended before the snapshot, a reader would take the entries in between for lost. The report comes first
   * so that a later archiver knows of a gap, and does not skip the log in the belief that there is no snapshot yet.
   */
  #isPublishable({ index }: Position): boolean {
    const { archivedIndex, requiredSnapshotIndex } = this.progress;
    const reported = this.#options.state.backup.progress;
    return archivedIndex >= index && reported.requiredSnapshotIndex === requiredSnapshotIndex;
  }

  async *#releasing(
    stream: SnapshotFileStream,
    iterator: AsyncIterator<Buffer>,
  ): AsyncGenerator<Buffer> {
    for (let next = await iterator.next(); next.done !== true; next = await iterator.next()) {
      if (this.#stop.signal.aborted) throw new Error("the member is no longer the archiver");
      yield next.value;
      stream.release(next.value);
    }
  }

  #isHashDue(nowMs: number): boolean {
    const { currentRevision } = this.#options.state.store;
    const hashing = this.#hashing;
    if (currentRevision !== hashing.seenRevision) {
      [hashing.seenRevision, hashing.seenMs] = [currentRevision, nowMs];
    }
    if (currentRevision === hashing.revision || nowMs < hashing.notBeforeMs) return false;
    return nowMs > hashing.seenMs + HASH_IDLE_MS || nowMs > hashing.lastMs + HASH_BUSY_MS;
  }

  /** The hash reaches the archive inside a report, and lets a replay be compared with the running cluster. */
  async #computeHash(): Promise<void> {
    const { state, env } = this.#options;
    const startMs = env.clock.monotonicMs();
    const { signal } = this.#stop;
    const { revision, compactRevision, hash } = await state.store.hashByRevision(0, false, signal);
    const lastMs = env.clock.monotonicMs();
    const notBeforeMs = lastMs + (lastMs - startMs) / HASH_TIME_FRACTION;
    Object.assign(this.#hashing, { revision, lastMs, notBeforeMs });
    // At the compacted revision, the hash depends on whether the member ran that compaction itself.
    if (revision > compactRevision) {
      this.hash = BackupHash.create({ revision, compactRevision, hash });
    }
  }
}
