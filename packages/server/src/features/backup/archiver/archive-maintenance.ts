/**
 * The archiver's periodic pass over its timeline. It checks that the timeline holds this cluster's history and that the
 * chain is complete, and then has it verified, pruned and merged.
 */
import { Backoff, type BackupProgress, type BackupTimeline } from "@kvorum/proto";
import {
  Catalog,
  type ListedPart,
  type Timeline,
  withoutObjects,
} from "../../../store/archive/catalog.ts";
import {
  conflictName,
  encodeDocument,
  parseVerificationName,
  type SnapshotObject,
  type Verification,
  verificationDirectory,
} from "../../../store/archive/layout.ts";
import type { Position } from "../../../store/state/checkpoint-position.ts";
import type { LoadedObject } from "../../../store/archive/log-objects.ts";
import { readEnd, RunningClock } from "../../../store/archive/running-time.ts";
import { contiguousLogs, findSpans } from "../../../store/archive/spans.ts";
import { describeDamage } from "../../../store/archive/summary.ts";
import type { Env } from "../../../base/env/env.ts";
import type { ObjectStore } from "../../../base/object-store/object-store.ts";
import type { StateMachine } from "../../../store/state/state-machine.ts";
import type { BackupTarget } from "../../../config/backup-target.ts";
import { ArchiveCleaner } from "./archive-cleaner.ts";
import { checkArchive } from "../../../store/archive/check-archive.ts";
import { type Divergence, findDivergence } from "./history-check.ts";
import { RetryingTask } from "./retrying-task.ts";
import { writeManifests } from "./timeline-manifests.ts";
import type { UnarchivedLog } from "./unarchived-log.ts";

/** What the archiver and its maintenance both work on. */
export interface ArchiveContext {
  readonly env: Env;
  readonly clusterId: bigint;
  readonly state: StateMachine;
  readonly target: BackupTarget;
  readonly unarchived: UnarchivedLog;
  /** Resolves when everything that was committed before the call has been applied. */
  readonly catchUp: () => Promise<unknown>;
}

export interface ArchiveMaintenanceOptions extends ArchiveContext {
  readonly timeline: BackupTimeline;
  /** The archiver's progress, whose verification times and damage this class updates. */
  readonly progress: BackupProgress;
  /** Called before the first write of a log object or a snapshot, with the cluster's timelines. The current is last. */
  readonly onConnected: (timelines: readonly Timeline[]) => Promise<void>;
  readonly isChainWhole: () => boolean;
  /** `end` is the last point that is still restorable, if there is one. */
  readonly onChainBroken: (reason: string, end: Position | undefined) => void;
}

const INTERVAL_MS = 30_000;
/** A copy of the cluster that archives to the same timeline shows right after a start, so passes begin more often. */
const FIRST_INTERVAL_MS = 2_000;
/**
 * A full listing is slow in a large timeline, and in a versioned bucket, where it also scans the delete markers that
 * merges leave. It is therefore limited to a fraction of the time, and other passes list only the end of the log.
 */
const FULL_LISTING_TIME_FRACTION = 1 / 100;
const FULL_LISTING_MS_PER_OBJECT = 30;
const FULL_LISTING_INTERVAL_MS_MAX = 3_600_000;
/** A merge that cannot delete leaves a copy behind each time. */
const TIDY_BACKOFF_MS_MAX = 3_600_000;
/** A new archiver checks the overlapping objects among this many at the end of the log. */
const TAIL_OBJECTS = 128;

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
  const { verifiedTime, replayedTime, verifyFailedTime } = known;
  // The location may be another archive than the archiver's.
  if (verifications.length === 0) return { verifiedTime, replayedTime, verifyFailedTime };
  const passedMs = replays.findLast(({ hasPassed }) => hasPassed)?.timeMs ?? 0;
  const last = replays.at(-1);
  return {
    verifiedTime: Math.max(verifiedTime, passedMs),
    replayedTime: passedMs || replayedTime,
    verifyFailedTime: last?.hasPassed === false ? last.timeMs : 0,
  };
}

export class ArchiveMaintenance {
  /** The size of the newest snapshot, and of the log since. */
  snapshotBytes = 0;
  logBytes = 0;
  /** A snapshot at or after this index is wanted, although the chain is not known to be broken. */
  wantedSnapshotIndex = 0;
  /** The last entry of an upload that this archiver has begun. */
  attemptedIndex = 0;
  /** True if the archive has entries that are not known to be this cluster's, so that it needs a timeline of its own. */
  isDiverged = false;
  /** True if the last listing held a snapshot, and all the archived log after it. */
  isChecked = false;
  hasCompletedPass = false;
  readonly running: RunningClock;
  readonly #options: ArchiveMaintenanceOptions;
  readonly #catalog: Catalog;
  readonly #cleaner: ArchiveCleaner;
  readonly #checkTask: RetryingTask;
  readonly #tidyTask: RetryingTask;
  /** The last check's listing, until the tidy task takes it. */
  #listed: Timeline | undefined;
  #unchanged: ListedPart | undefined;
  /** The objects of the last listing, and those that this archiver has written since it began. */
  #known = { listed: new Set<string>(), written: new Set<string>() };
  /** Set once a divergence is found. `conflict` names the range that this cluster has also written. */
  #divergence: { readonly conflict?: Divergence } | undefined;
  #isConnected = false;
  readonly #intervals = new Backoff(FIRST_INTERVAL_MS, INTERVAL_MS);
  #nextMs = 0;
  #nextFullListingMs = 0;
  #isStopped = false;

  constructor(options: ArchiveMaintenanceOptions) {
    const { env, target, timeline, progress } = options;
    const { clock, log } = env;
    this.#options = options;
    this.#catalog = new Catalog(target.store);
    this.running = new RunningClock(clock);
    this.#cleaner = new ArchiveCleaner({
      env,
      target,
      timeline: timeline.id,
      catalog: this.#catalog,
      running: this.running,
      onVerified: () => void (progress.verifiedTime = this.running.now.timeMs),
      onMerged: ({ name }) => void this.#known.written.add(name),
    });
    this.#checkTask = new RetryingTask({ name: "check the backup archive", clock, log });
    const name = "verify, prune and merge the backup archive";
    this.#tidyTask = new RetryingTask({ name, clock, log, backoffMsMax: TIDY_BACKOFF_MS_MAX });
  }

  /** False until the archive is known to be this cluster's. Nothing may be written to it before. */
  get isConnected(): boolean {
    return this.#isConnected && this.#divergence === undefined;
  }

  get checkError(): string | undefined {
    return this.#checkTask.error;
  }

  get tidyError(): string | undefined {
    return this.#tidyTask.error;
  }

  tick(nowMs: number): void {
    this.running.advance(nowMs);
    const listed = this.#listed;
    this.#listed = undefined;
    if (listed !== undefined) this.#tidyTask.run(() => this.#tidy(listed));
    // A listing during a merge could miss objects.
    if (this.#tidyTask.isRunning || this.isDiverged) return;
    const isDue = nowMs >= this.#nextMs || this.checkError !== undefined;
    if (isDue) this.#checkTask.run(() => this.#check());
  }

  onLogObject(loaded: LoadedObject): void {
    this.logBytes += loaded.object.bytes;
    this.#known.written.add(loaded.object.name);
    if (this.#cleaner.hold(loaded)) this.#nextMs = 0;
  }

  /** `logBytes` is the value from when the snapshot began. */
  onSnapshot({ name, bytes }: SnapshotObject, logBytes: number): void {
    this.snapshotBytes = bytes;
    this.logBytes = Math.max(0, this.logBytes - logBytes);
    this.#known.written.add(name);
    this.#nextMs = this.#nextFullListingMs = this.#cleaner.nextSlowMs = 0;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#cleaner.stop();
    await Promise.all([this.#checkTask.stop(), this.#tidyTask.stop()]);
  }

  get #isCurrent(): boolean {
    const { state, timeline } = this.#options;
    return !this.#isStopped && state.backup.timeline?.id === timeline.id;
  }

  async #check(): Promise<void> {
    if (this.#divergence !== undefined) return this.#leaveTimeline(this.#divergence.conflict);
    const { env, state, target, progress, isChainWhole, catchUp } = this.#options;
    this.#nextMs = env.clock.monotonicMs() + this.#intervals.nextMs();
    // The listing must contain every object that was reported before it began.
    const hasChain = progress.snapshotIndex >= this.#options.timeline.startIndex && isChainWhole();
    const expected = hasChain ? { ...progress } : undefined;
    const written = [...this.#known.written];
    const timeline = await this.#list();
    const isNew = !this.#isConnected || timeline.manifest === undefined;
    if (isNew) await checkArchive(target, state.backup);
    const timelines = this.#isConnected ? [timeline] : [...(await this.#listEnded()), timeline];
    const isReplaced = timeline.manifest === undefined && (await this.#isReplaced());
    await catchUp();
    if (!this.#isCurrent) return;
    this.#divergence = isReplaced ? {} : await this.#findDivergence(timelines);
    if (!this.#isCurrent) return;
    if (this.#divergence !== undefined) return this.#leaveTimeline(this.#divergence.conflict);
    this.#known.listed = new Set(timeline.objects.map(({ name }) => name));
    for (const name of written) this.#known.written.delete(name);
    if (!this.#isConnected) await this.#resumeClock(timelines);
    if (timeline.manifest === undefined) {
      const { runningMs } = this.running.now;
      await writeManifests({
        ...this.#options,
        store: target.store,
        catalog: this.#catalog,
        runningMs,
      });
    }
    if (!this.#isConnected) await this.#resume(timelines);
    this.#isConnected = true;
    this.#readReplays(timeline);
    this.#reportDamage(timeline);
    // A new snapshot or another location has made the expectation obsolete.
    if (expected === undefined || expected.snapshotIndex !== progress.snapshotIndex) return;
    if (await this.#checkChain(timeline, expected)) this.#listed = timeline;
  }

  async #list(): Promise<Timeline> {
    const { clock } = this.#options.env;
    const { id } = this.#options.timeline;
    const startMs = clock.monotonicMs();
    const known = startMs < this.#nextFullListingMs ? this.#unchanged : undefined;
    this.#unchanged = undefined;
    const timeline = await this.#catalog.timeline(id, known);
    if (known !== undefined) return timeline;
    const delayMs = Math.max(
      (clock.monotonicMs() - startMs) / FULL_LISTING_TIME_FRACTION,
      timeline.objects.length * FULL_LISTING_MS_PER_OBJECT,
    );
    this.#nextFullListingMs = startMs + Math.min(delayMs, FULL_LISTING_INTERVAL_MS_MAX);
    return timeline;
  }

  /** Lists the timelines that live restores have ended, back to the last that has no entries left to archive. */
  async #listEnded(): Promise<Timeline[]> {
    const ids = this.#options.state.backup.record.timelines.flatMap(
      ({ replaces }) => replaces || [],
    );
    const timelines: Timeline[] = [];
    for (const id of ids) timelines.push(await this.#catalog.timeline(id));
    return timelines;
  }

  /** A reverted member may be on a timeline that a live restore has ended, and retention has removed. */
  async #isReplaced(): Promise<boolean> {
    for (const id of await this.#catalog.timelineIds()) {
      if ((await this.#catalog.manifest(id))?.replaces === this.#options.timeline.id) return true;
    }
    return false;
  }

  async #findDivergence(
    timelines: readonly Timeline[],
  ): Promise<{ conflict?: Divergence } | undefined> {
    const { env, state, target, progress, unarchived } = this.#options;
    const own = state.backup.record.timelines;
    // Before the first snapshot, the index follows the applied one without anything being archived.
    const archivedIndex = (): number =>
      progress.snapshotIndex > 0 || progress.requiredSnapshotIndex > 0 ? progress.archivedIndex : 0;
    for (const timeline of timelines.filter(({ id }) => own.some((each) => each.id === id))) {
      if (timeline.gaps.some(({ conflictEnd }) => conflictEnd !== undefined)) return {};
      const next = own.find(({ replaces }) => replaces === timeline.id);
      const divergence = await findDivergence(timeline, {
        store: target.store,
        clock: env.clock,
        unarchived,
        logHash: state.logHash,
        archivedIndex,
        lastIndex: next?.startIndex ?? state.applied.index,
        isUnknown: this.#selectUnknown(timeline, archivedIndex()),
      });
      if (divergence === undefined) continue;
      const { first, index } = divergence;
      const writtenIndex = Math.max(this.attemptedIndex, archivedIndex());
      const isConflict = next === undefined && (this.#isConnected ? first : index) <= writtenIndex;
      return isConflict ? { conflict: { first, index: writtenIndex + 1 } } : {};
    }
    return undefined;
  }

  #selectUnknown(
    { logs, snapshots }: Timeline,
    archivedIndex: number,
  ): (object: { readonly name: string; readonly index: number }) => boolean {
    const { listed, written } = this.#known;
    if (this.#isConnected) return ({ name }) => !listed.has(name) && !written.has(name);
    const overlapping = logs.slice(-TAIL_OBJECTS).flatMap((object, position, tail) => {
      const next = tail[position + 1];
      return next !== undefined && next.first <= object.index ? [object, next] : [];
    });
    const names = new Set(
      [...overlapping, ...logs.slice(-1), ...snapshots.slice(-1)].map(({ name }) => name),
    );
    return ({ name, index }) => index > archivedIndex || names.has(name);
  }

  /** The conflict object keeps readers from mixing the two histories, and tells the other side to leave too. */
  async #leaveTimeline(conflict: Divergence | undefined): Promise<void> {
    const { env, target, timeline, progress } = this.#options;
    this.isChecked = false;
    Object.assign(progress, { restorableRevision: 0, restorableTime: 0 });
    if (conflict !== undefined) {
      const { first, index: last } = conflict;
      await target.store.put(
        conflictName(timeline.id, first, last),
        encodeDocument({ first, last }),
      );
    }
    env.log.warn(
      "the backup archive holds another history than this cluster's, as after reverting or copying a disk; " +
        "starting a new timeline",
      { timeline: timeline.id },
    );
    this.isDiverged = true;
  }

  async #resumeClock(timelines: readonly Timeline[]): Promise<void> {
    const { env, target } = this.#options;
    const last = timelines.findLast(({ manifest }) => manifest !== undefined);
    const end = last && (await readEnd(target.store, env.clock, last));
    this.running.resume(end, target.retention.ageMs);
  }

  /** Picks up where an earlier archiver stopped. */
  async #resume(timelines: readonly Timeline[]): Promise<void> {
    const { state, target, onConnected } = this.#options;
    const { snapshots, logs, verifications } = timelines.at(-1)!;
    await onConnected(timelines);
    const snapshot = snapshots.at(-1);
    if (snapshot === undefined) return;
    this.snapshotBytes = snapshot.bytes;
    this.logBytes = contiguousLogs(logs, snapshot.index).reduce((sum, { bytes }) => sum + bytes, 0);
    this.#cleaner.verifiedIndex =
      verifications.findLast(({ hasPassed }) => hasPassed)?.lastIndex ?? 0;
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

  #reportDamage(timeline: Timeline): void {
    const { env, progress } = this.#options;
    const found = describeDamage(timeline) ?? this.#cleaner.earlierDamage;
    // Pruning spares the chain that last passed a replay, which may be the damaged one.
    const remedy =
      'put back the objects that "backup verify" names and run it again, ' +
      'or accept the loss with "backup verify --latest" and then "backup prune --retention-count"';
    const damage = found === undefined ? "" : `${found}; ${remedy}`;
    if (damage !== "" && damage !== progress.damage) {
      env.log.error("the backup archive is damaged", { damage });
    }
    progress.damage = damage;
  }

  async #checkChain(timeline: Timeline, expected: BackupProgress): Promise<boolean> {
    const { snapshotIndex, archivedIndex } = expected;
    const isListed = timeline.snapshots.some(({ index }) => index >= snapshotIndex);
    const isRecorded = timeline.verifications.some(
      (each) => each.method === "checksums" && each.snapshotIndex === snapshotIndex,
    );
    // A snapshot that is gone before its verification would otherwise leave no trace.
    if (!isListed && !isRecorded) {
      const outcome = { snapshotIndex, lastIndex: snapshotIndex, hasPassed: false };
      await this.#cleaner.record(timeline, outcome, { isSnapshotLost: true });
    }
    const reason =
      `objects are missing from ${this.#options.target.store.url}; ` +
      "check that nothing deletes them, and that all members see the same location";
    return this.#judgeChain(withoutObjects(timeline, timeline.corrupt), archivedIndex, reason);
  }

  /** Returns true if a snapshot and the log after it reach `index`. */
  #judgeChain(timeline: Timeline, index: number, reason: string): boolean {
    const { state, progress, onChainBroken } = this.#options;
    const span = findSpans(timeline).at(-1);
    this.isChecked = span !== undefined && span.end.index >= index;
    if (!this.isChecked) onChainBroken(reason, span?.end);
    else if (
      span!.snapshots.at(-1)!.index < progress.snapshotIndex &&
      this.wantedSnapshotIndex <= progress.snapshotIndex
    ) {
      this.wantedSnapshotIndex = Math.max(state.applied.index, progress.snapshotIndex + 1);
    }
    return this.isChecked;
  }

  async #tidy(listed: Timeline): Promise<void> {
    const { progress } = this.#options;
    const { unchanged, corrupt } = await this.#cleaner.clean(
      listed,
      progress.requiredSnapshotIndex,
    );
    this.#unchanged = unchanged;
    if (corrupt !== undefined) {
      const names = new Set([...listed.corrupt, corrupt.objectName]);
      const { snapshots, end } = findSpans(listed).at(-1)!;
      const { index } = snapshots.at(-1)!;
      this.#judgeChain(withoutObjects(listed, names), end.index, corrupt.message);
      this.#reportDamage({ ...listed, corrupt: names });
      const outcome = { snapshotIndex: index, lastIndex: index, hasPassed: false };
      await this.#cleaner.record(listed, outcome, { corrupt: [corrupt.objectName] });
    }
    this.hasCompletedPass = true;
  }
}
