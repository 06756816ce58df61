import { type FlagSection, planned, works, idle } from "./definition.ts";
import { toBytes, toMebibytes } from "./flag-units.ts";

const ROTATION =
  '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}';

const LOGGING: FlagSection = {
  title: "Logging",
  flags: [
    works("logger", "string", "zap", "Only 'zap': structured lines."),
    works(
      "log-outputs",
      "strings",
      "default",
      "'stderr', 'stdout' or file names; 'default' is stderr.",
    ),
    works("log-level", "string", "info", "debug, info, warn, error, panic or fatal."),
    works("log-format", "string", "json", "json, or console for people."),
    works(
      "enable-log-rotation",
      "bool",
      "false",
      "Start a new log file when the current one is full.",
    ),
    works(
      "log-rotation-config-json",
      "string",
      ROTATION,
      "MiB per file, days and number of old files to keep (0: all), names in local time, gzip.",
    ),
    works(
      "warning-apply-duration",
      "duration",
      "100ms",
      "Log a warning when applying entries is delayed for longer.",
    ),
    works(
      "warning-unary-request-duration",
      "duration",
      "300ms",
      "Log a warning when a unary request takes longer.",
    ),
  ],
};

const MONITORING: FlagSection = {
  title: "Profiling, monitoring and tracing",
  flags: [
    works("enable-pprof", "bool", "false", "Serve profiles over HTTP, below /debug/pprof/."),
    works("metrics", "string", "basic", "'basic' or 'extensive', which adds durations of calls."),
    works(
      "listen-metrics-urls",
      "urls",
      "",
      "Where to serve metrics and health, and nothing else.",
    ),
    works("enable-distributed-tracing", "bool", "false", "Send spans of calls to a collector."),
    works(
      "distributed-tracing-address",
      "string",
      "localhost:4317",
      "The collector's address for OTLP/gRPC.",
    ),
    works("distributed-tracing-service-name", "string", "etcd", "Service name in traces."),
    works("distributed-tracing-instance-id", "string", "", "This member's name in traces."),
    works(
      "distributed-tracing-sampling-rate",
      "int",
      "0",
      "Calls to trace in a million, in addition to those that clients trace.",
    ),
  ],
};

const TUNING: FlagSection = {
  title: "Tuning",
  flags: [
    works("corrupt-check-time", "duration", "0s", "Time between corruption checks; 0 is off."),
    works("compact-hash-check-time", "duration", "1m", "Time between compaction hash checks."),
    idle("compaction-batch-limit", "int", "0", "Revisions removed in one step; 0 is 1000."),
    idle("compaction-sleep-interval", "duration", "0s", "Pause between steps; 0 is 10ms."),
    works(
      "watch-progress-notify-interval",
      "duration",
      "0s",
      "Time between progress notices to quiet watchers; 0 is 10m.",
    ),
    planned("downgrade-check-time", "duration", "5s", "Time between downgrade checks."),
    works(
      "bootstrap-defrag-threshold-megabytes",
      "uint",
      "0",
      "Defragment at the start if that frees so many MiB; 0 is never.",
      { normalize: toMebibytes },
    ),
  ],
};

const HISTORY: FlagSection = {
  title: "History (not in etcd)",
  flags: [
    works("history-retention", "duration", "24h", "Keep what compactions drop so long; 0 is not.", {
      own: true,
    }),
    works(
      "history-max-bytes",
      "uint",
      "4GiB",
      "Disk space that it may take; the oldest goes first.",
      { own: true, normalize: toBytes },
    ),
  ],
};

const UNSAFE: FlagSection = {
  title: "Unsafe (these give up guarantees)",
  flags: [
    works("force-new-cluster", "bool", "false", "Found a one-member cluster from the data."),
    idle("unsafe-no-fsync", "bool", "false", "Do not wait for the disk. Kvorum always waits."),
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
