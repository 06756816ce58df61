/**
 * The archiver's periodic pass over its timeline. It checks that the chain is complete and reads back what is new,
 * because a broken backup must not wait for a restore to be noticed. Then it prunes and merges.
 */
import type { BackupProgress, BackupTimeline } from "@kvorum/proto";
import { BadObjectError } from "../../backup-archive/archive-error.ts";
import { Catalog, type Timeline } from "../../backup-archive/catalog.ts";
import {
  ARCHIVE_FORMAT,
  encodeDocument,
  logDirectory,
  parseVerificationName,
  type SnapshotObject,
  timelineDirectory,
  type TimelineManifest,
  timelineManifestName,
  type Verification,
  verificationDirectory,
  verificationName,
  type VerificationObject,
} from "../../backup-archive/layout.ts";
import { isMissingObject, LogObjects, planMerges } from "../../backup-archive/log-objects.ts";
import {
  executePruning,
  findVerifiedSnapshot,
  planRetention,
  UPLOAD_AGE_MS_MAX,
} from "../../backup-archive/retention.ts";
import { readStoredSnapshot } from "../../backup-archive/snapshot-objects.ts";
import { contiguousLogs, findSpans } from "../../backup-archive/spans.ts";
import type { Env } from "../../env/env.ts";
import { formatId } from "../../membership/member.ts";
import type { ObjectStore } from "../../object-store/object-store.ts";
import type { StateMachine } from "../apply/state-machine.ts";
import type { BackupTarget } from "../member-options.ts";
import { checkArchive } from "./check-archive.ts";
import { RetryingTask } from "./retrying-task.ts";

export interface ArchiveMaintenanceOptions {
  readonly env: Env;
  readonly clusterId: bigint;
  readonly state: StateMachine;
  readonly target: BackupTarget;
  readonly timeline: BackupTimeline;
  /** The archiver's progress, whose verification times this class updates. */
  readonly progress: BackupProgress;
  readonly catchUp: () => Promise<unknown>;
  /** Called before the first write of a log object or a snapshot. */
  readonly onConnected: (timeline: Timeline) => Promise<void>;
  readonly isChainWhole: () => boolean;
  readonly onChainBroken: (reason: string) => void;
}

const INTERVAL_MS = 30_000;
/** Listing is the main cost of a pass, so a large timeline is visited less often. */
const INTERVAL_MS_PER_OBJECT = 10;
/** The interval for work that is rarely needed: recording a verification, and visiting ended timelines. */
const SLOW_INTERVAL_MS = 3_600_000;
/** A merge that cannot delete leaves a copy behind each time. */
const TIDY_BACKOFF_MS_MAX = 3_600_000;

export type ReplayTimes = Pick<
  BackupProgress,
  "verifiedTime" | "replayedTime" | "verifyFailedTime"
>;

/** Lists a timeline's verifications, and returns `known` updated with those by `kvorumctl backup verify`. */
export async function readReplayTimes(
  store: ObjectStore,
  timeline: string,
  known: ReplayTimes,
): Promise<ReplayTimes> {
  const objects = await store.list(verificationDirectory(timeline));
  return toReplayTimes(
    objects.flatMap(({ name }) => parseVerificationName(name) ?? []),
    known,
  );
}

function toReplayTimes(verifications: readonly Verification[], known: ReplayTimes): ReplayTimes {
  const replays = verifications.filter(({ method }) => method === "replay");
  const passedMs = replays.findLast(({ hasPassed }) => hasPassed)?.timeMs ?? 0;
  const last = replays.at(-1);
  return {
    verifiedTime: Math.max(known.verifiedTime, passedMs),
    replayedTime: Math.max(known.replayedTime, passedMs),
    verifyFailedTime: last?.hasPassed === false ? last.timeMs : 0,
  };
}

export class ArchiveMaintenance {
  /** The size of the newest snapshot, and of the log since. */
  snapshotBytes = 0;
  logBytes = 0;
  /** A snapshot at or after this index is wanted, although the chain is not known to be broken. */
  wantedSnapshotIndex = 0;
  /** True if the archive has entries that this cluster never committed, so that it needs a timeline of its own. */
  isDiverged = false;
  hasCompletedPass = false;
  readonly #options: ArchiveMaintenanceOptions;
  readonly #catalog: Catalog;
  readonly #logs: LogObjects;
  readonly #checkTask: RetryingTask;
  readonly #tidyTask: RetryingTask;
  /** The last check's listing, until the tidy task takes it. */
  #listed: Timeline | undefined;
  #isConnected = false;
  #nextMs = 0;
  #nextSlowMs = 0;
  /** The log up to here has been read back. */
  #verifiedIndex = 0;
  #isStopped = false;

  constructor(options: ArchiveMaintenanceOptions) {
    const { env, target, timeline } = options;
    const { clock, log } = env;
    this.#options = options;
    this.#catalog = new Catalog(target.store);
    this.#logs = new LogObjects(target.store, logDirectory(timeline.id), clock);
    this.#checkTask = new RetryingTask({ name: "check the backup archive", clock, log });
    const name = "verify, prune and merge the backup archive";
    this.#tidyTask = new RetryingTask({ name, clock, log, backoffMsMax: TIDY_BACKOFF_MS_MAX });
  }

  /** False until the archive is known to be this cluster's. Nothing may be written to it before. */
  get isConnected(): boolean {
    return this.#isConnected && !this.isDiverged;
  }

  get checkError(): string | undefined {
    return this.#checkTask.error;
  }

  get tidyError(): string | undefined {
    return this.#tidyTask.error;
  }

  tick(nowMs: number): void {
    const listed = this.#listed;
    this.#listed = undefined;
    if (listed !== undefined) this.#tidyTask.run(() => this.#verifyAndTidy(listed));
    // A listing during a merge could miss objects.
    if (this.#tidyTask.isRunning) return;
    const isDue = nowMs >= this.#nextMs || this.checkError !== undefined;
    if (isDue) this.#checkTask.run(() => this.#check());
  }

  /** `logBytes` is the value from when the snapshot began. */
  onSnapshot(bytes: number, logBytes: number): void {
    this.snapshotBytes = bytes;
    this.logBytes = Math.max(0, this.logBytes - logBytes);
    this.#nextMs = this.#nextSlowMs = 0;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all([this.#checkTask.stop(), this.#tidyTask.stop()]);
  }

  async #check(): Promise<void> {
    const { env, state, target, progress, isChainWhole, catchUp } = this.#options;
    const startMs = env.clock.monotonicMs();
    this.#nextMs = startMs + INTERVAL_MS;
    // The listing must contain every object that was reported before it began.
    const { startIndex, id } = this.#options.timeline;
    const hasChain = progress.url === target.store.url && progress.snapshotIndex >= startIndex;
    const expected = hasChain && isChainWhole() ? { ...progress } : undefined;
    const timeline = await this.#catalog.timeline(id);
    if (!this.#isConnected || timeline.manifest === undefined) {
      await checkArchive(target, state.backup);
    }
    await catchUp();
    if (this.#isStopped || state.backup.timeline?.id !== id) return;
    const objects = [...timeline.logs, ...timeline.snapshots];
    this.isDiverged = objects.some(({ index }) => index > state.applied.index);
    if (this.isDiverged) return;
    if (timeline.manifest === undefined) await this.#writeManifests();
    if (!this.#isConnected) await this.#resume(timeline);
    this.#isConnected = true;
    this.#readReplays(timeline);
    if (this.#nextMs > startMs) this.#nextMs += timeline.objects.length * INTERVAL_MS_PER_OBJECT;
    if (expected !== undefined && this.#checkChain(timeline, expected)) this.#listed = timeline;
  }

  async #writeManifests(): Promise<void> {
    const { state, target, clusterId } = this.#options;
    const members = state.cluster.members().flatMap(({ name }) => name || []);
    for (const { id, lineage, parent, replaces, startTime } of state.backup.record.timelines) {
      if ((await this.#catalog.manifest(id)) !== undefined) continue;
      const ancestry = { format: ARCHIVE_FORMAT, id, lineage, parent, replaces };
      const owner = { startMs: startTime, clusterId: formatId(clusterId), members };
      const manifest: TimelineManifest = { ...ancestry, ...owner };
      await target.store.put(timelineManifestName(id), encodeDocument(manifest));
    }
  }

  /** Picks up where an earlier archiver stopped. */
  async #resume(timeline: Timeline): Promise<void> {
    const { state, target, onConnected } = this.#options;
    const { snapshots, logs, verifications } = timeline;
    await onConnected(timeline);
    const snapshot = snapshots.at(-1);
    if (snapshot === undefined) return;
    this.snapshotBytes = snapshot.bytes;
    this.logBytes = contiguousLogs(logs, snapshot.index).reduce((sum, { bytes }) => sum + bytes, 0);
    this.#verifiedIndex = verifications.findLast(({ hasPassed }) => hasPassed)?.lastIndex ?? 0;
    // A new key must be able to restore without the old one.
    const recipients = target.encryptor?.recipients ?? [];
    if (recipients.join() !== snapshot.recipients.join()) {
      this.wantedSnapshotIndex = state.applied.index;
    }
  }

  #readReplays({ verifications }: Timeline): void {
    const { progress, state } = this.#options;
    const times = toReplayTimes(verifications, progress);
    if (times.verifyFailedTime > progress.verifyFailedTime) {
      this.wantedSnapshotIndex = state.applied.index;
    }
    Object.assign(progress, times);
  }

  #checkChain(timeline: Timeline, { snapshotIndex, archivedIndex }: BackupProgress): boolean {
    const isComplete = findSpans(timeline).some(
      ({ snapshots, end }) =>
        snapshots.at(-1)!.index >= snapshotIndex && end.index >= archivedIndex,
    );
    if (isComplete) return true;
    this.#options.onChainBroken(
      `objects are missing from ${this.#options.target.store.url}; ` +
        "check that nothing deletes them, and that all members see the same location",
    );
    return false;
  }

  async #verifyAndTidy(listed: Timeline): Promise<void> {
    const { env, progress, onChainBroken } = this.#options;
    const isSlowPass = env.clock.monotonicMs() >= this.#nextSlowMs;
    if (isSlowPass) this.#nextSlowMs = env.clock.monotonicMs() + SLOW_INTERVAL_MS;
    try {
      const verified = await this.#verify(listed, isSlowPass);
      const { logs } = await this.#prune(verified, isSlowPass);
      // A corrupt object before the last gap would fail its merge forever.
      const mergeable = logs.filter(({ first }) => first > progress.requiredSnapshotIndex);
      for (const group of planMerges(mergeable)) {
        if (!this.#isStopped) await this.#logs.merge(group);
      }
    } catch (error) {
      if (!(error instanceof BadObjectError)) throw error;
      // A missing object may have been merged or pruned since the listing. The next one tells.
      if (isMissingObject(error)) return;
      onChainBroken(error.message);
      const { index } = listed.snapshots.at(-1)!;
      await this.#record({ snapshotIndex: index, lastIndex: index, hasPassed: false });
    }
    this.hasCompletedPass = true;
  }

  /** Returns the timeline with any verification that this adds. */
  async #verify(timeline: Timeline, isSlowPass: boolean): Promise<Timeline> {
    const { state, progress } = this.#options;
    const snapshot = timeline.snapshots.at(-1)!;
    const isNew = findVerifiedSnapshot(timeline) !== snapshot;
    if (isNew) await this.#readBack(snapshot);
    let lastIndex = snapshot.index;
    for (const object of contiguousLogs(timeline.logs, snapshot.index)) {
      if (this.#isStopped) return timeline;
      if (object.index > this.#verifiedIndex) await this.#logs.read(object);
      lastIndex = Math.max(lastIndex, object.index);
    }
    this.#verifiedIndex = lastIndex;
    progress.verifiedTime = state.position.timeMs;
    if (!isNew && !isSlowPass) return timeline;
    const recorded = await this.#record({
      snapshotIndex: snapshot.index,
      lastIndex,
      hasPassed: true,
    });
    return { ...timeline, verifications: [...timeline.verifications, recorded] };
  }

  async #record(outcome: Omit<Verification, "timeMs" | "method">): Promise<VerificationObject> {
    const { state, target, timeline } = this.#options;
    const verification = {
      timeMs: state.position.timeMs,
      method: "checksums",
      ...outcome,
    } as const;
    const name = verificationName(timeline.id, verification);
    await target.store.put(name, encodeDocument(verification));
    return { ...verification, name };
  }

  async #readBack(snapshot: SnapshotObject): Promise<void> {
    for await (const _chunk of readStoredSnapshot(this.#options.target.store, snapshot)) {
      if (this.#isStopped) throw new Error("the member is no longer the archiver");
    }
  }

  /**
   * Prunes only what this cluster wrote: its timeline, and those that its live restores ended. A cluster that was
   * restored for a trial therefore never deletes the original's backups.
   */
  async #prune(own: Timeline, isSlowPass: boolean): Promise<Timeline> {
    const { state, target } = this.#options;
    const { store, retention } = target;
    const { timeMs } = state.position;
    const all = [own];
    let ended = isSlowPass ? own.manifest?.replaces : undefined;
    for (; ended !== undefined && ended !== ""; ended = all.at(-1)!.manifest?.replaces) {
      all.push(await this.#catalog.timeline(ended));
    }
    const prunings = all.map((timeline) => planRetention(timeline, all, retention, timeMs));
    // The oldest goes first, so that an interruption leaves the others reachable.
    for (const pruning of prunings.toReversed()) await executePruning(store, pruning);
    if (isSlowPass) {
      await store.removeAbandonedUploads(timelineDirectory(own.id), timeMs - UPLOAD_AGE_MS_MAX);
    }
    return prunings[0]!.remaining ?? own;
  }
}
