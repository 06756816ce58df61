/** The daemon's configuration: the value of every flag, and the settings that are parsed or combined from flags. */
import type { StorageEngine, TlsModeDetails } from "@kvorum/proto";
import { backupSettings, type BackupValues } from "./backup-values.ts";
import type { MemberUrl } from "../base/lib/member-url.ts";
import { type AuthTokenSettings, authTokenSettings } from "./auth-token.ts";
import { type InitialRestore, initialRestore } from "./auto-join-settings.ts";
import { getDataDir, getStorageEngine } from "./data-dir.ts";
import { type DiscoverySettings, discoverySettings } from "./discovery-settings.ts";
import { flagsInScope } from "./flags/flag-scopes.ts";
import type { FlagSet } from "./flags/flag-set.ts";
import { FLAGS, type FlagValues, readFlagValues } from "./flags/flags.ts";
import type { JoinState } from "./join-step.ts";
import { type LogRotation, parseLogRotation } from "./log-rotation.ts";
import { clientTlsSettings, peerTlsSettings, type TlsSettings } from "./tls-settings.ts";
import { type MemoryLimit, parseMemoryLimit } from "./memory-limit.ts";

const DEFAULT_NAME = "default";
const RAFT_TIMEOUT_MS_MIN = 5_000;
const QUOTA_BYTES_DEFAULT = 2 * 1024 ** 3;
const PROGRESS_NOTIFY_MS_DEFAULT = 600_000;
const PROGRESS_NOTIFY_MS_MIN = 100;
const LOG_LEVEL_ALIASES: Readonly<Record<string, string>> = { "": "info", warning: "warn" };
const BCRYPT_COST_DEFAULT = 10;
const BCRYPT_COST_MIN = 4;
const BCRYPT_COST_MAX = 31;

/** Paths are not resolved. */
export interface Config extends JoinState {
  /** The effective value of every flag: see `effectiveValues`. */
  readonly flags: FlagValues;
  readonly name: string;
  readonly dataDir: string;
  /** `--initial-advertise-peer-urls` as text. */
  readonly peerUrls: readonly string[];
  /** Undefined selects the engine that the data directory records, or the default for a new one. */
  readonly storageEngine: StorageEngine | undefined;
  readonly memoryLimit: MemoryLimit;
  /** Discovers the initial members, in place of `--initial-cluster`. Ignored if a WAL exists. */
  readonly discovery: DiscoverySettings | undefined;
  readonly clientTls: TlsSettings;
  readonly peerTls: TlsSettings;
  /** The flags already reflect this mode. */
  readonly tlsMode?: TlsModeDetails;
  /** Describes each security setting that was given but has no effect. */
  readonly ignoredSecurity?: readonly string[];
  readonly authToken: AuthTokenSettings;
  readonly backup: BackupValues;
  readonly initialRestore: InitialRestore | undefined;
  /** Undefined if log files are not rotated. */
  readonly logRotation: LogRotation | undefined;
  /** The shared flags that differ from their defaults, in flag syntax. A joining member receives them. */
  readonly shared: readonly { readonly flag: string; readonly value: string }[];
  /** The flags that a member joining through this one must set, because their values belong to one host. */
  readonly hostSpecificFlags: readonly string[];
}

/** `fromFile` is true if a configuration file was read, which changes some defaults. Throws `ValueError`. */
export function buildConfig(given: FlagSet, fromFile: boolean, joining: JoinState): Config {
  const flags = effectiveValues(given, fromFile);
  const isChanged = (flag: string): boolean => !given.isDefault(flag);
  return {
    ...joining,
    flags,
    name: flags.name,
    dataDir: flags["data-dir"],
    peerUrls: flags["initial-advertise-peer-urls"].map(({ text }) => text),
    storageEngine: getStorageEngine(given),
    memoryLimit: parseMemoryLimit(flags["memory-limit"]),
    discovery: discoverySettings(flags),
    clientTls: clientTlsSettings(flags),
    peerTls: peerTlsSettings(flags),
    authToken: authTokenSettings(flags),
    backup: backupSettings(flags),
    initialRestore: initialRestore(flags),
    logRotation: flags["enable-log-rotation"]
      ? parseLogRotation(flags["log-rotation-config-json"], flags["log-outputs"])
      : undefined,
    shared: flagsInScope("shared")
      .filter(isChanged)
      .map((flag) => ({ flag, value: given.getRaw(flag) ?? "" })),
    hostSpecificFlags: flagsInScope("host").filter(isChanged),
  };
}

/** Applies aliases, lower bounds, values that stand for a default, and defaults that depend on other flags. */
function effectiveValues(given: FlagSet, fromFile: boolean): FlagValues {
  const flags = readFlagValues(given);
  const quota = flags["quota-backend-bytes"];
  const progressMs = flags["watch-progress-notify-interval"];
  const defaultIfZero = (name: keyof FlagValues): number =>
    Number(flags[name]) || Number(FLAGS.get(name)?.default);
  const cost = flags["bcrypt-cost"];
  const level = flags["log-level"].toLowerCase();
  const advertisesNothing =
    !fromFile && given.isSet("listen-client-urls") && !given.isSet("advertise-client-urls");
  return {
    ...flags,
    "data-dir": getDataDir(given),
    "advertise-client-urls": advertisesNothing ? [] : flags["advertise-client-urls"],
    "initial-cluster": initialCluster(flags, given, fromFile),
    "raft-read-timeout": Math.max(flags["raft-read-timeout"], RAFT_TIMEOUT_MS_MIN),
    "raft-write-timeout": Math.max(flags["raft-write-timeout"], RAFT_TIMEOUT_MS_MIN),
    // A negative value becomes 0, which disables the quota.
    "quota-backend-bytes": quota === 0 ? QUOTA_BYTES_DEFAULT : Math.max(quota, 0),
    "watch-progress-notify-interval":
      progressMs <= 0 ? PROGRESS_NOTIFY_MS_DEFAULT : Math.max(progressMs, PROGRESS_NOTIFY_MS_MIN),
    "auth-token-ttl": defaultIfZero("auth-token-ttl"),
    "snapshot-count": defaultIfZero("snapshot-count"),
    "snapshot-catchup-entries": defaultIfZero("snapshot-catchup-entries"),
    // etcd accepts a validity of 0 only in a file.
    ...(fromFile && { "self-signed-cert-validity": defaultIfZero("self-signed-cert-validity") }),
    "bcrypt-cost": cost >= BCRYPT_COST_MIN && cost <= BCRYPT_COST_MAX ? cost : BCRYPT_COST_DEFAULT,
    "log-level": LOG_LEVEL_ALIASES[level] ?? level,
    "log-format": flags["log-format"] || "json",
    "log-outputs": flags["log-outputs"].length === 0 ? ["default"] : flags["log-outputs"],
  };
}

function initialCluster(flags: FlagValues, given: FlagSet, fromFile: boolean): string {
  const usesDiscovery =
    discoverySettings(flags) !== undefined || (!fromFile && flags["discovery-srv-name"] !== "");
  if (usesDiscovery && !given.isSet("initial-cluster")) return "";
  if (!given.isDefault("initial-cluster") || flags.name === DEFAULT_NAME) {
    return flags["initial-cluster"];
  }
  const urls = flags["initial-advertise-peer-urls"];
  return urls.map((url) => `${flags.name || DEFAULT_NAME}=${url.text}`).join(",");
}

/** Returns the URLs that use the client TLS settings, for both the server certificate and client verification. */
export function clientListenUrls({ flags }: Config): readonly MemberUrl[] {
  return [
    flags["listen-client-urls"],
    flags["listen-client-http-urls"],
    flags["listen-metrics-urls"],
  ].flat();
}
