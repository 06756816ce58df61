/**
 * Chooses the archiver through the log, runs it if it is this member, and reports the state of continuous backup.
 *
 * The archiver reports its progress as a log entry, at the intervals in `report-timing.ts`. Another member with a
 * backup location takes over when the reports stop, or when they show an error that it does not get itself. A report or a
 * claim takes effect only if no other came first.
 */
import {
  BackupChange,
  BackupSnapshotResponse,
  BackupState,
  BackupStatus,
  BackupStatusResponse,
} from "@kvorum/proto";
import { failedPrecondition } from "../../../base/lib/status-errors.ts";
import { type Caller, type GetCaller, MEMBER } from "../../../store/auth/caller.ts";
import { deriveTimelineId } from "../../../store/archive/layout.ts";
import { sleep } from "../../../base/env/sleep.ts";
import { formatId } from "../../../store/membership/member.ts";
import { NONE } from "../../../consensus/raft/messages.ts";
import type { BackupChangeResult, BackupStore } from "../../../store/state/backup-store.ts";
import type { SnapshotFileStream } from "../../../member/interfaces.ts";
import type { BackupTarget } from "../../../config/backup-target.ts";
import { NONE_VALUE } from "../../../config/backup-values.ts";
import { readReplayTimes } from "./archive-maintenance.ts";
import { Archiver } from "./archiver.ts";
import { type BackupHost, BackupStandby } from "./backup-standby.ts";
import { describeMember, isSameProgress, toBackupState, withoutTimeline } from "./backup-status.ts";
import { checkArchive } from "../../../store/archive/check-archive.ts";
import { LagTracker } from "./lag-tracker.ts";
import { ReportMonitor } from "./report-monitor.ts";
import { FIXED_TIMING, reportTiming } from "./report-timing.ts";
import { RetryingTask } from "./retrying-task.ts";
import { electionTimeoutMs, type MemberSettings } from "../../../member/member-options.ts";

/** After the archiver has failed for this long, the others try the archive themselves. */
const FAILING_TAKEOVER_MS = 15_000;
const FAILING_TAKEOVER_MS_MAX = 600_000;
/** Limits the wait for the archive during shutdown, and in a status request. */
const ARCHIVE_WAIT_MS = 2_000;
const POLL_MS = 10;
const ONLY_SHADOWS =
  'only a shadow member archives during a migration from etcd; run "kvorumctl migrate finalize"';

/** A shorter election timeout does not make the archive respond sooner. */
const TAKEOVER_UNIT_MS_MIN = 1_000;

/** The timeouts of archiver failover. Each must exceed the commit latency, so all follow the election timeout. */
interface TakeoverTiming {
  readonly proposalWaitMs: number;
  /** How late a report must be before another member takes over. */
  readonly takeoverMs: number;
  /** A follower has more spare capacity than the leader, so it gets to claim first. */
  readonly leaderDelayMs: number;
  /** A member whose location has failed its checks lets the others claim first. */
  readonly unfitDelayMs: number;
  /** A member that lacks the next entries waits this long for one that has them. */
  readonly lackingDelayMs: number;
}

function takeoverTiming(settings: MemberSettings): TakeoverTiming {
  const unitMs = Math.max(TAKEOVER_UNIT_MS_MIN, electionTimeoutMs(settings));
  return {
    proposalWaitMs: unitMs,
    takeoverMs: 2 * unitMs,
    leaderDelayMs: unitMs / 2,
    unfitDelayMs: 2 * unitMs,
    lackingDelayMs: 8 * unitMs,
  };
}

export class BackupService {
  readonly #options: BackupHost;
  readonly #standby: BackupStandby;
  readonly #timing: TakeoverTiming;
  readonly #reports: ReportMonitor;
  readonly #lag = new LagTracker();
  readonly #proposing: RetryingTask;
  /** `key` identifies the claim and the timeline that the archiver was started for. */
  #running:
    | { readonly archiver: Archiver; readonly key: string; readonly timeline: string }
    | undefined;
  #stopping: Promise<unknown> = Promise.resolve();
  /** The timeline of an archiver that has been stopped, until its requests have ended. */
  #stoppingTimeline: string | undefined;
  /** While this member lacks the next entries: the time until which it waits for one that has them. */
  #giveUpAtMs: number | undefined;
  /** The monotonic time since which the archiver has been unable to upload. */
  #blockedSinceMs = 0;
  /** Like `#blockedSinceMs`, but not reset by this member's own attempts, nor by a takeover. */
  #failingSinceMs = 0;
  #idleReportMs = 0;
  #nextProbeMs = 0;
  /** False until this process has applied all that was committed when it started. */
  #hasCaughtUp = false;
  #isStopped = false;

  constructor(options: BackupHost) {
    const { env } = options.deps;
    this.#options = options;
    this.#timing = takeoverTiming(options.settings);
    this.#reports = new ReportMonitor(this.#timing.takeoverMs);
    this.#proposing = new RetryingTask({ name: "replicate the backup's progress", ...env });
    this.#standby = new BackupStandby(options);
  }

  /** The Raft log must keep the entries after this index. */
  get retainedAfter(): number {
    return this.#standby.unarchived?.retainedAfter ?? Infinity;
  }

  get unarchivedAfter(): number {
    return this.#standby.unarchived?.unspooledAfter ?? Infinity;
  }

  get isArchiver(): boolean {
    return this.#backup.record.archiverId === this.#options.opened.identity.memberId;
  }

  /** True if this member holds no entry up to `index` for the archive's sake. */
  isArchived(index: number): boolean {
    const { unarchived } = this.#standby;
    if (unarchived === undefined || this.#backup.timeline === undefined) return true;
    this.#running?.archiver.flush(index);
    const needed = Math.min(index, this.#lastWriteIndex);
    return this.#backup.progress.archivedIndex >= needed && unarchived.isSpoolClear(needed);
  }

  tick(nowMs: number): void {
    if (this.#isStopped) return;
    if (this.#standby.followSettings(nowMs, this.#running?.archiver)) {
      this.#stopArchiver();
      // The archiver gets the same settings, so its last report is no reason to replace it.
      this.#nextProbeMs = nowMs + FAILING_TAKEOVER_MS;
    }
    if (!this.#isEnabled) return;
    this.#standby.unarchived?.tick(nowMs);
    this.#observe(nowMs);
    this.#updateArchiver(nowMs);
    const { driver } = this.#options.core;
    const mayGiveUp = nowMs >= (this.#giveUpAtMs ?? Infinity) || this.#isAlone;
    this.#running?.archiver.tick(nowMs, mayGiveUp);
    if (driver.leader === NONE || driver.isInstalling) return;
    if (!this.#hasCaughtUp) return this.#proposing.run(() => this.#catchUp());
    if (!this.#standby.targets.isEnabled) return this.#resignIfOrphaned(nowMs);
    const { target } = this.#standby.targets;
    if (target === undefined) return;
    this.#standby.checkLocation(nowMs);
    const isLacking = this.#giveUpAtMs !== undefined && !this.#isAlone;
    const archiver = this.#running?.archiver;
    if (archiver === undefined) return this.#claimIfDue(target, nowMs, isLacking);
    if (archiver.maintenance.isConnected) this.#options.recorder.record(target);
    // Silence lets a member that has the missing entries take over, once all know which entries those are.
    // The others notice it after the reported interval, which must therefore be short.
    const intervalMs = isLacking ? FIXED_TIMING.busyMs : Math.ceil(target.uploadIntervalMs);
    const { archivedIndex, uploadIntervalMs: reportedMs } = this.#backup.progress;
    const isKnown = archiver.progress.archivedIndex === archivedIndex && reportedMs <= intervalMs;
    if (!isLacking || mayGiveUp || !isKnown) this.#reportIfDue(archiver, intervalMs, nowMs);
  }

  status(hasQuorum: boolean = this.#hasQuorum): BackupStatus {
    const { opened, deps } = this.#options;
    const { record, timeline, lineage, progress: reported } = this.#backup;
    const nowMs = deps.env.clock.monotonicMs();
    const [enabled, objection] = [this.#isEnabled, this.#objection];
    const progress = enabled && timeline === undefined ? withoutTimeline(reported) : reported;
    const lagMs = enabled && this.#hasWork ? Math.max(1, this.#lag.lagMs(nowMs)) : 0;
    const { lagLimitMs } = reportTiming(progress.uploadIntervalMs);
    const member = describeMember(this.#standby, this.isArchiver && timeline !== undefined);
    const hasArchiver = record.archiverId !== NONE && timeline !== undefined;
    const name = opened.state.cluster.member(record.archiverId)?.name;
    const state = toBackupState({
      progress,
      hasQuorum,
      isWaiting: objection !== undefined,
      hasArchiver,
      isReportLate: record.sequence === this.#reports.sequence && this.#isReportLate(nowMs),
      hasSnapshot: this.#hasSnapshot,
      isChecked: this.#isChecked,
      isLagging: lagMs > lagLimitMs,
    });
    return BackupStatus.create({
      enabled,
      state: enabled ? state : BackupState.DISABLED,
      archiver: hasArchiver ? name || formatId(record.archiverId) : "",
      timeline: timeline?.id ?? "",
      ...(timeline?.diverged && {
        divergedFrom: timeline.parent,
        divergedTime: timeline.startTime,
      }),
      lineage,
      lagMs,
      lagLimitMs,
      spoolBytes: this.#standby.unarchived?.spoolBytes ?? 0,
      progress: objection ? { ...progress, url: member!.url, error: objection } : progress,
      member,
    });
  }

  /**
   * Confirms the quorum, repeats the checks of the location, and includes a verification that the archiver has not
   * noticed yet. It does not wait long for any of them.
   */
  async refreshedStatus(): Promise<BackupStatusResponse> {
    const { clock } = this.#options.deps.env;
    const endMs = clock.monotonicMs() + ARCHIVE_WAIT_MS;
    const timeout = sleep(clock, ARCHIVE_WAIT_MS);
    const caughtUp = (): Promise<boolean> =>
      this.#catchUp().then(
        () => true,
        () => false,
      );
    const hasLeader = this.#options.core.driver.leader !== NONE;
    const hasQuorum = hasLeader && (await Promise.race([caughtUp(), timeout])) === true;
    // A new archiver normally completes its first check within a moment.
    const isStarting = (): boolean =>
      this.#running?.archiver.isChecked === false && this.status().state === BackupState.UNCHECKED;
    while (isStarting() && clock.monotonicMs() < endMs - ARCHIVE_WAIT_MS / 2) {
      await sleep(clock, POLL_MS);
    }
    const { timeline, progress } = this.#backup;
    const store = this.#standby.targets.target?.store;
    const reading =
      timeline && store && readReplayTimes(store, timeline.id, progress).catch(() => undefined);
    const [times] = await Promise.all([
      Promise.race([reading, timeout]),
      hasQuorum && Promise.race([this.#standby.checks?.refresh(), timeout]),
    ]);
    const status = { ...this.status(hasQuorum), recordedSettings: this.#options.recorder.settings };
    return BackupStatusResponse.create({
      status: { ...status, progress: { ...status.progress!, ...times } },
    });
  }

  async requestSnapshot(getCaller: GetCaller): Promise<BackupSnapshotResponse> {
    if (!this.#isEnabled) {
      throw failedPrecondition(
        `continuous backup is not enabled; ${this.#options.recorder.remedy}`,
      );
    }
    const change = BackupChange.create({ requestSnapshot: true });
    const { index } = await this.#submit(change, getCaller());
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
    await Promise.all([this.#stopping, this.#standby.stop(), this.#proposing.stop()]);
  }

  get #backup(): BackupStore {
    return this.#options.opened.state.backup;
  }

  get #isEnabled(): boolean {
    return this.#standby.targets.isEnabled || this.#backup.record.archiverId !== NONE;
  }

  get #lastWriteIndex(): number {
    return this.#backup.lastWriteIndex(this.#options.opened.state.applied.index);
  }

  get isShadow(): boolean {
    return this.#options.rules.isShadow();
  }

  get #isAlone(): boolean {
    const { cluster } = this.#options.opened.state;
    return cluster.size === 1 || cluster.isMigrating;
  }

  get #isSupported(): boolean {
    return !this.#options.opened.state.cluster.isMigrating || this.isShadow || this.isArchiver;
  }

  get #hasQuorum(): boolean {
    return this.#hasCaughtUp && this.#options.core.driver.leader !== NONE;
  }

  /** Why this member must not claim the role, with a remedy. */
  get #objection(): string | undefined {
    if (!this.#standby.targets.isEnabled) return undefined;
    return this.#isSupported ? this.#standby.objection : ONLY_SHADOWS;
  }

  get #hasSnapshot(): boolean {
    const { timeline, progress } = this.#backup;
    const neededIndex = Math.max(timeline?.startIndex ?? Infinity, progress.requiredSnapshotIndex);
    return progress.snapshotIndex >= neededIndex;
  }

  /** True if something is not restorable yet. All members agree on this, so they agree on when a report is late. */
  get #hasWork(): boolean {
    return !this.#hasSnapshot || this.#backup.progress.archivedIndex < this.#lastWriteIndex;
  }

  /** A report may date from the archiver's previous run, so the archiver goes by what it knows itself. */
  get #isChecked(): boolean | undefined {
    const { url, checked, uploadIntervalMs } = this.#backup.progress;
    const { checks } = this.#standby;
    if (checks?.target.store.url === url && checks.snapshot.error !== "") return false;
    if (this.isArchiver) return this.#running?.archiver.isChecked === true;
    return uploadIntervalMs === 0 ? undefined : checked;
  }

  #observe(nowMs: number): void {
    const { opened, core } = this.#options;
    const { record, progress, timeline } = this.#backup;
    const [isFirst, hasLeader] = [this.#reports.sequence < 0, core.driver.leader !== NONE];
    // Only the wall clock knows how long the lag was before this process started.
    const lastMs = isFirst && (progress.restorableTime || timeline?.startTime);
    const earlierMs = lastMs ? Math.max(0, opened.state.position.timeMs - lastMs) : 0;
    if (this.#hasSnapshot) this.#lag.release(progress.archivedIndex);
    if (this.#hasWork) this.#lag.add(this.#lastWriteIndex, nowMs - earlierMs);
    if (progress.error === "" || isFirst) this.#failingSinceMs = nowMs;
    const hasWork = this.#hasWork || record.requestedSnapshotIndex > progress.snapshotIndex;
    this.#reports.observe(this.#backup, nowMs, { hasLeader, hasWork });
    if (!progress.blocked || isFirst) this.#blockedSinceMs = nowMs;
    const { archivedIndex } = this.#running?.archiver.progress ?? progress;
    const isLacking =
      timeline !== undefined && this.#standby.unarchived?.has(archivedIndex) === false;
    // Nobody can take over without a leader.
    if (!isLacking || !hasLeader) this.#giveUpAtMs = undefined;
    else this.#giveUpAtMs ??= nowMs + this.#timing.lackingDelayMs;
  }

  #updateArchiver(nowMs: number): void {
    const { deps, opened, maintenance } = this.#options;
    const { record, timeline } = this.#backup;
    const [target, unarchived] = [this.#standby.targets.target, this.#standby.unarchived];
    const key = this.isArchiver && timeline ? `${record.claimIndex} ${timeline.id}` : undefined;
    if (key === this.#running?.key) return;
    this.#stopArchiver();
    if (key === undefined || target === undefined || unarchived?.isReady !== true) return;
    // After a restart, the log may still hold reports that an archiver with the older progress would undo.
    if (!this.#hasCaughtUp) return;
    // A listing during the previous archiver's last merge could miss objects.
    if (timeline?.id === this.#stoppingTimeline) return;
    const catchUp = (): Promise<void> => this.#catchUp();
    const { env } = deps;
    const openSnapshot = (): Promise<SnapshotFileStream> => maintenance.snapshot();
    const lagMs = (): number => this.#lag.lagMs(env.clock.monotonicMs());
    const parts = { env, state: opened.state, target, unarchived, openSnapshot, catchUp, lagMs };
    this.#running = {
      key,
      timeline: timeline!.id,
      archiver: new Archiver({ ...parts, ...opened.identity }),
    };
    this.#idleReportMs = nowMs;
    env.log.info("archiving continuous backups", { url: target.store.url, timeline: timeline?.id });
  }

  async #catchUp(): Promise<void> {
    await this.#options.core.reads.wait();
    this.#hasCaughtUp = true;
  }

  #stopArchiver(): void {
    const running = this.#running;
    if (running === undefined) return;
    this.#running = undefined;
    this.#stoppingTimeline = running.timeline;
    this.#stopping = Promise.all([this.#stopping, running.archiver.stop()]).then(() => {
      if (this.#stoppingTimeline === running.timeline) this.#stoppingTimeline = undefined;
    });
  }

  #reportIfDue(archiver: Archiver, uploadIntervalMs: number, nowMs: number): void {
    const reported = this.#backup.progress;
    const { error } = archiver;
    const blocked = archiver.uploadError !== undefined;
    const progress = {
      ...archiver.progress,
      error,
      blocked,
      checked: archiver.isChecked,
      uploadIntervalMs,
      errorSince:
        error === "" ? 0 : reported.errorSince || this.#options.opened.state.position.timeMs,
      spoolOverflowed:
        blocked && reported.snapshotIndex > 0 && this.#standby.unarchived!.hasLostEntries,
    };
    const { hash, maintenance } = archiver;
    const timing = reportTiming(uploadIntervalMs);
    const isIdleReport = nowMs >= this.#idleReportMs + timing.idleMs;
    const isBusyReport = nowMs >= this.#reports.workMs + timing.busyMs;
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
      if (isIdleReport || hash !== undefined) archiver.include(index);
    });
  }

  #claimIfDue(target: BackupTarget, nowMs: number, isLacking: boolean): void {
    const { opened, core } = this.#options;
    const { record, timeline, progress: reported } = this.#backup;
    const isVoter = opened.state.cluster.member(opened.identity.memberId)?.isLearner === false;
    const isReady = this.#standby.unarchived?.isReady === true;
    if (!(isVoter || this.isShadow) || !isReady || this.#objection !== undefined) return;
    const { leaderDelayMs, unfitDelayMs, lackingDelayMs } = this.#timing;
    const delayMs = core.driver.isLeader && !this.#isAlone ? leaderDelayMs : 0;
    const unfitMs = this.#standby.checks?.hasFailed === true && !this.#isAlone ? unfitDelayMs : 0;
    const sinceMs = nowMs - delayMs - unfitMs - (isLacking ? lackingDelayMs : 0);
    const isVacant = record.archiverId === NONE || timeline === undefined;
    const isDue = isVacant ? sinceMs >= this.#reports.acceptedMs : this.#isReportLate(sinceMs);
    const isBetter =
      nowMs > this.#blockedSinceMs + this.#failingTakeoverMs(nowMs) ||
      (target.encryptor !== undefined && !reported.encrypted);
    if (!isDue && (!isBetter || isLacking || nowMs < this.#nextProbeMs)) return;
    this.#proposing.run(async () => {
      const { sequence } = record;
      if (!isDue && !(await this.#canUseArchive(target, nowMs))) return;
      // The checks below need the current settings and backup record.
      await this.#catchUp();
      if (this.#standby.targets.isOutdated || target !== this.#standby.targets.target) return;
      const current = this.#backup;
      if (!this.#isSupported || (isDue && current.record.sequence !== sequence)) return;
      if (isDue && !isVacant && !this.#isReportLate(sinceMs)) return;
      const newTimeline = current.timeline === undefined ? this.#createTimelineId() : "";
      const url = current.progress.url || target.store.url;
      const own = { url, uploadIntervalMs: Math.ceil(target.uploadIntervalMs) };
      const progress = { ...current.progress, ...own, blocked: false, checked: false };
      await this.#propose({ progress, newTimeline });
    });
  }

  /** Grows with the error's age, because an error that all members get would otherwise rotate the role without pause. */
  #failingTakeoverMs(nowMs: number): number {
    const ageMs = nowMs - this.#failingSinceMs;
    return Math.min(Math.max(FAILING_TAKEOVER_MS, ageMs / 4), FAILING_TAKEOVER_MS_MAX);
  }

  async #canUseArchive(target: BackupTarget, nowMs: number): Promise<boolean> {
    this.#blockedSinceMs = nowMs;
    this.#nextProbeMs = nowMs + FAILING_TAKEOVER_MS;
    return checkArchive(target, this.#backup).then(
      () => true,
      () => false,
    );
  }

  #isReportLate(nowMs: number): boolean {
    return this.#reports.isLate(this.#backup, nowMs);
  }

  /** Ends continuous backup if the archiver has lost its location, or is gone and no other member takes over. */
  #resignIfOrphaned(nowMs: number): void {
    const { opened, core } = this.#options;
    const { record, progress, location } = this.#backup;
    const isGone = opened.state.cluster.isRemoved(record.archiverId) || location === NONE_VALUE;
    const isOrphaned =
      isGone && core.driver.isLeader && this.#isReportLate(nowMs - this.#timing.lackingDelayMs);
    if (!this.isArchiver && !isOrphaned) return;
    this.#proposing.run(async () => {
      await this.#propose({
        archiverId: NONE,
        progress: { ...progress, error: "", errorSince: 0, blocked: false },
      });
    });
  }

  /** During a migration from etcd, the archiver keeps its record to itself. */
  #submit(change: BackupChange, caller: Caller): PromiseLike<BackupChangeResult> {
    const { cluster, backup, position } = this.#options.opened.state;
    if (!cluster.isMigrating) return this.#options.core.proposals.submit("backup", change, caller);
    return Promise.resolve(backup.changeLocally(change, position.index, position.timeMs));
  }

  #createTimelineId(): string {
    const { deps, opened } = this.#options;
    return deriveTimelineId(formatId(deps.env.random.nextUint64()), opened.state.applied.index);
  }

  /** Resolves to the entry's index, or to undefined if the change had no effect or may have been lost. */
  async #propose(fields: Partial<BackupChange>): Promise<number | undefined> {
    const { opened, deps } = this.#options;
    const { sequence } = this.#backup.record;
    const change = BackupChange.create({
      sequence,
      archiverId: opened.identity.memberId,
      ...fields,
    });
    const submitted = this.#submit(change, MEMBER).then(
      ({ index, isAccepted }) => (isAccepted ? index : undefined),
      () => undefined,
    );
    const { proposalWaitMs } = this.#timing;
    // A proposal that was lost in a leader change would time out only after another member has taken over.
    return Promise.race([submitted, sleep(deps.env.clock, proposalWaitMs).then(() => undefined)]);
  }
}
