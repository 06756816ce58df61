import { type FlagSection, planned, works, idle } from "./definition.ts";
import { toBytes, toMebibytes } from "./flag-units.ts";

const ROTATION =
  '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}';

const LOGGING: FlagSection = {
  title: "Logging",
  flags: [
    works("logger", "string", "zap", "Only 'zap' (structured logging) is supported."),
    works(
      "log-outputs",
      "strings",
      "default",
      "'stderr', 'stdout' or file names; 'default' is stderr.",
    ),
    works("log-level", "string", "info", "debug, info, warn, error, panic or fatal."),
    works("log-format", "string", "json", "json, or console for human-readable output."),
    works(
      "enable-log-rotation",
      "bool",
      "false",
      "Rotate the log file when it reaches its maximum size.",
    ),
    works(
      "log-rotation-config-json",
      "string",
      ROTATION,
      "MiB per file, days and number of old files to retain (0: all), local time in names, gzip.",
    ),
    works(
      "warning-apply-duration",
      "duration",
      "100ms",
      "Log a warning when applying entries is delayed for longer than this.",
    ),
    works(
      "warning-unary-request-duration",
      "duration",
      "300ms",
      "Log a warning when a unary request takes longer than this.",
    ),
  ],
};

const MONITORING: FlagSection = {
  title: "Profiling, monitoring and tracing",
  flags: [
    works("enable-pprof", "bool", "false", "Serve profiles over HTTP at /debug/pprof/."),
    works("metrics", "string", "basic", "'basic', or 'extensive' to add gRPC latency histograms."),
    works("listen-metrics-urls", "urls", "", "URLs to listen on for metrics and health only."),
    works(
      "enable-distributed-tracing",
      "bool",
      "false",
      "Export RPC spans to an OpenTelemetry collector.",
    ),
    works(
      "distributed-tracing-address",
      "string",
      "localhost:4317",
      "OTLP/gRPC address of the collector.",
    ),
    works("distributed-tracing-service-name", "string", "etcd", "Service name in traces."),
    works("distributed-tracing-instance-id", "string", "", "Instance ID of this member in traces."),
    works(
      "distributed-tracing-sampling-rate",
      "int",
      "0",
      "RPCs to sample per million, in addition to those that clients trace.",
    ),
  ],
};

const TUNING: FlagSection = {
  title: "Tuning",
  flags: [
    works(
      "corrupt-check-time",
      "duration",
      "0s",
      "Interval between corruption checks; 0 disables them.",
    ),
    works("compact-hash-check-time", "duration", "1m", "Interval between compaction hash checks."),
    idle(
      "compaction-batch-limit",
      "int",
      "0",
      "Revisions deleted per compaction batch; 0 means 1000.",
    ),
    idle(
      "compaction-sleep-interval",
      "duration",
      "0s",
      "Sleep between compaction batches; 0 means 10ms.",
    ),
    works(
      "watch-progress-notify-interval",
      "duration",
      "0s",
      "Interval between progress notifications to idle watchers; 0 means 10m.",
    ),
    planned("downgrade-check-time", "duration", "5s", "Interval between downgrade checks."),
    works(
      "bootstrap-defrag-threshold-megabytes",
      "uint",
      "0",
      "Defragment at startup if that would free at least this many MiB; 0 disables it.",
      { normalize: toMebibytes },
    ),
  ],
};

const HISTORY: FlagSection = {
  title: "History (not in etcd)",
  flags: [
    works(
      "history-retention",
      "duration",
      "24h",
      "How long to retain compacted revisions; 0 disables history.",
      {
        own: true,
      },
    ),
    works(
      "history-max-bytes",
      "uint",
      "4GiB",
      "Maximum disk space for history; the oldest is deleted first.",
      { own: true, normalize: toBytes },
    ),
  ],
};

const UNSAFE: FlagSection = {
  title: "Unsafe (these weaken guarantees)",
  flags: [
    works(
      "force-new-cluster",
      "bool",
      "false",
      "Bootstrap a new one-member cluster from the existing data.",
    ),
    idle("unsafe-no-fsync", "bool", "false", "Disable fsync. Kvorum always syncs."),
  ],
};

const PROGRAM: FlagSection = {
  title: "Program",
  flags: [
    works("config-file", "string", "", "Configuration file; all other settings are then ignored."),
    works("version", "bool", "false", "Print the version and exit."),
  ],
};

export const OPERATION_FLAGS: readonly FlagSection[] = [
  LOGGING,
  MONITORING,
  TUNING,
  HISTORY,
  UNSAFE,
  PROGRAM,
];
