import {
  type BackupChange,
  BackupProgress,
  BackupRecord,
  BackupTimeline,
  isBackupSetting,
  ResponseHeader,
  type Setting,
  type SettingsChangeRequest,
} from "@kvorum/proto";
import { assert } from "../../base/lib/assert.ts";
import type { SelfChecking } from "../../base/lib/invariants.ts";
import { type Backend, readJson } from "../storage/backend.ts";
import { buckets } from "../storage/buckets.ts";
import { isMigratingStore } from "../membership/cluster.ts";

/** Snapshot files omit this record, so a restored cluster cannot continue the original's timeline or inherit its location. */
export const backupRecordKey: Buffer = Buffer.from("backup");
/** Snapshot files include this one, in the `cluster` bucket. It makes a restored cluster's timeline a descendant. */
export const backupOriginKey: Buffer = Buffer.from("kvorumBackupOrigin");

export interface BackupOrigin {
  readonly lineage: string;
  readonly timeline: string;
}

export interface BackupChangeResult {
  readonly header: ResponseHeader;
  readonly index: number;
  /** False if another change came first. */
  readonly isAccepted: boolean;
}

export interface LiveRestoreFork {
  readonly id: string;
  readonly index: number;
  readonly timeMs: number;
  readonly replacedRevision: number;
  /** Undefined if the restored file comes from a cluster without continuous backup. */
  readonly source: BackupOrigin | undefined;
}

export function readBackupOrigin(backend: Pick<Backend, "get">): BackupOrigin | undefined {
  return readJson(backend, buckets.cluster, backupOriginKey) as BackupOrigin | undefined;
}

/** Returns the cluster's backup settings after a change, which may name other settings too. */
export function withChange(
  settings: readonly Setting[],
  { set, unset }: SettingsChangeRequest,
): Setting[] {
  const kept = settings.filter(({ flag }) => !set.some((setting) => setting.flag === flag));
  return [...kept, ...set].filter(({ flag }) => isBackupSetting(flag) && !unset.includes(flag));
}

/** Returns the progress with a new gap after its restorable point. */
export function withGap(progress: BackupProgress, reason: string, timeMs: number): BackupProgress {
  const { restorableRevision: afterRevision, restorableTime: afterTime, gapsTotal } = progress;
  const lastGap = { afterRevision, afterTime, detectedTime: timeMs, reason };
  return { ...progress, gapsTotal: gapsTotal + 1, lastGap };
}

/**
 * The replicated state of continuous backup: its settings, which member archives, how far it has come, and on which timeline.
 *
 * An archive names its objects by Raft index, but an index does not identify a history: after a restore or a rescue, two clusters
 * write different entries at the same indexes. One directory for each cluster ID would not do, because copies keep their ID.
 * Each history therefore has its own *timeline*:
 *
 *     no timeline ──an archiver's report──→ one ──live restore──→ several ──the log is archived past the last fork──→ one
 *          ↑                                 │
 *          └────────────a rescue─────────────┘
 *
 * Invariants:
 *
 * 1. A timeline holds one history. Whatever can fork the history ends the timeline: a snapshot file omits this record, a rescue
 *    calls `abandonTimelines`, and a live restore calls `fork`.
 * 2. A report is accepted only with the current `sequence`, which every report, fork and rescue increments. So a former archiver
 *    cannot move the progress. It may still upload, but only committed entries under the names that its successor would use.
 * 3. `timelines` ascend by `startIndex`, have one lineage, and each replaces the one before. All but the last remain only until
 *    their part of the log is archived, so each entry has exactly one timeline to go to.
 * 4. The origin, which snapshot files carry, names the last timeline. That makes a restored cluster's timeline its descendant.
 */
export class BackupStore implements SelfChecking {
  /** Counts the current archiver's reports that were rejected. It is not persisted. */
  staleReports = 0;
  readonly #backend: Backend;
  #record: BackupRecord;
  #origin: BackupOrigin | undefined;
  /** The latest run of consecutive backup entries. */
  #run = { first: 0, last: -1 };

  constructor(backend: Backend) {
    const stored = backend.get(buckets.meta, backupRecordKey);
    this.#backend = backend;
    this.#record = stored === undefined ? BackupRecord.create() : BackupRecord.decode(stored);
    this.#origin = readBackupOrigin(backend);
  }

  /** Never mutated. */
  get record(): BackupRecord {
    return this.#record;
  }

  get progress(): BackupProgress {
    return this.#record.progress ?? BackupProgress.create();
  }

  /** The cluster-wide value of `backup-to`; undefined if each member goes by its flag. */
  get location(): string | undefined {
    return this.#record.settings.find(({ flag }) => flag === "backup-to")?.value;
  }

  /** Undefined until the first archiver is chosen, and after a rescue. */
  get timeline(): BackupTimeline | undefined {
    return this.#record.timelines.at(-1);
  }

  /** Empty if the cluster was not restored from a backup and has archived nothing, so that it can adopt any lineage. */
  get lineage(): string {
    const isUnused = this.timeline?.parent === "" && this.progress.snapshotTime === 0;
    return isUnused ? "" : (this.#origin?.lineage ?? "");
  }

  /**
   * Returns the last entry that is not the archiver's own report. Archiving a report causes another one, so reports
   * alone do not count as work.
   */
  lastWriteIndex(appliedIndex: number): number {
    return appliedIndex === this.#run.last ? this.#run.first - 1 : appliedIndex;
  }

  /** Applies the entry at `index`. */
  change(change: BackupChange, index: number, timeMs: number): BackupChangeResult {
    this.#run = { first: index === this.#run.last + 1 ? this.#run.first : index, last: index };
    return this.changeLocally(change, index, timeMs);
  }

  /** True while a migration from etcd keeps the record out of the log, so that it is lost with the data directory. */
  get isLocal(): boolean {
    return isMigratingStore(this.#backend);
  }

  /** Applies a change that has no entry of its own, because etcd's log cannot hold it. `index` is the applied index. */
  changeLocally(change: BackupChange, index: number, timeMs: number): BackupChangeResult {
    const isAccepted = change.requestSnapshot || change.sequence === this.#record.sequence;
    if (change.requestSnapshot) this.#save({ requestedSnapshotIndex: index });
    else if (isAccepted) this.#applyReport(change, index, timeMs);
    else if (change.archiverId === this.#record.archiverId) this.staleReports++;
    return { header: ResponseHeader.create(), index, isAccepted };
  }

  /** Forgets the archiver, its timelines and their lineage. */
  reset(): void {
    this.#record = BackupRecord.create();
    this.#origin = undefined;
    this.#backend.delete(buckets.meta, backupRecordKey);
    this.#backend.delete(buckets.cluster, backupOriginKey);
  }

  /** Applies the part of a settings change that concerns continuous backup. */
  changeSettings(change: SettingsChangeRequest): void {
    const names = [...change.set.map(({ flag }) => flag), ...change.unset];
    if (!names.some(isBackupSetting)) return;
    const { settings, rescued } = this.#record;
    this.#save({
      settings: withChange(settings, change),
      rescued: rescued && !names.includes("backup-to"),
    });
  }

  #applyReport(change: BackupChange, index: number, timeMs: number): void {
    const { archiverId, progress = this.progress, newTimeline: id } = change;
    const previous = this.#record;
    const claimIndex = archiverId === previous.archiverId ? previous.claimIndex : index;
    const timelines = previous.timelines.filter(
      (_timeline, position, all) =>
        (all[position + 1]?.startIndex ?? Infinity) > progress.archivedIndex,
    );
    this.#save({ sequence: previous.sequence + 1, archiverId, claimIndex, progress, timelines });
    if (id === "") return;
    const { lineage = id, timeline: parent = "" } = this.#origin ?? {};
    const diverged = previous.timelines.length > 0;
    this.#restart({ id, lineage, parent, diverged, startIndex: index, startTime: timeMs });
  }

  /**
   * Call when a rescue removes the other members. Their log may differ from the survivor's, and the rescue may be a
   * rehearsal on a copy, so the survivor must not write to their timeline.
   */
  abandonTimelines(): void {
    if (this.location !== undefined) this.#save({ rescued: true });
    if (this.timeline === undefined) return;
    this.#save({ sequence: this.#record.sequence + 1, timelines: [] });
  }

  /** Call on the store that a live restore has built, after copying this state from the running cluster. */
  fork({ id, index, timeMs, replacedRevision, source }: LiveRestoreFork): void {
    const { timeline: current, lineage: own } = this;
    if (current === undefined) return source && this.#setOrigin(source);
    const lineage = own || (source ?? current).lineage;
    const ancestry = { id, lineage, parent: source?.timeline ?? "", replaces: current.id };
    const start = { startIndex: index, startTime: timeMs, replacedRevision };
    const next = BackupTimeline.create({ ...ancestry, ...start });
    this.#save({ sequence: this.#record.sequence + 1 });
    // The log of the old lineage must not be written to the archive of the adopted one.
    if (lineage !== current.lineage) return this.#restart(next);
    const hasSnapshot = own === "" || this.progress.snapshotIndex >= current.startIndex;
    const reason = "a live restore ended a timeline before its first snapshot was archived";
    const progress = hasSnapshot ? this.progress : withGap(this.progress, reason, timeMs);
    this.#save({ timelines: [...this.#record.timelines, next], progress });
    this.#setOrigin({ lineage, timeline: id });
  }

  checkInvariants(): void {
    const { timelines } = this.#record;
    for (const [i, { id, lineage, replaces, startIndex }] of timelines.slice(1).entries()) {
      const previous = timelines[i]!;
      const isLinked = replaces === previous.id && lineage === previous.lineage;
      assert(
        isLinked && startIndex > previous.startIndex,
        `BackupStore: timeline ${id} does not continue ${previous.id}`,
      );
    }
    const isNamed = this.timeline === undefined || this.#origin?.timeline === this.timeline.id;
    assert(isNamed, "BackupStore: the origin does not name the last timeline");
  }

  /** Starts a timeline, and gives up whatever the earlier ones have not archived. */
  #restart(start: Partial<BackupTimeline>): void {
    const timeline = BackupTimeline.create(start);
    const { url, encrypted, snapshotTime, gapsTotal, lastGap, uploadIntervalMs } = this.progress;
    const kept = { url, encrypted, snapshotTime, gapsTotal, lastGap, uploadIntervalMs };
    const progress = BackupProgress.create({ ...kept, archivedIndex: timeline.startIndex });
    this.#save({ timelines: [timeline], progress, rescued: false });
    this.#setOrigin({ lineage: timeline.lineage, timeline: timeline.id });
  }

  #setOrigin(origin: BackupOrigin): void {
    this.#origin = origin;
    this.#backend.put(buckets.cluster, backupOriginKey, Buffer.from(JSON.stringify(origin)));
  }

  #save(fields: Partial<BackupRecord>): void {
    this.#record = { ...this.#record, ...fields };
    this.#backend.put(buckets.meta, backupRecordKey, BackupRecord.encode(this.#record));
  }
}
