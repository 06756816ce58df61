/** The daemon's configuration, validated and converted to internal units. */
import type { StorageEngine } from "@kvorum/proto";
import { HOST_SPECIFIC_FLAGS, SHARED_FLAGS } from "../lib/flag-scopes.ts";
import { type AuthTokenSettings, authTokenSettings } from "./auth-token.ts";
import { type BackupSettings, backupSettings } from "./backup-settings.ts";
import { getDataDir, getStorageEngine } from "./data-dir.ts";
import { type DiscoverySettings, discoverySettings } from "./discovery-settings.ts";
import type { FeatureGates } from "./feature-gates.ts";
import type { FlagSet } from "./flags/flag-set.ts";
import type { JoinSettings } from "../join/config/join-settings.ts";
import type { JoinedSettings } from "../join/config/joined-settings.ts";
import { type LogRotation, parseLogRotation } from "./log-rotation.ts";
import type { MemberUrl } from "../lib/member-url.ts";
import { type TracingSettings, tracingSettings } from "./tracing-settings.ts";
import { clientTlsSettings, peerTlsSettings, type TlsSettings } from "./tls-settings.ts";

const DEFAULT_NAME = "default";
const RAFT_TIMEOUT_MS_MIN = 5_000;
const QUOTA_BYTES_DEFAULT = 2 * 1024 ** 3;
const COMPACTION_BATCH_LIMIT_DEFAULT = 1000;
const COMPACTION_SLEEP_MS_DEFAULT = 10;
const PROGRESS_NOTIFY_MS_DEFAULT = 600_000;
const PROGRESS_NOTIFY_MS_MIN = 100;
const LOG_LEVEL_ALIASES: Readonly<Record<string, string>> = { "": "info", warning: "warn" };
const BCRYPT_COST_DEFAULT = 10;
const BCRYPT_COST_MIN = 4;
const BCRYPT_COST_MAX = 31;

/** Fields ending in `Ms` are milliseconds, and those ending in `Bytes` are bytes. Paths are not resolved. */
export interface Config {
  readonly name: string;
  readonly dataDir: string;
  /** Empty if the WAL is inside the data directory. */
  readonly walDir: string;
  /** Undefined selects the engine that the data directory records, or the default for a new one. */
  readonly storageEngine: StorageEngine | undefined;
  /** True if `--data-dir` was empty and the default is used. */
  readonly dataDirIsDefault: boolean;

  readonly listenPeerUrls: readonly MemberUrl[];
  readonly listenClientUrls: readonly MemberUrl[];
  /** URLs that serve only HTTP to clients. If there are any, the other client URLs serve only gRPC. */
  readonly listenClientHttpUrls: readonly MemberUrl[];
  readonly advertisePeerUrls: readonly MemberUrl[];
  readonly advertiseClientUrls: readonly MemberUrl[];
  /** The raw flag value, parsed by `parseInitialCluster`. Ignored if a WAL exists. */
  readonly initialCluster: string;
  readonly initialClusterState: "new" | "existing";
  readonly initialClusterToken: string;
  /** Discovers the initial members, in place of `initialCluster`. Ignored if a WAL exists. */
  readonly discovery: DiscoverySettings | undefined;
  readonly forceNewCluster: boolean;
  /** The cluster to join before starting. Undefined without `--join`, or if the member has already joined. */
  readonly join: JoinSettings | undefined;
  /** The settings saved by an earlier `--join`. Undefined if the member did not join that way. */
  readonly joined: JoinedSettings | undefined;
  /** This member's values for the settings that should be identical across the cluster. */
  readonly shared: readonly SharedSetting[];
  /** The flags that a member joining through this one must set, because their values belong to one host. */
  readonly hostSpecificFlags: readonly string[];

  readonly clientTls: TlsSettings;
  readonly peerTls: TlsSettings;
  /** The CA key for signing new members' certificates. Empty if the operator issues them. */
  readonly caKeyFile: string;
  readonly peerCaKeyFile: string;
  readonly sharesCaKey: boolean;
  /** 0 if member certificates expire with the CA. */
  readonly memberCertTtlMs: number;
  /** The base-2 logarithm of the number of bcrypt rounds. */
  readonly bcryptCost: number;
  readonly authToken: AuthTokenSettings;
  /** True to serve the API as JSON over HTTP too. */
  readonly enableGateway: boolean;
  readonly enableV2: boolean;
  /** Allowed CORS origins, or `*` for any. */
  readonly allowedOrigins: readonly string[];
  /** Host names accepted in non-TLS HTTP requests, or `*` for any. */
  readonly allowedHosts: readonly string[];

  readonly heartbeatMs: number;
  readonly electionMs: number;
  /** How long an inbound peer stream may be idle. */
  readonly raftReadTimeoutMs: number;
  /** How long an outbound peer stream may go without a response. */
  readonly raftWriteTimeoutMs: number;
  readonly initialElectionTickAdvance: boolean;
  readonly preVote: boolean;
  readonly strictReconfigCheck: boolean;
  readonly maxLearners: number;
  /** 0 for no limit. */
  readonly joinTimeoutMs: number;
  readonly leaderPriority: number;
  readonly snapshotCount: number;
  readonly snapshotCatchupEntries: number;
  readonly unsafeNoFsync: boolean;

  /** 0 if the quota is disabled by a negative flag value. */
  readonly quotaBackendBytes: number;
  readonly maxTxnOps: number;
  readonly maxRequestBytes: number;
  readonly maxConcurrentStreams: number;
  readonly grpcKeepaliveMinTimeMs: number;
  readonly grpcKeepaliveIntervalMs: number;
  readonly grpcKeepaliveTimeoutMs: number;

  readonly autoCompactionMode: string;
  readonly autoCompactionRetention: string;
  readonly compactionBatchLimit: number;
  readonly compactionSleepMs: number;
  readonly watchProgressNotifyMs: number;
  /** The interval between corruption checks. 0 disables them. */
  readonly corruptCheckMs: number;
  /** Used only with the feature gate CompactHashCheck. */
  readonly compactHashCheckMs: number;

  /** The member defragments at startup if that would free at least this many bytes. 0 disables it. */
  readonly bootstrapDefragBytes: number;

  /** How long compacted versions are retained in the history. 0 disables it. */
  readonly historyRetentionMs: number;
  readonly historyMaxBytes: number;
  readonly backup: BackupSettings;

  readonly logger: string;
  readonly logLevel: string;
  readonly logFormat: string;
  /** `default`, `stderr`, `stdout` or files. */
  readonly logOutputs: readonly string[];
  /** Undefined if log files are not rotated. */
  readonly logRotation: LogRotation | undefined;
  /** A file, `stdout` or `stderr`; empty if there is no audit log. */
  readonly auditLog: string;
  readonly warningApplyMs: number;
  readonly warningUnaryRequestMs: number;
  readonly metrics: "basic" | "extensive";
  readonly tracing: TracingSettings | undefined;
  /** Additional URLs for metrics and health. */
  readonly listenMetricsUrls: readonly MemberUrl[];
  readonly enablePprof: boolean;
  readonly featureGates: FeatureGates;
}

type Part<K extends keyof Config> = Pick<Config, K>;

function advertisedClientUrls(flags: FlagSet, fromFile: boolean): readonly MemberUrl[] {
  const missing = flags.isSet("listen-client-urls") && !flags.isSet("advertise-client-urls");
  if (missing && !fromFile) return [];
  return flags.get("advertise-client-urls", "urls");
}

function initialCluster(flags: FlagSet, fromFile: boolean): string {
  const flagValue = flags.get("initial-cluster", "string");
  const usesDiscovery =
    discoverySettings(flags) !== undefined ||
    (!fromFile && flags.get("discovery-srv-name", "string") !== "");
  if (usesDiscovery && !flags.isSet("initial-cluster")) return "";
  const name = flags.get("name", "string");
  if (!flags.isDefault("initial-cluster") || name === DEFAULT_NAME) return flagValue;
  const urls = flags.get("initial-advertise-peer-urls", "urls");
  return urls.map((url) => `${name === "" ? DEFAULT_NAME : name}=${url.text}`).join(",");
}

type BootstrapPart = Part<
  | "name"
  | "dataDir"
  | "dataDirIsDefault"
  | "walDir"
  | "storageEngine"
  | "listenPeerUrls"
  | "listenClientUrls"
  | "listenClientHttpUrls"
  | "advertisePeerUrls"
  | "advertiseClientUrls"
  | "initialCluster"
  | "initialClusterState"
  | "initialClusterToken"
  | "discovery"
  | "forceNewCluster"
  | "shared"
  | "hostSpecificFlags"
>;

function bootstrapPart(flags: FlagSet, fromFile: boolean): BootstrapPart {
  return {
    name: flags.get("name", "string"),
    dataDir: getDataDir(flags),
    dataDirIsDefault: flags.get("data-dir", "string") === "",
    walDir: flags.get("wal-dir", "string"),
    storageEngine: getStorageEngine(flags),
    listenPeerUrls: flags.get("listen-peer-urls", "urls"),
    listenClientUrls: flags.get("listen-client-urls", "urls"),
    listenClientHttpUrls: flags.get("listen-client-http-urls", "urls"),
    advertisePeerUrls: flags.get("initial-advertise-peer-urls", "urls"),
    advertiseClientUrls: advertisedClientUrls(flags, fromFile),
    initialCluster: initialCluster(flags, fromFile),
    initialClusterState:
      flags.get("initial-cluster-state", "choice") === "existing" ? "existing" : "new",
    initialClusterToken: flags.get("initial-cluster-token", "string"),
    discovery: discoverySettings(flags),
    forceNewCluster: flags.get("force-new-cluster", "bool"),
    shared: sharedSettings(flags),
    hostSpecificFlags: HOST_SPECIFIC_FLAGS.filter((flag) => !flags.isDefault(flag)),
  };
}

type RaftPart = Part<
  | "heartbeatMs"
  | "electionMs"
  | "raftReadTimeoutMs"
  | "raftWriteTimeoutMs"
  | "initialElectionTickAdvance"
  | "preVote"
  | "strictReconfigCheck"
  | "maxLearners"
  | "joinTimeoutMs"
  | "leaderPriority"
  | "snapshotCount"
  | "snapshotCatchupEntries"
  | "unsafeNoFsync"
>;

function raftPart(flags: FlagSet): RaftPart {
  return {
    heartbeatMs: flags.get("heartbeat-interval", "uint"),
    electionMs: flags.get("election-timeout", "uint"),
    raftReadTimeoutMs: Math.max(flags.get("raft-read-timeout", "duration"), RAFT_TIMEOUT_MS_MIN),
    raftWriteTimeoutMs: Math.max(flags.get("raft-write-timeout", "duration"), RAFT_TIMEOUT_MS_MIN),
    initialElectionTickAdvance: flags.get("initial-election-tick-advance", "bool"),
    preVote: flags.get("pre-vote", "bool"),
    strictReconfigCheck: flags.get("strict-reconfig-check", "bool"),
    maxLearners: flags.get("max-learners", "int"),
    joinTimeoutMs: flags.get("join-timeout", "duration"),
    leaderPriority: flags.get("leader-priority", "int"),
    snapshotCount: flags.get("snapshot-count", "uint"),
    snapshotCatchupEntries: flags.get("snapshot-catchup-entries", "uint"),
    unsafeNoFsync: flags.get("unsafe-no-fsync", "bool"),
  };
}

type LimitsPart = Part<
  | "quotaBackendBytes"
  | "maxTxnOps"
  | "maxRequestBytes"
  | "maxConcurrentStreams"
  | "grpcKeepaliveMinTimeMs"
  | "grpcKeepaliveIntervalMs"
  | "grpcKeepaliveTimeoutMs"
>;

function limitsPart(flags: FlagSet): LimitsPart {
  const quota = flags.get("quota-backend-bytes", "int");
  return {
    quotaBackendBytes: quota === 0 ? QUOTA_BYTES_DEFAULT : Math.max(quota, 0),
    maxTxnOps: flags.get("max-txn-ops", "uint"),
    maxRequestBytes: flags.get("max-request-bytes", "uint"),
    maxConcurrentStreams: flags.get("max-concurrent-streams", "uint32"),
    grpcKeepaliveMinTimeMs: flags.get("grpc-keepalive-min-time", "duration"),
    grpcKeepaliveIntervalMs: flags.get("grpc-keepalive-interval", "duration"),
    grpcKeepaliveTimeoutMs: flags.get("grpc-keepalive-timeout", "duration"),
  };
}

type SecurityPart = Part<
  | "clientTls"
  | "peerTls"
  | "caKeyFile"
  | "peerCaKeyFile"
  | "sharesCaKey"
  | "memberCertTtlMs"
  | "bcryptCost"
  | "authToken"
  | "enableGateway"
  | "enableV2"
  | "allowedOrigins"
  | "allowedHosts"
>;

type JoinPart = Part<"join" | "joined">;

type OperationPart = Omit<
  Config,
  keyof BootstrapPart | keyof RaftPart | keyof LimitsPart | keyof SecurityPart | keyof JoinPart
>;

function operationPart(flags: FlagSet): OperationPart {
  const batch = flags.get("compaction-batch-limit", "int");
  const sleepMs = flags.get("compaction-sleep-interval", "duration");
  const progressMs = flags.get("watch-progress-notify-interval", "duration");
  const outputs = flags.get("log-outputs", "strings");
  const logOutputs = outputs.length === 0 ? ["default"] : outputs;
  const level = flags.get("log-level", "string").toLowerCase();
  return {
    autoCompactionMode: flags.get("auto-compaction-mode", "string"),
    autoCompactionRetention: flags.get("auto-compaction-retention", "string"),
    compactionBatchLimit: batch === 0 ? COMPACTION_BATCH_LIMIT_DEFAULT : batch,
    compactionSleepMs: sleepMs <= 0 ? COMPACTION_SLEEP_MS_DEFAULT : sleepMs,
    corruptCheckMs: flags.get("corrupt-check-time", "duration"),
    compactHashCheckMs: flags.get("compact-hash-check-time", "duration"),
    bootstrapDefragBytes: flags.get("bootstrap-defrag-threshold-megabytes", "uint") * 1024 ** 2,
    watchProgressNotifyMs:
      progressMs === 0 ? PROGRESS_NOTIFY_MS_DEFAULT : Math.max(progressMs, PROGRESS_NOTIFY_MS_MIN),
    historyRetentionMs: flags.get("history-retention", "duration"),
    historyMaxBytes: flags.get("history-max-bytes", "uint"),
    backup: backupSettings(flags),
    logger: flags.get("logger", "string"),
    logLevel: LOG_LEVEL_ALIASES[level] ?? level,
    logFormat: flags.get("log-format", "string") || "json",
    logOutputs,
    logRotation: flags.get("enable-log-rotation", "bool")
      ? parseLogRotation(flags.get("log-rotation-config-json", "string"), logOutputs)
      : undefined,
    auditLog: flags.get("audit-log", "string"),
    warningApplyMs: flags.get("warning-apply-duration", "duration"),
    warningUnaryRequestMs: flags.get("warning-unary-request-duration", "duration"),
    metrics: flags.get("metrics", "string") === "extensive" ? "extensive" : "basic",
    tracing: tracingSettings(flags),
    listenMetricsUrls: flags.get("listen-metrics-urls", "urls"),
    enablePprof: flags.get("enable-pprof", "bool"),
    featureGates: flags.get("feature-gates", "gates"),
  };
}

function securityPart(flags: FlagSet): SecurityPart {
  const cost = flags.get("bcrypt-cost", "uint");
  const isValidCost = cost >= BCRYPT_COST_MIN && cost <= BCRYPT_COST_MAX;
  return {
    clientTls: clientTlsSettings(flags),
    peerTls: peerTlsSettings(flags),
    caKeyFile: flags.get("ca-key-file", "string") || flags.get("authority-key-file", "string"),
    peerCaKeyFile: flags.get("peer-ca-key-file", "string"),
    sharesCaKey: flags.get("share-ca-key", "bool"),
    memberCertTtlMs: flags.get("member-cert-ttl", "duration"),
    bcryptCost: isValidCost ? cost : BCRYPT_COST_DEFAULT,
    authToken: authTokenSettings(flags),
    enableGateway: flags.get("enable-grpc-gateway", "bool"),
    enableV2: flags.get("enable-v2", "bool"),
    allowedOrigins: flags.get("cors", "origins"),
    allowedHosts: flags.get("host-whitelist", "strings"),
  };
}

/** Returns the URLs that use the client TLS settings, for both the server certificate and client verification. */
export function clientListenUrls(config: Config): readonly MemberUrl[] {
  return [config.listenClientUrls, config.listenClientHttpUrls, config.listenMetricsUrls].flat();
}

/** `fromFile` is true if a configuration file was read, which changes some defaults. Throws `ValueError`. */
export function buildConfig(
  flags: FlagSet,
  fromFile: boolean,
  joining: JoinPart = { join: undefined, joined: undefined },
): Config {
  return {
    ...joining,
    ...bootstrapPart(flags, fromFile),
    ...raftPart(flags),
    ...limitsPart(flags),
    ...securityPart(flags),
    ...operationPart(flags),
  };
}

/** A flag name without dashes, and its value in flag syntax. */
export interface SharedSetting {
  readonly flag: string;
  readonly value: string;
}

/**
 * Returns the non-default settings that should be identical on all members. A joining member receives them from an
 * existing one.
 */
function sharedSettings(flags: FlagSet): SharedSetting[] {
  return SHARED_FLAGS.filter((flag) => !flags.isDefault(flag)).map((flag) => {
    return { flag, value: flags.getRaw(flag) ?? "" };
  });
}
