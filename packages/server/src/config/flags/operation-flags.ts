import { type FlagSection, planned, supported, noop } from "./definition.ts";
import { toBytes, toMebibytes } from "./flag-units.ts";

const ROTATION =
  '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}';

const LOGGING: FlagSection = {
  title: "Logging",
  flags: [
    supported(
      "logger",
      "string",
      "zap",
      "Logger type. Only 'zap' (structured logging) is supported.",
    ),
    supported(
      "log-outputs",
      "strings",
      "default",
      "Log destinations: 'stderr', 'stdout' or file paths. 'default' means stderr.",
    ),
    supported(
      "log-level",
      "string",
      "info",
      "Minimum log level: debug, info, warn, error, panic or fatal.",
    ),
    supported(
      "log-format",
      "string",
      "json",
      "Log encoding: 'json', or 'console' for human-readable output.",
    ),
    supported(
      "enable-log-rotation",
      "bool",
      "false",
      "Rotate the log file when it reaches its size limit.",
    ),
    supported(
      "log-rotation-config-json",
      "string",
      ROTATION,
      "Rotation settings: maxsize (MiB), maxage (days; 0 is unlimited), maxbackups (0 is unlimited), localtime (local time in file names), compress (gzip).",
    ),
    supported(
      "audit-log",
      "string",
      "",
      "Record administrative actions, logins and denials as JSON lines in this file or named pipe, or on 'stdout' or 'stderr'.",
      { extension: true },
    ),
    supported(
      "warning-apply-duration",
      "duration",
      "100ms",
      "Log a warning when applying entries stalls for longer than this.",
    ),
    supported(
      "warning-unary-request-duration",
      "duration",
      "300ms",
      "Log a warning when a unary request's latency exceeds this.",
    ),
  ],
};

const MONITORING: FlagSection = {
  title: "Profiling, monitoring and tracing",
  flags: [
    supported("enable-pprof", "bool", "false", "Serve profiles over HTTP under /debug/pprof/."),
    supported(
      "metrics",
      "string",
      "basic",
      "Metrics detail: 'basic', or 'extensive' to add RPC latency histograms.",
    ),
    supported(
      "listen-metrics-urls",
      "urls",
      "",
      "Additional URLs that serve only the metrics and health endpoints.",
    ),
    supported(
      "enable-distributed-tracing",
      "bool",
      "false",
      "Export RPC trace spans to an OpenTelemetry collector.",
    ),
    supported(
      "distributed-tracing-address",
      "string",
      "localhost:4317",
      "OTLP/gRPC address of the trace collector.",
    ),
    supported(
      "distributed-tracing-service-name",
      "string",
      "etcd",
      "Service name reported in traces.",
    ),
    supported(
      "distributed-tracing-instance-id",
      "string",
      "",
      "Instance ID that identifies this member in traces.",
    ),
    supported(
      "distributed-tracing-sampling-rate",
      "int",
      "0",
      "RPCs to sample per million. RPCs that a client has already sampled are always traced.",
    ),
  ],
};

const TUNING: FlagSection = {
  title: "Tuning",
  flags: [
    supported(
      "corrupt-check-time",
      "duration",
      "0s",
      "Interval between cross-member corruption checks. 0 disables them.",
    ),
    supported(
      "compact-hash-check-time",
      "duration",
      "1m",
      "Interval between cross-member comparisons of compaction hashes.",
    ),
    noop(
      "compaction-batch-limit",
      "int",
      "0",
      "Revisions removed per compaction batch. 0 selects the default of 1000.",
    ),
    noop(
      "compaction-sleep-interval",
      "duration",
      "0s",
      "Delay between compaction batches. 0 selects the default of 10ms.",
    ),
    supported(
      "watch-progress-notify-interval",
      "duration",
      "0s",
      "Interval between progress notifications to idle watchers. 0 selects the default of 10m.",
    ),
    planned("downgrade-check-time", "duration", "5s", "Interval between downgrade checks."),
    supported(
      "bootstrap-defrag-threshold-megabytes",
      "uint",
      "0",
      "Defragment at startup if that would free at least this many MiB. 0 disables it.",
      { normalize: toMebibytes },
    ),
  ],
};

const HISTORY: FlagSection = {
  title: "History (not in etcd)",
  flags: [
    supported(
      "history-retention",
      "duration",
      "24h",
      "How long to keep the key versions that compaction removes, for 'kvorumctl history' and 'undo'. 0 keeps none.",
      {
        extension: true,
      },
    ),
    supported(
      "history-max-bytes",
      "uint",
      "4GiB",
      "Disk space limit for history. The oldest history is evicted first.",
      { extension: true, normalize: toBytes },
    ),
  ],
};

const BACKUP: FlagSection = {
  title: "Continuous backup (not in etcd)",
  flags: [
    supported(
      "backup-to",
      "string",
      "",
      "Archive snapshots and the log to file:///path or s3://bucket/prefix, for 'kvorumctl backup restore'. Use the same location on all members.",
      { extension: true },
    ),
    supported(
      "backup-recipients",
      "strings",
      "",
      "Encrypt backups to these age public keys (age1...), comma-separated.",
      { extension: true },
    ),
    supported(
      "backup-retention",
      "duration",
      "168h",
      "How far back every point stays restorable. 0 sets no limit.",
      { extension: true },
    ),
    supported(
      "backup-retention-count",
      "uint",
      "0",
      "Maximum number of full snapshots to keep, each with the log after it. 0 sets no limit.",
      { extension: true },
    ),
    supported(
      "backup-snapshot-interval",
      "duration",
      "24h",
      "Maximum time between full snapshots. One is also taken when the log outgrows the last one.",
      { extension: true },
    ),
    supported(
      "backup-upload-interval",
      "duration",
      "500ms",
      "Time between uploads of the log, from 100ms to 1h. A longer interval makes fewer requests, and loses more writes if the whole cluster is lost.",
      { extension: true },
    ),
    supported(
      "backup-spool-bytes",
      "uint",
      "1GiB",
      "Disk space for the log while the archive is unreachable. Writes beyond it become a gap in the backup.",
      { extension: true, normalize: toBytes },
    ),
  ],
};

const UNSAFE: FlagSection = {
  title: "Unsafe (these weaken guarantees)",
  flags: [
    supported(
      "force-new-cluster",
      "bool",
      "false",
      "Remove all other members and continue as a single-member cluster with the existing data.",
    ),
    noop("unsafe-no-fsync", "bool", "false", "Ignored: Kvorum always calls fsync."),
  ],
};

const PROGRAM: FlagSection = {
  title: "Program",
  flags: [
    supported(
      "config-file",
      "string",
      "",
      "Load settings from this YAML or JSON file, ignoring other flags and environment variables.",
    ),
    supported("version", "bool", "false", "Show version information and exit."),
  ],
};

export const OPERATION_FLAGS: readonly FlagSection[] = [
  LOGGING,
  MONITORING,
  TUNING,
  HISTORY,
  BACKUP,
  UNSAFE,
  PROGRAM,
];
