import { type FlagSection, noop, planned, supported } from "./definition.ts";
import { toBytes, toMilliseconds } from "./flag-units.ts";
import { describeGates } from "../feature-gates.ts";

const STORAGE_AND_NAMES: FlagSection = {
  title: "Member",
  flags: [
    supported("name", "string", "default", "Name that identifies this member in the cluster."),
    supported("data-dir", "string", "", "Directory for this member's persistent state.", {
      displayedDefault: "${name}.etcd",
    }),
    supported(
      "wal-dir",
      "string",
      "",
      "Separate directory for the write-ahead log. By default it is inside data-dir.",
    ),
    supported(
      "storage-engine",
      "string",
      "",
      "Storage engine of a new data directory: leveldb or rocksdb. An existing directory keeps its engine, and " +
        "rejects another.",
      { displayedDefault: "leveldb", extension: true },
    ),
    supported("snapshot-count", "uint", "10000", "Applied entries between Raft log compactions."),
    supported(
      "snapshot-catchup-entries",
      "uint",
      "5000",
      "Entries retained after a Raft log compaction so that lagging followers can catch up.",
    ),
    supported(
      "heartbeat-interval",
      "uint",
      "100",
      "Interval between leader heartbeats, in milliseconds.",
      {
        normalize: toMilliseconds,
      },
    ),
    supported(
      "election-timeout",
      "uint",
      "1000",
      "Milliseconds without leader contact before an election starts. Must be at least 5 heartbeat intervals.",
      { normalize: toMilliseconds },
    ),
    noop(
      "initial-election-tick-advance",
      "bool",
      "true",
      "Shorten the first election timeout after startup.",
    ),
    supported(
      "quota-backend-bytes",
      "int",
      "0",
      "Database size at which writes are rejected. 0 selects the default of 2 GiB.",
      {
        normalize: toBytes,
      },
    ),
    planned("memory-mlock", "bool", "false", "Lock database pages in memory."),
    noop("max-snapshots", "uint", "5", "Number of snapshot files to retain. Deprecated.", {
      deprecation: "--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8.",
    }),
    noop("max-wals", "uint", "5", "Number of old WAL files to retain. Kvorum retains none."),
    noop(
      "backend-bbolt-freelist-type",
      "string",
      "",
      "Freelist type for bbolt, which Kvorum does not use.",
    ),
    planned(
      "backend-batch-interval",
      "duration",
      "0s",
      "Maximum delay before applied changes are written to the storage engine.",
    ),
    planned(
      "backend-batch-limit",
      "int",
      "0",
      "Maximum number of applied changes to buffer before writing them to the storage engine.",
    ),
    supported(
      "feature-gates",
      "gates",
      "",
      `Feature gates to enable or disable, as A=true,B=false. Available gates:\n${describeGates().join("\n")}`,
    ),
  ],
};

const LISTENERS: FlagSection = {
  title: "Listeners and limits",
  flags: [
    supported(
      "listen-peer-urls",
      "urls",
      "http://localhost:2380",
      "URLs on which to accept peer connections.",
    ),
    supported(
      "listen-client-urls",
      "urls",
      "http://localhost:2379",
      "URLs on which to accept client connections.",
    ),
    supported(
      "listen-client-http-urls",
      "urls",
      "",
      "URLs on which to serve HTTP clients. If set, listen-client-urls serves only gRPC.",
    ),
    supported("max-txn-ops", "uint", "128", "Limit on the number of operations per transaction."),
    supported(
      "max-request-bytes",
      "uint",
      "1572864",
      "Limit on the size of a client request, in bytes.",
      {
        normalize: toBytes,
      },
    ),
    supported(
      "max-concurrent-streams",
      "uint32",
      "4294967295",
      "Limit on the number of open streams per client connection.",
    ),
    supported(
      "grpc-keepalive-min-time",
      "duration",
      "5s",
      "Shortest allowed interval between a client's keepalive pings.",
    ),
    supported(
      "grpc-keepalive-interval",
      "duration",
      "2h",
      "Interval between server keepalive pings on an idle connection. 0 disables them.",
    ),
    supported(
      "grpc-keepalive-timeout",
      "duration",
      "20s",
      "Close a connection if a keepalive ping gets no response within this time.",
    ),
    planned("socket-reuse-port", "bool", "false", "Set SO_REUSEPORT on listeners."),
    noop("socket-reuse-address", "bool", "false", "Ignored: SO_REUSEADDR is always set."),
    supported(
      "enable-grpc-gateway",
      "bool",
      "true",
      "Serve the API as JSON over HTTP (gRPC gateway).",
    ),
    supported("enable-v2", "bool", "false", "Serve the etcd v2 API on the same keyspace."),
    supported(
      "raft-read-timeout",
      "duration",
      "5s",
      "Close an inbound peer connection that is idle for this long. Lower values count as 5s.",
    ),
    supported(
      "raft-write-timeout",
      "duration",
      "5s",
      "Timeout for a peer to respond to outbound messages. Lower values count as 5s.",
    ),
  ],
};

export const MEMBER_FLAGS: readonly FlagSection[] = [STORAGE_AND_NAMES, LISTENERS];
