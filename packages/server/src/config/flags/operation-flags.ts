/** Flag declarations: see `FlagDeclaration` in definition.ts. */

export const LOGGING = {
  logger: {
    kind: "string",
    default: "zap",
    scope: "run",
    support: "noop",
    help: "Logger type. The log is always in the format of 'zap' (structured logging).",
  },
  "log-outputs": {
    kind: "strings",
    default: "default",
    scope: "run",
    help: "Log destinations: 'stderr', 'stdout', 'systemd/journal' or file paths. 'default' means stderr.",
  },
  "log-level": {
    kind: "string",
    default: "info",
    scope: "run",
    help: "Minimum log level: debug, info, warn, error, panic or fatal.",
  },
  "log-format": {
    kind: "string",
    default: "json",
    scope: "run",
    help: "Log encoding: 'json', or 'console' for human-readable output.",
  },
  "enable-log-rotation": {
    kind: "bool",
    scope: "run",
    help: "Rotate the log file when it reaches its size limit.",
  },
  "log-rotation-config-json": {
    kind: "string",
    default:
      '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}',
    scope: "run",
    help: "Rotation settings: maxsize (MiB), maxage (days; 0 is unlimited), maxbackups (0 is unlimited), localtime (local time in file names), compress (gzip).",
  },
  "audit-log": {
    kind: "string",
    scope: "saved",
    extension: true,
    help: "Record administrative actions, logins and denials as JSON lines in this file or named pipe, or on 'stdout' or 'stderr'.",
  },
  "warning-apply-duration": {
    kind: "duration",
    default: "100ms",
    scope: "run",
    help: "Log a warning when applying entries stalls for longer than this.",
  },
  "warning-unary-request-duration": {
    kind: "duration",
    default: "300ms",
    scope: "run",
    help: "Log a warning when a unary request's latency exceeds this.",
  },
} as const;

export const MONITORING = {
  "enable-pprof": {
    kind: "bool",
    scope: "run",
    help: "Serve profiles over HTTP under /debug/pprof/.",
  },
  metrics: {
    kind: "string",
    default: "basic",
    scope: "shared",
    help: "Metrics detail: 'basic', or 'extensive' to add RPC latency histograms.",
  },
  "listen-metrics-urls": {
    kind: "urls",
    scope: "saved",
    help: "Additional URLs that serve only the metrics and health endpoints.",
  },
  "enable-distributed-tracing": {
    kind: "bool",
    scope: "run",
    help: "Export RPC trace spans to an OpenTelemetry collector.",
  },
  "distributed-tracing-address": {
    kind: "string",
    default: "localhost:4317",
    scope: "run",
    help: "OTLP/gRPC address of the trace collector.",
  },
  "distributed-tracing-service-name": {
    kind: "string",
    default: "etcd",
    scope: "run",
    help: "Service name reported in traces.",
  },
  "distributed-tracing-instance-id": {
    kind: "string",
    scope: "run",
    help: "Instance ID that identifies this member in traces.",
  },
  "distributed-tracing-sampling-rate": {
    kind: "int",
    scope: "run",
    help: "RPCs to sample per million. RPCs that a client has already sampled are always traced.",
  },
} as const;

export const TUNING = {
  "corrupt-check-time": {
    kind: "duration",
    scope: "shared",
    help: "Interval between cross-member corruption checks. 0 disables them.",
  },
  "compact-hash-check-time": {
    kind: "duration",
    default: "1m",
    scope: "shared",
    help: "Interval between cross-member comparisons of compaction hashes.",
  },
  "scrub-interval": {
    kind: "duration",
    default: "1h",
    scope: "saved",
    extension: true,
    help: "Time over which the member reads all stored versions once, to verify their checksums. 0 disables it.",
  },
  "compaction-batch-limit": {
    kind: "int",
    scope: "shared",
    support: "noop",
    help: "Revisions removed per compaction batch. 0 selects the default of 1000.",
  },
  "compaction-sleep-interval": {
    kind: "duration",
    scope: "shared",
    support: "noop",
    help: "Delay between compaction batches. 0 selects the default of 10ms.",
  },
  "watch-progress-notify-interval": {
    kind: "duration",
    scope: "shared",
    help: "Interval between progress notifications to idle watchers. 0 selects the default of 10m.",
  },
  "downgrade-check-time": {
    kind: "duration",
    default: "5s",
    scope: "run",
    support: "noop",
    help: "Interval between downgrade checks.",
  },
  "bootstrap-defrag-threshold-megabytes": {
    kind: "uint",
    unit: "mebibytes",
    scope: "run",
    help: "Defragment at startup if that would free at least this many MiB. 0 disables it.",
  },
} as const;

export const HISTORY = {
  "history-retention": {
    kind: "duration",
    default: "24h",
    scope: "shared",
    extension: true,
    help: "How long to keep the key versions that compaction removes, for 'kvorumctl history' and 'undo'. 0 keeps none.",
  },
  "history-max-bytes": {
    kind: "uint",
    unit: "bytes",
    default: "4GiB",
    scope: "shared",
    extension: true,
    help: "Disk space limit for history. The oldest history is evicted first.",
  },
} as const;

export const BACKUP = {
  "backup-to": {
    kind: "string",
    scope: "shared",
    extension: true,
    help: "Archive snapshots and the log to file:///path or s3://bucket/prefix, for 'kvorumctl backup restore'. Use the same location on all members.",
  },
  "backup-recipients": {
    kind: "strings",
    scope: "shared",
    extension: true,
    isRepeatable: true,
    help: "Encrypt backups to these age or SSH public keys: comma-separated, or the contents of a recipients file.",
  },
  "backup-retention": {
    kind: "duration",
    default: "168h",
    scope: "shared",
    extension: true,
    help: "How far back every point stays restorable. 0 sets no limit.",
  },
  "backup-retention-count": {
    kind: "uint",
    scope: "shared",
    extension: true,
    help: "Maximum number of full snapshots to keep, each with the log after it. 0 sets no limit.",
  },
  "backup-snapshot-interval": {
    kind: "duration",
    default: "24h",
    scope: "shared",
    extension: true,
    help: "Maximum time between full snapshots. One is also taken when the log outgrows the last one.",
  },
  "backup-upload-interval": {
    kind: "duration",
    default: "500ms",
    scope: "shared",
    extension: true,
    help: "Time between uploads of the log, from 100ms to 1h. A longer interval makes fewer requests, and loses more writes if the whole cluster is lost.",
  },
  "backup-spool-bytes": {
    kind: "uint",
    unit: "bytes",
    default: "1GiB",
    scope: "shared",
    extension: true,
    help: "Disk space for the log while the archive is unreachable. Writes beyond it become a gap in the backup.",
  },
} as const;

export const UNSAFE = {
  "force-new-cluster": {
    kind: "bool",
    scope: "run",
    help: "Remove all other members and continue as a single-member cluster with the existing data.",
  },
  "unsafe-no-fsync": {
    kind: "bool",
    scope: "run",
    support: "noop",
    help: "Ignored: Kvorum always calls fsync.",
  },
} as const;

export const PROGRAM = {
  "config-file": {
    kind: "string",
    scope: "run",
    help: "Load settings from this YAML or JSON file, ignoring other flags and environment variables.",
  },
  "dry-run": {
    kind: "bool",
    scope: "run",
    extension: true,
    help: "Check the settings, the data directory and the peers, print what a start would do, and exit without changing anything. Works while the member runs.",
  },
  version: { kind: "bool", scope: "run", help: "Show version information and exit." },
} as const;
