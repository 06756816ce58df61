/** Flag declarations: see `FlagDeclaration` in definition.ts. */
import { describeGates } from "../feature-gates.ts";

export const MEMBER = {
  name: {
    kind: "string",
    default: "default",
    scope: "saved",
    help: "Name that identifies this member in the cluster.",
  },
  "data-dir": {
    kind: "string",
    displayedDefault: "${name}.etcd",
    scope: "run",
    help: "Directory for this member's persistent state.",
  },
  "wal-dir": {
    kind: "string",
    scope: "saved",
    help: "Separate directory for the write-ahead log. By default it is inside data-dir.",
  },
  "storage-engine": {
    kind: "string",
    displayedDefault: "leveldb",
    scope: "run",
    extension: true,
    help: "Storage engine of a new data directory: leveldb or rocksdb. An existing directory keeps its engine, and rejects another.",
  },
  "snapshot-count": {
    kind: "uint",
    default: "10000",
    scope: "shared",
    help: "Applied entries between Raft log compactions.",
  },
  "snapshot-catchup-entries": {
    kind: "uint",
    default: "5000",
    scope: "shared",
    help: "Entries retained after a Raft log compaction so that lagging followers can catch up. Unless this is raised, fewer are retained if they are large, or if no member lags.",
  },
  "heartbeat-interval": {
    kind: "uint",
    unit: "milliseconds",
    default: "100",
    scope: "shared",
    help: "Interval between leader heartbeats, in milliseconds.",
  },
  "election-timeout": {
    kind: "uint",
    unit: "milliseconds",
    default: "1000",
    scope: "shared",
    help: "Milliseconds without leader contact before an election starts. Must be at least 5 heartbeat intervals.",
  },
  "initial-election-tick-advance": {
    kind: "bool",
    default: "true",
    scope: "shared",
    support: "noop",
    help: "Shorten the first election timeout after startup.",
  },
  "quota-backend-bytes": {
    kind: "int",
    unit: "bytes",
    scope: "shared",
    help: "Database size at which writes are rejected. 0 selects the default of 2 GiB.",
  },
  "memory-mlock": {
    kind: "bool",
    scope: "run",
    support: "noop",
    help: "Lock bbolt's pages in memory. Kvorum does not use bbolt.",
  },
  "max-snapshots": {
    kind: "uint",
    default: "5",
    scope: "run",
    support: "noop",
    deprecation: "--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8.",
    help: "Number of snapshot files to retain. Deprecated.",
  },
  "max-wals": {
    kind: "uint",
    default: "5",
    scope: "run",
    support: "noop",
    help: "Number of old WAL files to retain. Kvorum retains none.",
  },
  "backend-bbolt-freelist-type": {
    kind: "string",
    scope: "run",
    support: "noop",
    help: "Freelist type for bbolt, which Kvorum does not use.",
  },
  "backend-batch-interval": {
    kind: "duration",
    scope: "run",
    support: "noop",
    help: "Maximum delay before a bbolt transaction is committed. Kvorum schedules its own checkpoints.",
  },
  "backend-batch-limit": {
    kind: "int",
    scope: "run",
    support: "noop",
    help: "Maximum number of operations in a bbolt transaction. Kvorum sizes its own checkpoints.",
  },
  "feature-gates": {
    kind: "gates",
    scope: "shared",
    help: `Feature gates to enable or disable, as A=true,B=false. Available gates:\n${describeGates().join("\n")}` as string,
  },
} as const;

export const LISTENERS = {
  "listen-peer-urls": {
    kind: "urls",
    default: "http://localhost:2380",
    scope: "saved",
    help: "URLs on which to accept peer connections.",
  },
  "listen-client-urls": {
    kind: "urls",
    default: "http://localhost:2379",
    scope: "saved",
    help: "URLs on which to accept client connections.",
  },
  "listen-client-http-urls": {
    kind: "urls",
    scope: "host",
    help: "URLs on which to serve HTTP clients. If set, listen-client-urls serves only gRPC.",
  },
  "max-txn-ops": {
    kind: "uint",
    default: "128",
    scope: "shared",
    help: "Limit on the number of operations per transaction.",
  },
  "max-request-bytes": {
    kind: "uint",
    unit: "bytes",
    default: "1572864",
    scope: "shared",
    help: "Limit on the size of a client request, in bytes.",
  },
  "max-concurrent-streams": {
    kind: "uint32",
    default: "4294967295",
    scope: "shared",
    help: "Limit on the number of open streams per client connection. 0 and values above 16384, such as the default, mean 16384.",
  },
  "grpc-keepalive-min-time": {
    kind: "duration",
    default: "5s",
    scope: "shared",
    help: "Shortest allowed interval between a client's keepalive pings.",
  },
  "grpc-keepalive-interval": {
    kind: "duration",
    default: "2h",
    scope: "shared",
    help: "Interval between server keepalive pings on an idle connection. 0 disables them.",
  },
  "grpc-keepalive-timeout": {
    kind: "duration",
    default: "20s",
    scope: "shared",
    help: "Close a connection if a keepalive ping gets no response within this time.",
  },
  "socket-reuse-port": {
    kind: "bool",
    scope: "saved",
    support: "noop",
    help: "Set SO_REUSEPORT on listeners.",
  },
  "socket-reuse-address": {
    kind: "bool",
    scope: "saved",
    support: "noop",
    help: "Ignored: SO_REUSEADDR is always set.",
  },
  "enable-grpc-gateway": {
    kind: "bool",
    default: "true",
    scope: "shared",
    help: "Serve the API as JSON over HTTP (gRPC gateway).",
  },
  "enable-v2": {
    kind: "bool",
    scope: "shared",
    help: "Serve the etcd v2 API on the same keyspace.",
  },
  "raft-read-timeout": {
    kind: "duration",
    default: "5s",
    scope: "shared",
    help: "Close an inbound peer connection that is idle for this long. Lower values count as 5s.",
  },
  "raft-write-timeout": {
    kind: "duration",
    default: "5s",
    scope: "shared",
    help: "Timeout for a peer to respond to outbound messages. Lower values count as 5s.",
  },
} as const;
