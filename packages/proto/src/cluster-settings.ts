/** The settings that a cluster can have for all its members, by the names of their flags. */
export const CLUSTER_SETTINGS = [
  "quota-backend-bytes",
  "auto-compaction-mode",
  "auto-compaction-retention",
  "history-retention",
  "history-max-bytes",
  "max-txn-ops",
] as const;

const FLAG_ONLY_SETTINGS = [
  "heartbeat-interval",
  "election-timeout",
  "max-request-bytes",
  "auth-token",
  "client-cert-auth",
] as const;

export type ClusterSetting = (typeof CLUSTER_SETTINGS)[number];
export type ComparedSetting = ClusterSetting | (typeof FLAG_ONLY_SETTINGS)[number];

/**
 * The flags that all members of a cluster should have alike, whether the cluster can set them or not. Each member tells
 * its own, and `kvorumctl doctor` compares them.
 */
export const COMPARED_SETTINGS: readonly ComparedSetting[] = [
  ...CLUSTER_SETTINGS,
  ...FLAG_ONLY_SETTINGS,
];
