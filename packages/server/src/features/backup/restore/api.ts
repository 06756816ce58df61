/**
 * The CLI's interface to a backup archive. Methods reject with an error whose message is one line for the operator,
 * with the nearest restorable point where one exists. Times are milliseconds since the Unix epoch.
 */
import type { KeyValue, RecordedBackupSettings, RestorePurge, StorageEngine } from "@kvorum/proto";
import type { SnapshotContents } from "../../../store/snapshot-file/offline/snapshot-contents.ts";
import type { RestoreTarget } from "../../../store/archive/restore-plan.ts";
import type { RetentionPolicy } from "../../../store/archive/retention.ts";
import type { TimelineSummary } from "../../../store/archive/summary.ts";
import type { MemberOptions } from "../../../member/snapshot-restore/restore.ts";

export interface ArchiveOptions {
  /** The text of an age identity file. Only `plan`, `verify` and the restores need it. */
  readonly identities?: string | undefined;
  /** The process's variables, for S3 credentials and settings. */
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** The engine of the stores that restores create. Defaults to LevelDB. */
  readonly storageEngine?: StorageEngine | undefined;
}

export interface ArchiveProgress {
  /** Counts the bytes of snapshots and log that have been processed. `total` can change after a retry. */
  readonly advance: (bytes: number, total: number) => void;
  /** Reports a problem that does not fail the operation, such as clock skew or the use of an older snapshot. */
  readonly warn: (message: string) => void;
}

export interface ReplayOptions extends ArchiveProgress {
  /** An existing private directory for temporary files, about twice the database's size. The caller removes it. */
  readonly workDirectory: string;
}

/** The result of planning, which downloads no data. */
export interface PlannedRestore {
  /** Pins the timeline and the end of the log, so that a restore ignores what is archived after planning. */
  readonly target: RestoreTarget;
  readonly timeline: string;
  readonly lineage: string;
  readonly snapshot: { readonly revision: number; readonly timeMs: number; readonly bytes: number };
  readonly logObjects: number;
  readonly logBytes: number;
  /** The expected range of the restored revision. It is an estimate if the target is a time, and exact otherwise. */
  readonly revisionMin: number;
  readonly revisionMax: number;
  /** The highest revision in any timeline of the lineage. Clients may have seen it, so a bump starts there. */
  readonly highestRevision: number;
  /** True if the timeline's last verification by replay failed. */
  readonly isSuspect: boolean;
  /** True if the snapshot is encrypted and the archive was opened without identities. */
  readonly lacksIdentity?: boolean;
}

export interface RestoredPoint {
  /** Empty for a snapshot file. */
  readonly timeline: string;
  /** The revision whose contents were restored, before any bump. */
  readonly revision: number;
  /** The time of the last replayed write, or else of the snapshot. 0 for a snapshot file. */
  readonly timeMs: number;
  readonly keys: number;
  readonly replayedEntries: number;
  /** The latest known settings of the cluster that wrote the archive. Absent for a snapshot file. */
  readonly backupSettings?: RecordedBackupSettings | undefined;
}

/** A restored state in temporary files, which the caller must dispose of. */
export interface RestoredState extends AsyncDisposable {
  readonly point: RestoredPoint;
  /** Yields the live keys of an etcd key range in order, in pages. */
  range(key: Uint8Array, rangeEnd: Uint8Array): AsyncIterable<readonly KeyValue[]>;
  /** Returns the users and roles, and the versions that the purges cover. */
  contents(purges: readonly RestorePurge[]): SnapshotContents;
  /**
   * Returns the state as a snapshot file. Call it at most once, after any `range`. A `newRevision` above the restored
   * one becomes the file's revision and is marked compacted; 0 keeps the revision. The caller owns the chunks.
   */
  snapshot(
    newRevision: number,
  ): Promise<{ readonly totalBytes: number; readonly chunks: AsyncIterable<Buffer> }>;
}

export interface DataDirOptions extends ReplayOptions, MemberOptions {
  /** As for `RestoredState.snapshot`. */
  readonly newRevision: number;
  /** Replaces `newRevision`: the cluster takes its revision from the clock when it first starts. */
  readonly autoBump?: boolean | undefined;
  /** Receives the replayed state. With it, the replay also compares the hashes that the cluster archived. */
  readonly inspect?: ((replay: InspectedReplay) => Promise<void>) | undefined;
}

export interface InspectedReplay {
  /** The state as a snapshot file. */
  readonly chunks: AsyncIterable<Uint8Array>;
  readonly comparedHashes: number;
  /** The missing or corrupt objects that the restore had to avoid. */
  readonly badObjects: readonly string[];
}

export interface VerifyOptions extends ReplayOptions {
  /** An ID or a unique prefix of one. By default all timelines are verified. */
  readonly timeline?: string | undefined;
  /** Verifies only the newest snapshot and the log after it, in each current timeline. */
  readonly isLatestOnly: boolean;
}

export interface TimelineVerification {
  readonly timeline: string;
  readonly snapshots: number;
  readonly replayedEntries: number;
  /** Comparisons of the replayed state with later snapshots, and with hashes from the running cluster. */
  readonly comparedHashes: number;
  /** The newest revision that was reached; 0 if there was none. */
  readonly revision: number;
  /** One line for each missing or corrupt object and each mismatch. Verification failed unless this is empty. */
  readonly problems: readonly string[];
}

export interface PruneOptions {
  readonly policy: RetentionPolicy;
  /** Deletes this timeline instead of applying the policy. Rejects if it is in use, or no other is verified. */
  readonly dropTimeline?: string | undefined;
  /**
   * Selects the cluster whose backups the policy applies to, by an ID or a unique prefix of one. Without it or
   * `clusterTimeline`, only one timeline may be current.
   */
  readonly timeline?: string | undefined;
  /** The timeline of the running cluster through which the archive was found. */
  readonly clusterTimeline?: string | undefined;
}

export interface PlannedPrune {
  /** Only the timelines from which something is deleted. */
  readonly timelines: readonly {
    readonly id: string;
    readonly isDropped: boolean;
    readonly snapshots: number;
    readonly objects: number;
    readonly bytes: number;
  }[];
  /** True if backups are kept that have expired by this host's clock, but not by the archive's running time. */
  readonly isHeldBack: boolean;
  /** The archive as it will be afterward. */
  readonly remaining: readonly TimelineSummary[];
  /** How long `execute` watches a timeline before it drops it. It rejects if a cluster writes there in that time. */
  readonly watchMs: number;
  readonly execute: () => Promise<void>;
}
