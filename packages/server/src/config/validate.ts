/** Validates the combination of settings, in etcd's order and with its messages. */
import { parseDurationMs } from "@kvorum/proto";
import { formatDurationMs, quote } from "@kvorum/proto/go";
import { parseCompaction } from "./auto-compaction.ts";
import type { Config } from "./config.ts";
import type { FlagSet } from "./flags/flag-set.ts";
import { FLAGS } from "./flags/flags.ts";
import { ValueError } from "../lib/value-error.ts";
import { isSocketUrl, joinUrls, type MemberUrl, addressKey } from "../lib/member-url.ts";
import { checkTracing } from "./tracing-settings.ts";
import { checkTls } from "./validate-tls.ts";

const ELECTION_MS_MAX = 50_000;
const LOG_LEVELS: ReadonlySet<string> = new Set([
  "debug",
  "info",
  "warn",
  "error",
  "dpanic",
  "panic",
  "fatal",
]);

function isIpAddress(host: string): boolean {
  const quads = /^([0-9]{1,3})\.([0-9]{1,3})\.([0-9]{1,3})\.([0-9]{1,3})$/.exec(host);
  if (quads !== null) return quads.slice(1).every((part) => Number(part) < 256);
  return host.includes(":") && /^[0-9a-fA-F:.]+$/.test(host);
}

function checkBindUrls(urls: readonly MemberUrl[]): void {
  for (const url of urls) {
    if (isSocketUrl(url) || url.hostname === "localhost" || isIpAddress(url.hostname)) continue;
    throw new ValueError(`expected IP in URL for binding (${url.text})`);
  }
}

function checkAdvertised(urls: readonly MemberUrl[], describe: (reason: string) => string): void {
  const empty = urls.find((url) => !isSocketUrl(url) && url.hostname === "");
  if (empty === undefined) return;
  throw new ValueError(describe(`unexpected empty host (${empty.text})`));
}

/** Log rotation would rename the audit log, and a flood of log lines would age its records out. */
function checkAuditLog({ auditLog, logOutputs }: Config): void {
  const isFile = !["", "stdout", "stderr"].includes(auditLog);
  if (isFile && logOutputs.includes(auditLog)) {
    throw new ValueError(
      `--audit-log and --log-outputs both name ${quote(auditLog)}: give the audit log its own file`,
    );
  }
}

function checkLogging(config: Config): void {
  if (config.logger === "capnslog") throw new ValueError("--logger=capnslog is removed in v3.5");
  if (config.logger !== "zap") {
    throw new ValueError(`unknown logger option ${quote(config.logger)}`);
  }
  if (config.logOutputs.length > 1 && config.logOutputs.includes("default")) {
    throw new ValueError('multi logoutput for "default" is not supported yet');
  }
  if (config.logOutputs.includes("")) throw new ValueError("--log-outputs contains an empty name");
  if (config.logOutputs.includes("systemd/journal")) {
    throw notSupported("--log-outputs=systemd/journal");
  }
  checkAuditLog(config);
  const level = config.logLevel;
  if (!LOG_LEVELS.has(level)) throw new ValueError(`unrecognized level: ${quote(level)}`);
  const format = config.logFormat;
  if (format !== "json" && format !== "console") {
    throw new ValueError(`unknown log format: ${format}, supported values json, console`);
  }
}

function checkDistinctListeners({ listenClientUrls, listenClientHttpUrls }: Config): void {
  const addresses = new Set(listenClientUrls.map(addressKey));
  const duplicate = listenClientHttpUrls.find((url) => addresses.has(addressKey(url)));
  if (duplicate === undefined) return;
  throw new ValueError(
    `cannot bind both --listen-client-urls and --listen-client-http-urls on the same url ${duplicate.text}`,
  );
}

function checkUrls(config: Config): void {
  checkBindUrls(config.listenPeerUrls);
  checkBindUrls(config.listenClientUrls);
  checkBindUrls(config.listenClientHttpUrls);
  checkBindUrls(config.listenMetricsUrls);
  checkDistinctListeners(config);
  checkAdvertised(
    config.advertisePeerUrls,
    (reason) =>
      `--initial-advertise-peer-urls ${quote(joinUrls(config.advertisePeerUrls))} ` +
      `must be "host:port" (${reason})`,
  );
  checkAdvertised(
    config.advertiseClientUrls,
    (reason) =>
      `--advertise-client-urls ${quote(joinUrls(config.advertiseClientUrls))} ` +
      'must be in the format "host:port", "unix:/path/to/socket" or ' +
      `"unixs:/path/to/socket" (${reason})`,
  );
}

function checkBootstrap(config: Config, flags: FlagSet): void {
  const endpoints = flags.get("discovery-endpoints", "strings");
  const methods = [
    config.initialCluster !== "",
    flags.get("discovery-srv", "string") !== "",
    endpoints.length > 0,
  ];
  if (methods.filter((isSet) => isSet).length > 1) {
    throw new ValueError(
      "multiple discovery or bootstrap flags are set. " +
        'Choose one of "initial-cluster", "discovery-endpoints" or "discovery-srv"',
    );
  }
  if ((flags.get("discovery-token", "string") !== "") !== endpoints.length > 0) {
    throw new ValueError("both --discovery-token and --discovery-endpoints must be set");
  }
  if (endpoints.some((endpoint) => endpoint.trim() === "")) {
    throw new ValueError("--discovery-endpoints must not contain empty endpoints");
  }
}

function checkTicks(config: Config): void {
  const { heartbeatMs, electionMs } = config;
  if (heartbeatMs === 0) throw new ValueError("--heartbeat-interval must be >0 (set to 0ms)");
  if (electionMs === 0) throw new ValueError("--election-timeout must be >0 (set to 0ms)");
  if (5 * heartbeatMs > electionMs) {
    throw new ValueError(
      `--election-timeout[${electionMs}ms] should be at least as 5 times ` +
        `as --heartbeat-interval[${heartbeatMs}ms]`,
    );
  }
  if (electionMs > ELECTION_MS_MAX) {
    throw new ValueError(
      `--election-timeout[${electionMs}ms] is too long, ` +
        `and should be set less than ${ELECTION_MS_MAX}ms`,
    );
  }
}

function checkCompaction(config: Config): void {
  const mode = config.autoCompactionMode;
  if (mode === "") throw new ValueError("undefined auto-compaction-mode");
  if (mode !== "periodic" && mode !== "revision") {
    throw new ValueError(`unknown auto-compaction-mode ${quote(mode)}`);
  }
  const retention = config.autoCompactionRetention;
  if (parseCompaction({ mode, retention }) !== undefined) return;
  throw new ValueError(
    parseDurationMs(retention) === undefined
      ? `error parsing CompactionRetention: time: invalid duration ${quote(retention)}`
      : `invalid auto-compaction-retention ${quote(retention)} for mode ${mode}`,
  );
}

function checkFeatureGates(config: Config): void {
  const gates = config.featureGates;
  if (gates.get("LeaseCheckpointPersist") === true && gates.get("LeaseCheckpoint") === false) {
    throw new ValueError(
      "enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint",
    );
  }
}

function notSupported(what: string): ValueError {
  return new ValueError(`${what} is not supported by this version of kvorum`);
}

function checkSupport(flags: FlagSet): void {
  for (const flag of FLAGS.values()) {
    if (flag.support === "planned" && !flags.isDefault(flag.name)) {
      throw notSupported(`--${flag.name}`);
    }
  }
}

function checkRanges(config: Config, flags: FlagSet): void {
  const intervalMs = flags.get("compact-hash-check-time", "duration");
  if (intervalMs <= 0) {
    throw new ValueError(
      `--compact-hash-check-time must be >0 (set to ${formatDurationMs(intervalMs)})`,
    );
  }
  for (const name of ["history-retention", "join-timeout"]) {
    const value = flags.get(name, "duration");
    if (value >= 0) continue;
    throw new ValueError(`--${name} must be >=0 (set to ${formatDurationMs(value)})`);
  }
  for (const [name, value] of [
    ["max-learners", config.maxLearners],
    ["compaction-batch-limit", flags.get("compaction-batch-limit", "int")],
  ] as const) {
    if (value < 0) throw new ValueError(`--${name} must be >=0 (set to ${value})`);
  }
}

/** Throws `ValueError` for settings that conflict or are not supported yet. */
export function validateConfig(config: Config, flags: FlagSet): void {
  if (flags.get("discovery-fallback", "choice") === "proxy") {
    throw new ValueError(
      'v2 proxy is deprecated, and --discovery-fallback can\'t be configured as "proxy"',
    );
  }
  checkLogging(config);
  checkUrls(config);
  checkBootstrap(config, flags);
  checkTicks(config);
  const advertisesNothing = config.advertiseClientUrls.length === 0 && config.join === undefined;
  if (config.listenClientUrls.length > 0 && advertisesNothing) {
    throw new ValueError(
      "--advertise-client-urls is required when --listen-client-urls is set explicitly",
    );
  }
  checkCompaction(config);
  checkTracing(config.tracing);
  checkFeatureGates(config);
  checkRanges(config, flags);
  checkTls(config);
  checkSupport(flags);
}
