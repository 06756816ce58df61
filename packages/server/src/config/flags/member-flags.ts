import { type FlagSection, idle, planned, works } from "./definition.ts";
import { toBytes, toMilliseconds } from "./flag-units.ts";
import { describeGates } from "../feature-gates.ts";

const STORAGE_AND_NAMES: FlagSection = {
  title: "Member",
  flags: [
    works("name", "string", "default", "Human-readable name for this member."),
    works("data-dir", "string", "", "Path to the data directory.", {
      shownDefault: "${name}.etcd",
    }),
    works("wal-dir", "string", "", "Path to a dedicated WAL directory, if not inside data-dir."),
    works("snapshot-count", "uint", "10000", "Number of applied entries between Raft snapshots."),
    works(
      "snapshot-catchup-entries",
      "uint",
      "5000",
      "Number of entries retained after a Raft snapshot for slow followers to catch up.",
    ),
    works("heartbeat-interval", "uint", "100", "Heartbeat interval in milliseconds.", {
      normalize: toMilliseconds,
    }),
    works(
      "election-timeout",
      "uint",
      "1000",
      "Election timeout in milliseconds; at least 5 heartbeat intervals.",
      { normalize: toMilliseconds },
    ),
    idle(
      "initial-election-tick-advance",
      "bool",
      "true",
      "Shorten the first election timeout after startup.",
    ),
    works(
      "quota-backend-bytes",
      "int",
      "0",
      "Database size above which writes are rejected. 0 means 2 GiB.",
      {
        normalize: toBytes,
      },
    ),
    planned("memory-mlock", "bool", "false", "Lock the database's pages in memory."),
    idle("max-snapshots", "uint", "5", "Maximum number of snapshot files to retain. Deprecated.", {
      deprecation: "--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8.",
    }),
    idle(
      "max-wals",
      "uint",
      "5",
      "Maximum number of old WAL files to retain. Kvorum retains none.",
    ),
    idle(
      "backend-bbolt-freelist-type",
      "string",
      "",
      "Freelist type of bbolt, which Kvorum does not use.",
    ),
    planned("backend-batch-interval", "duration", "0s", "Maximum time before a checkpoint."),
    planned("backend-batch-limit", "int", "0", "Maximum number of changes before a checkpoint."),
    works(
      "feature-gates",
      "gates",
      "",
      `Feature gates to set, as A=true,B=false. Known gates:\n${describeGates().join("\n")}`,
    ),
  ],
};

const LISTENERS: FlagSection = {
  title: "Listeners and limits",
  flags: [
    works(
      "listen-peer-urls",
      "urls",
      "http://localhost:2380",
      "URLs to listen on for peer traffic.",
    ),
    works(
      "listen-client-urls",
      "urls",
      "http://localhost:2379",
      "URLs to listen on for client traffic.",
    ),
    works(
      "listen-client-http-urls",
      "urls",
      "",
      "URLs to listen on for HTTP client traffic; listen-client-urls then serves only gRPC.",
    ),
    works("max-txn-ops", "uint", "128", "Maximum number of operations in a transaction."),
    works("max-request-bytes", "uint", "1572864", "Maximum client request size in bytes.", {
      normalize: toBytes,
    }),
    works(
      "max-concurrent-streams",
      "uint32",
      "4294967295",
      "Maximum number of concurrent streams per client connection.",
    ),
    works(
      "grpc-keepalive-min-time",
      "duration",
      "5s",
      "Minimum interval between pings from a client.",
    ),
    works(
      "grpc-keepalive-interval",
      "duration",
      "2h",
      "Interval between server pings on an idle connection; 0 disables them.",
    ),
    works(
      "grpc-keepalive-timeout",
      "duration",
      "20s",
      "Time to wait for a ping response before closing the connection.",
    ),
    planned("socket-reuse-port", "bool", "false", "Set SO_REUSEPORT on listeners."),
    idle("socket-reuse-address", "bool", "false", "Set SO_REUSEADDR on listeners. Always set."),
    works("enable-grpc-gateway", "bool", "true", "Serve the JSON gateway."),
    works("enable-v2", "bool", "false", "Serve the etcd v2 API on the same keyspace."),
    works(
      "raft-read-timeout",
      "duration",
      "5s",
      "Close an incoming peer connection that is idle for this long; at least 5s.",
    ),
    works(
      "raft-write-timeout",
      "duration",
      "5s",
      "Close an outgoing peer connection that is unresponsive for this long; at least 5s.",
    ),
  ],
};

export const MEMBER_FLAGS: readonly FlagSection[] = [STORAGE_AND_NAMES, LISTENERS];
