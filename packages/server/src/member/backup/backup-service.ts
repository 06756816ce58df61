/**
 * Chooses the archiver through the log, runs it if it is this member, and reports the state of continuous backup.
 *
 * The archiver reports its progress as a log entry, at least once a second while it has work. Another member with
 * `--backup-to` takes over when the reports stop, or when they show an error that it does not get itself. A report or a
 * claim takes effect only if no other came first.
 */
import {
  BackupChange,
  BackupProgress,
  BackupSnapshotResponse,
  BackupStatus,
  BackupStatusResponse,
  EtcdError,
  GrpcCode,
} from "@kvorum/proto";
import { type GetCaller, MEMBER } from "../../auth/caller.ts";
import { deriveTimelineId } from "../../backup-archive/layout.ts";
import { sleep } from "../../env/sleep.ts";
import { CAPABILITY_SINCE } from "../../lib/capabilities.ts";
import { formatId } from "../../membership/member.ts";
import { DirectoryStore } from "../../object-store/directory-store.ts";
import { NONE } from "../../raft/messages.ts";
import type { BackupStore } from "../apply/backup-store.ts";
import type { BackupStream } from "../interfaces.ts";
import type { BackupTarget } from "../member-options.ts";
import type { MemberComponents } from "../member-services.ts";
import type { ReleaseTracker } from "../routines/release-tracker.ts";
import { LOG_BYTES_MAX } from "../snapshots/checkpointer.ts";
import { readReplayTimes } from "./archive-maintenance.ts";
import { Archiver } from "./archiver.ts";
import { checkArchive } from "./check-archive.ts";
import { RetryingTask } from "./retrying-task.ts";
import { UnarchivedLog } from "./unarchived-log.ts";

export interface BackupServiceOptions extends MemberComponents {
  /** Not used during construction. */
  readonly member: {
    readonly maintenance: { backup(): Promise<BackupStream> };
    readonly releases: Pick<ReleaseTracker, "lacking">;
  };
}

const BUSY_REPORT_MS = 1_000;
/** Each report of an idle cluster is archived, which extends the restorable time and detects an outage. */
const IDLE_REPORT_MS = 30_000;
/** How late a report must be before another member takes over. */
const TAKEOVER_MS = 2_000;
/** A follower has more spare capacity than the leader, so it gets to claim first. */
const LEADER_DELAY_MS = 500;
/** A member that lacks entries waits this long for one that has them. */
const GIVE_UP_MS = 8_000;
/** After the archiver has failed for this long, the others try the archive themselves. */
const FAILING_TAKEOVER_MS = 15_000;
const FAILING_TAKEOVER_MS_MAX = 600_000;
/** Limits the wait for the archive during shutdown, and in a status request. */
const ARCHIVE_WAIT_MS = 2_000;
const POLL_MS = 10;

export class BackupService {
  readonly #options: BackupServiceOptions;
  readonly #target: BackupTarget | undefined;
  readonly #unarchived: UnarchivedLog | undefined;
  readonly #proposing: RetryingTask;
  /** `key` identifies the claim and the timeline that the archiver was started for. */
  #running: { readonly archiver: Archiver; readonly key: string } | undefined;
  #stopping: Promise<unknown> = Promise.resolve();
  #sequence = -1;
  /** Monotonic times since which: there was no report, no report despite work, an error, and missing entries. */
  readonly #since = { report: 0, work: 0, error: 0, lacking: 0 };
  #idleReportMs = 0;
  #nextProbeMs = 0;
  /** The last wall-clock time at which everything was restorable. */
  #caughtUpMs = 0;
  /** False until this process has applied all that was committed when it started. */
  #hasCaughtUp = false;
  #isStopped = false;

  constructor(options: BackupServiceOptions) {
    const { deps, opened, core, disk, settings } = options;
    const { env, backup: target } = deps;
    const spoolPath = `${opened.store.dataDirectory}/member/backup-spool`;
    this.#options = options;
    this.#target = target;
    this.#proposing = new RetryingTask({ name: "replicate the backup's progress", ...env });
    this.#unarchived =
      target &&
      new UnarchivedLog({
        ...opened,
        env,
        spool: new DirectoryStore(env, spoolPath),
        spoolBytesMax: target.spoolBytesMax,
        logBytesMax: settings.logBytesMax ?? LOG_BYTES_MAX,
        isInstalling: () => core.driver.isInstalling,
        isDiskLow: () => disk.isLow,
      });
    // A spool from an earlier run with `--backup-to` would otherwise stay forever.
    if (target === undefined) this.#proposing.run(() => env.fs.remove(spoolPath));
  }

  /** The Raft log must keep the entries after this index. */
  get retainedAfter(): number {
    return this.#unarchived?.retainedAfter ?? Infinity;
  }

  get isArchiver(): boolean {
    return this.#backup.record.archiverId === this.#options.opened.identity.memberId;
  }

  /** True if this member holds no entry up to `index` for the archive's sake. */
  isArchived(index: number): boolean {
    if (this.#unarchived === undefined || this.#backup.timeline === undefined) return true;
    this.#running?.archiver.flush(index);
    const needed = Math.min(index, this.#lastWriteIndex);
    return this.#backup.progress.archivedIndex >= needed && this.#unarchived.isSpoolClear(needed);
  }

  tick(nowMs: number): void {
    if (this.#isStopped || !this.#isEnabled) return;
    this.#unarchived?.tick(nowMs);
    this.#observe(nowMs);
    this.#updateArchiver(nowMs);
    const { driver } = this.#options.core;
    const mayGiveUp = nowMs >= this.#since.lacking + GIVE_UP_MS || this.#isAlone;
    this.#running?.archiver.tick(nowMs, mayGiveUp);
    if (driver.leader === NONE || driver.isInstalling) return;
    if (this.#target === undefined) return this.#resignIfOrphaned(nowMs);
    const isLacking = this.#since.lacking < nowMs && !this.#isAlone;
    const archiver = this.#running?.archiver;
    if (archiver === undefined) return this.#claimIfDue(this.#target, nowMs, isLacking);
    // Silence lets a member that has the missing entries take over, once all know which entries those are.
    const isReported = archiver.progress.archivedIndex === this.#backup.progress.archivedIndex;
    if (!isLacking || mayGiveUp || !isReported) this.#reportIfDue(archiver, nowMs);
  }

  status(): BackupStatus {
    const { state } = this.#options.opened;
    const { record, timeline, lineage, progress } = this.#backup;
    const enabled = this.#isEnabled;
    const sinceMs = Math.max(
      this.#caughtUpMs,
      progress.restorableTime || (timeline?.startTime ?? 0),
    );
    const hasLag = enabled && sinceMs > 0 && this.#hasWork;
    const name = state.cluster.member(record.archiverId)?.name;
    const waiting = this.#target &&
      !this.#isSupported && {
        url: this.#target.store.url,
        error: `a member runs a release older than ${CAPABILITY_SINCE.backup}; upgrade it`,
      };
    return BackupStatus.create({
      enabled,
      archiver: record.archiverId === NONE ? "" : name || formatId(record.archiverId),
      timeline: timeline?.id ?? "",
      lineage,
      lagMs: hasLag ? Math.max(0, state.position.timeMs - sinceMs) : 0,
      spoolBytes: this.#unarchived?.spoolBytes ?? 0,
      progress: { ...progress, ...waiting },
    });
  }

  /** Includes a verification that the archiver has not noticed yet, if the archive responds quickly. */
  async refreshedStatus(): Promise<BackupStatusResponse> {
    const { timeline, progress } = this.#backup;
    const store = this.#target?.store;
    const reading =
      timeline && store?.url === progress.url
        ? readReplayTimes(store, timeline.id, progress).catch(() => undefined)
        : undefined;
    const times = await Promise.race([
      reading,
      sleep(this.#options.deps.env.clock, ARCHIVE_WAIT_MS),
    ]);
    const status = this.status();
    return BackupStatusResponse.create({
      status: { ...status, progress: { ...status.progress!, ...times } },
    });
  }

  async requestSnapshot(getCaller: GetCaller): Promise<BackupSnapshotResponse> {
    if (!this.#isEnabled) {
      throw new EtcdError(
        GrpcCode.FailedPrecondition,
        "continuous backup is not enabled; start the members with --backup-to",
      );
    }
    const change = BackupChange.create({ requestSnapshot: true });
    const { index } = await this.#options.core.proposals.submit("backup", change, getCaller());
    return BackupSnapshotResponse.create({ index });
  }

  /** Archives the last writes before a shutdown, unless the archive is slow or failing. Never rejects. */
  async flush(): Promise<void> {
    const { clock } = this.#options.deps.env;
    const archiver = this.#running?.archiver;
    const index = this.#lastWriteIndex;
    const deadlineMs = clock.monotonicMs() + ARCHIVE_WAIT_MS;
    archiver?.flush(index);
    while (archiver !== undefined && archiver.uploadError === undefined && !this.#isStopped) {
      if (archiver.progress.archivedIndex >= index || clock.monotonicMs() > deadlineMs) return;
      this.tick(clock.monotonicMs());
      await sleep(clock, POLL_MS);
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#stopArchiver();
    this.#target?.store.close();
    await Promise.all([this.#stopping, this.#unarchived?.stop(), this.#proposing.stop()]);
  }

  get #backup(): BackupStore {
    return this.#options.opened.state.backup;
  }

  get #isEnabled(): boolean {
    return this.#target !== undefined || this.#backup.record.archiverId !== NONE;
  }

  get #lastWriteIndex(): number {
    return this.#backup.lastWriteIndex(this.#options.opened.state.applied.index);
  }

  get #isAlone(): boolean {
    return this.#options.opened.state.cluster.size === 1;
  }

  get #isSupported(): boolean {
    return this.#options.member.releases.lacking("backup").length === 0;
  }

  /** True if something is not restorable yet. All members agree on this, so they agree on when a report is late. */
  get #hasWork(): boolean {
    const { timeline, progress } = this.#backup;
    const neededIndex = Math.max(timeline?.startIndex ?? Infinity, progress.requiredSnapshotIndex);
    return progress.snapshotIndex < neededIndex || progress.archivedIndex < this.#lastWriteIndex;
  }

  #observe(nowMs: number): void {
    const { opened, core } = this.#options;
    const { record, progress, timeline } = this.#backup;
    const since = this.#since;
    // Nobody can report without a leader.
    if (record.sequence !== this.#sequence || core.driver.leader === NONE) since.report = nowMs;
    this.#sequence = record.sequence;
    const isSnapshotRequested = record.requestedSnapshotIndex > progress.snapshotIndex;
    if (!this.#hasWork) this.#caughtUpMs = opened.state.position.timeMs;
    since.work = this.#hasWork || isSnapshotRequested ? Math.max(since.work, since.report) : nowMs;
    if (!progress.blocked || since.error === 0) since.error = nowMs;
    const { archivedIndex } = this.#running?.archiver.progress ?? progress;
    const isLacking = timeline !== undefined && this.#unarchived?.has(archivedIndex) === false;
    if (!isLacking || since.lacking === 0) since.lacking = nowMs;
  }

  #updateArchiver(nowMs: number): void {
    const { deps, opened, core, member } = this.#options;
    const { record, timeline } = this.#backup;
    const [target, unarchived] = [this.#target, this.#unarchived];
    const key = this.isArchiver && timeline ? `${record.claimIndex} ${timeline.id}` : undefined;
    if (key === this.#running?.key) return;
    this.#stopArchiver();
    if (key === undefined || target === undefined || unarchived?.isReady !== true) return;
    const catchUp = (): Promise<void> => this.#catchUp();
    // After a restart, the log may still hold reports that an archiver with the older progress would undo.
    if (!this.#hasCaughtUp) {
      if (core.driver.leader !== NONE) this.#proposing.run(catchUp);
      return;
    }
    const { env } = deps;
    const openSnapshot = (): Promise<BackupStream> => member.maintenance.backup();
    const parts = { env, state: opened.state, target, unarchived, openSnapshot, catchUp };
    this.#running = { key, archiver: new Archiver({ ...parts, ...opened.identity }) };
    this.#idleReportMs = nowMs;
    env.log.info("archiving continuous backups", { url: target.store.url, timeline: timeline?.id });
  }

  async #catchUp(): Promise<void> {
    await this.#options.core.reads.wait();
    this.#hasCaughtUp = true;
  }

  #stopArchiver(): void {
    this.#stopping = Promise.all([this.#stopping, this.#running?.archiver.stop()]).then(
      () => undefined,
    );
    this.#running = undefined;
  }

  #reportIfDue(archiver: Archiver, nowMs: number): void {
    const reported = this.#backup.progress;
    const { error } = archiver;
    const blocked = archiver.uploadError !== undefined;
    const progress = {
      ...archiver.progress,
      error,
      blocked,
      errorSince:
        error === "" ? 0 : reported.errorSince || this.#options.opened.state.position.timeMs,
      spoolOverflowed: blocked && reported.snapshotIndex > 0 && this.#unarchived!.hasLostEntries,
    };
    const { hash, maintenance } = archiver;
    const isIdleReport = nowMs >= this.#idleReportMs + IDLE_REPORT_MS;
    const isBusyReport = nowMs >= this.#since.work + BUSY_REPORT_MS;
    // Before the first snapshot, the index follows the reports themselves.
    const ignored = !maintenance.isConnected && { archivedIndex: reported.archivedIndex };
    const hasChanged = !isSameProgress({ ...progress, ...ignored }, reported);
    if (!(hasChanged || isIdleReport || isBusyReport || hash || maintenance.isDiverged)) return;
    this.#proposing.run(async () => {
      const newTimeline = maintenance.isDiverged ? this.#createTimelineId() : "";
      const index = await this.#propose({ progress, hash, newTimeline });
      if (index === undefined) return;
      if (archiver.hash === hash) archiver.hash = undefined;
      if (isIdleReport) this.#idleReportMs = nowMs;
      if (isIdleReport || hash !== undefined) archiver.flush(index);
    });
  }

  #claimIfDue(target: BackupTarget, nowMs: number, isLacking: boolean): void {
    const { opened, core } = this.#options;
    const { record, timeline, progress } = this.#backup;
    const isVoter = opened.state.cluster.member(opened.identity.memberId)?.isLearner === false;
    if (!isVoter || this.#unarchived?.isReady !== true || !this.#isSupported) return;
    const delayMs = core.driver.isLeader && !this.#isAlone ? LEADER_DELAY_MS : 0;
    const sinceMs = nowMs - delayMs - (isLacking ? GIVE_UP_MS : 0);
    const isVacant = record.archiverId === NONE || timeline === undefined;
    const isDue = isVacant ? sinceMs >= this.#since.report : this.#isReportLate(sinceMs);
    const isBetter =
      nowMs > this.#since.error + this.#failingTakeoverMs ||
      (target.encryptor !== undefined && !progress.encrypted);
    if (!isDue && (!isBetter || isLacking || nowMs < this.#nextProbeMs)) return;
    this.#proposing.run(async () => {
      const { sequence } = record;
      if (!isDue && !(await this.#canUseArchive(target, nowMs))) return;
      // The member list must be current, or a member of an older release could be overlooked.
      await this.#catchUp();
      if (!this.#isSupported || (isDue && this.#backup.record.sequence !== sequence)) return;
      const current = this.#backup;
      const newTimeline = current.timeline === undefined ? this.#createTimelineId() : "";
      const url = current.progress.url || target.store.url;
      await this.#propose({ progress: { ...current.progress, url, blocked: false }, newTimeline });
    });
  }

  /** Grows with the error's age, because an error that all members get would otherwise rotate the role without pause. */
  get #failingTakeoverMs(): number {
    const ageMs = this.#options.deps.env.clock.wallMs() - this.#backup.progress.errorSince;
    return Math.min(Math.max(FAILING_TAKEOVER_MS, ageMs / 4), FAILING_TAKEOVER_MS_MAX);
  }

  async #canUseArchive(target: BackupTarget, nowMs: number): Promise<boolean> {
    this.#since.error = nowMs;
    this.#nextProbeMs = nowMs + FAILING_TAKEOVER_MS;
    return checkArchive(target, this.#backup).then(
      () => true,
      () => false,
    );
  }

  #isReportLate(nowMs: number): boolean {
    const { report, work } = this.#since;
    return nowMs > Math.min(work + BUSY_REPORT_MS, report + IDLE_REPORT_MS) + TAKEOVER_MS;
  }

  /** Ends continuous backup if the archiver has lost its flag or was removed, and no other member takes over. */
  #resignIfOrphaned(nowMs: number): void {
    const { opened, core } = this.#options;
    const { record, progress } = this.#backup;
    const isRemoved = opened.state.cluster.isRemoved(record.archiverId);
    const isOrphaned = isRemoved && core.driver.isLeader && this.#isReportLate(nowMs - GIVE_UP_MS);
    if (!this.isArchiver && !isOrphaned) return;
    this.#proposing.run(async () => {
      await this.#propose({
        archiverId: NONE,
        progress: { ...progress, error: "", errorSince: 0, blocked: false },
      });
    });
  }

  #createTimelineId(): string {
    const { deps, opened } = this.#options;
    return deriveTimelineId(formatId(deps.env.random.nextUint64()), opened.state.applied.index);
  }

  /** Resolves to the entry's index, or to undefined if the change had no effect or may have been lost. */
  async #propose(fields: Partial<BackupChange>): Promise<number | undefined> {
    const { opened, core, deps } = this.#options;
    const { sequence } = this.#backup.record;
    const change = BackupChange.create({
      sequence,
      archiverId: opened.identity.memberId,
      ...fields,
    });
    const submitted = core.proposals.submit("backup", change, MEMBER).then(
      ({ index, isAccepted }) => (isAccepted ? index : undefined),
      () => undefined,
    );
    // A proposal that was lost in a leader change would time out only after another member has taken over.
    return Promise.race([submitted, sleep(deps.env.clock, BUSY_REPORT_MS).then(() => undefined)]);
  }
}

function isSameProgress(a: BackupProgress, b: BackupProgress): boolean {
  return BackupProgress.encode(a).equals(BackupProgress.encode(b));
}
