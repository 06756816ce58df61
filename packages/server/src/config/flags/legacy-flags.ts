/**
 * The flags of etcd 3.4 to 3.6 that etcd 3.7 has dropped, and that launchers still pass. config/legacy-settings.ts
 * translates them.
 */
import type { FlagDeclaration } from "./definition.ts";

/** Maps each former name to the present one. The syntax is the same. */
export const RENAMED_FLAGS: ReadonlyMap<string, string> = new Map([
  ...[
    "backend-bbolt-freelist-type",
    "bootstrap-defrag-threshold-megabytes",
    "compact-hash-check-time",
    "compaction-batch-limit",
    "compaction-sleep-interval",
    "corrupt-check-time",
    "distributed-tracing-address",
    "distributed-tracing-instance-id",
    "distributed-tracing-sampling-rate",
    "distributed-tracing-service-name",
    "downgrade-check-time",
    "enable-distributed-tracing",
    "max-learners",
    "memory-mlock",
    "peer-skip-client-san-verification",
    "snapshot-catchup-entries",
    "warning-apply-duration",
    "warning-unary-request-duration",
    "watch-progress-notify-interval",
  ].map((name) => [`experimental-${name}`, name] as const),
  // The spelling in configuration files.
  ["experimental-snapshot-catch-up-entries", "snapshot-catchup-entries"],
  ["log-output", "log-outputs"],
]);

/** Maps each boolean flag to the feature gate that has replaced it. */
export const GATE_FLAGS: ReadonlyMap<string, string> = new Map([
  ["experimental-compact-hash-check-enabled", "CompactHashCheck"],
  ["experimental-enable-lease-checkpoint", "LeaseCheckpoint"],
  ["experimental-enable-lease-checkpoint-persist", "LeaseCheckpointPersist"],
  ["experimental-initial-corrupt-check", "InitialCorruptCheck"],
  ["experimental-stop-grpc-service-on-defrag", "StopGRPCServiceOnDefrag"],
  ["experimental-txn-mode-write-with-shared-buffer", "TxnModeWriteWithSharedBuffer"],
]);

const PROXY_TUNING = {
  kind: "uint",
  scope: "run",
  support: "noop",
  help: "Tunes the v2 proxy.",
} as const;

/** Flags without a successor of the same syntax. The help of a `refused` flag is the remedy in its error. */
export const REMOVED: Readonly<Record<string, FlagDeclaration>> = {
  debug: { kind: "bool", scope: "run", help: "Same as --log-level=debug." },
  discovery: {
    kind: "string",
    scope: "run",
    support: "refused",
    help: "Use --discovery-endpoints with --discovery-token, or --initial-cluster, in place of v2 discovery. A member that has data needs neither.",
  },
  "discovery-proxy": {
    kind: "string",
    scope: "run",
    support: "noop",
    help: "HTTP proxy for v2 discovery.",
  },
  "experimental-enable-v2v3": {
    kind: "string",
    scope: "run",
    support: "refused",
    help: "Use --enable-v2, which serves the v2 API on the whole keyspace instead of a prefix.",
  },
  "log-package-levels": {
    kind: "string",
    scope: "run",
    support: "noop",
    help: "Log levels of etcd's Go packages.",
  },
  "next-cluster-version-compatible": {
    kind: "bool",
    scope: "run",
    support: "noop",
    help: "Lets etcd 3.4 start on the data of etcd 3.5.",
  },
  proxy: {
    kind: "choice",
    valid: ["off", "on", "readonly"],
    default: "off",
    scope: "run",
    support: "refused",
    help: "Run 'kvorum gateway start' in place of the v2 proxy.",
  },
  "proxy-dial-timeout": { ...PROXY_TUNING, default: "1000" },
  "proxy-failure-wait": { ...PROXY_TUNING, default: "5000" },
  "proxy-read-timeout": PROXY_TUNING,
  "proxy-refresh-interval": { ...PROXY_TUNING, default: "30000" },
  "proxy-write-timeout": { ...PROXY_TUNING, default: "5000" },
};
