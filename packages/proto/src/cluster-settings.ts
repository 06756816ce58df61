/** The flags that can be set cluster-wide. */
export const CLUSTER_SETTINGS = [
  "quota-backend-bytes",
  "auto-compaction-mode",
  "auto-compaction-retention",
  "history-retention",
  "history-max-bytes",
  "max-txn-ops",
  "early-compaction-keep",
] as const;

/**
 * `kvorum init` sets `early-compaction-keep` to this, and `doctor` suggests it. That many requests of the
 * default maximum size fit into the smallest quota.
 */
export const EARLY_COMPACTION_REVISIONS = 8;

/** The flags of continuous backup that can be set cluster-wide. Unlike the others, a restored cluster does not inherit them. */
export const BACKUP_SETTINGS = [
  "backup-to",
  "backup-recipients",
  "backup-retention",
  "backup-retention-count",
  "backup-snapshot-interval",
  "backup-upload-interval",
] as const;

export type BackupSetting = (typeof BACKUP_SETTINGS)[number];

/** The values with which a cluster has archived, as `config set` takes them. An absent one is unknown. */
export type RecordedBackupSettings = Readonly<Partial<Record<BackupSetting, string>>>;

/** The same for the flags and the settings. */
export const BACKUP_INTERVAL_LIMITS = {
  snapshotMsMin: 1_000,
  uploadMsMin: 100,
  uploadMsMax: 3_600_000,
} as const;

/** Also true for the backup settings of a later release. */
export function isBackupSetting(name: string): boolean {
  return name.startsWith("backup-");
}

const FLAG_ONLY_SETTINGS = [
  "heartbeat-interval",
  "election-timeout",
  "max-request-bytes",
  "auth-token",
  "client-cert-auth",
] as const;

export type ClusterSetting = (typeof CLUSTER_SETTINGS)[number];
export type ComparedSetting = ClusterSetting | (typeof FLAG_ONLY_SETTINGS)[number];

/** The smallest cluster-wide quota. Below this, the files of an empty store could exceed it. */
export const CLUSTER_QUOTA_BYTES_MIN: number = 16 * 1024 ** 2;

/**
 * The flags that should be equal on all members, whether or not they can be set cluster-wide. Each member
 * reports its values, and `kvorumctl doctor` compares them.
 */
export const COMPARED_SETTINGS: readonly ComparedSetting[] = [
  ...CLUSTER_SETTINGS,
  ...FLAG_ONLY_SETTINGS,
];
