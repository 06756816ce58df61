/** Validates the combination of settings, in etcd's order and with its messages. */
import { areSameUrls, canonicalUrl, parseDurationMs } from "@kvorum/proto";
import { formatDurationMs, quote } from "@kvorum/proto/go";
import { parseCompaction } from "../base/lib/auto-compaction.ts";
import { parseInitialCluster } from "../base/lib/initial-cluster.ts";
import {
  addressKey,
  isSecureUrl,
  isSocketUrl,
  joinUrls,
  type MemberUrl,
  parseUrl,
} from "../base/lib/member-url.ts";
import { quoteInput, ValueError } from "../base/lib/value-error.ts";
import type { Config } from "./config.ts";
import type { FlagSet } from "./flags/flag-set.ts";
import { FLAGS, type FlagValues } from "./flags/flags.ts";
import { checkTls } from "./validate-tls.ts";

const ELECTION_MS_MAX = 50_000;
const MILLION = 1_000_000;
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
  return host.includes(":") && /^[0-9a-fA-F:.]+(?:%.+)?$/.test(host);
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
function checkAuditLog({ "audit-log": auditLog, "log-outputs": logOutputs }: FlagValues): void {
  const isFile = !["", "stdout", "stderr"].includes(auditLog);
  if (isFile && logOutputs.includes(auditLog)) {
    throw new ValueError(
      `--audit-log and --log-outputs both name ${quote(auditLog)}: give the audit log its own file`,
    );
  }
}

function checkLogging(flags: FlagValues): void {
  if (flags.logger !== "zap" && flags.logger !== "capnslog") {
    throw new ValueError(`unknown logger option ${quote(flags.logger)}`);
  }
  if (flags["log-outputs"].length > 1 && flags["log-outputs"].includes("default")) {
    throw new ValueError('multi logoutput for "default" is not supported yet');
  }
  if (flags["log-outputs"].includes("")) {
    throw new ValueError("--log-outputs contains an empty name");
  }
  checkAuditLog(flags);
  const level = flags["log-level"];
  if (!LOG_LEVELS.has(level)) throw new ValueError(`unrecognized level: ${quote(level)}`);
  const format = flags["log-format"];
  if (format !== "json" && format !== "console") {
    throw new ValueError(`unknown log format: ${format}, supported values json, console`);
  }
}

function checkDistinctListeners(flags: FlagValues): void {
  const addresses = new Set(flags["listen-client-urls"].map(addressKey));
  const duplicate = flags["listen-client-http-urls"].find((url) => addresses.has(addressKey(url)));
  if (duplicate === undefined) return;
  throw new ValueError(
    `cannot bind both --listen-client-urls and --listen-client-http-urls on the same url ${duplicate.text}`,
  );
}

function checkUrls(flags: FlagValues): void {
  checkBindUrls(flags["listen-peer-urls"]);
  checkBindUrls(flags["listen-client-urls"]);
  checkBindUrls(flags["listen-client-http-urls"]);
  checkBindUrls(flags["listen-metrics-urls"]);
  checkDistinctListeners(flags);
  checkAdvertised(
    flags["initial-advertise-peer-urls"],
    (reason) =>
      `--initial-advertise-peer-urls ${quote(joinUrls(flags["initial-advertise-peer-urls"]))} ` +
      `must be "host:port" (${reason})`,
  );
  checkAdvertised(
    flags["advertise-client-urls"],
    (reason) =>
      `--advertise-client-urls ${quote(joinUrls(flags["advertise-client-urls"]))} ` +
      'must be in the format "host:port", "unix:/path/to/socket" or ' +
      `"unixs:/path/to/socket" (${reason})`,
  );
}

function checkBootstrap(flags: FlagValues): void {
  const endpoints = flags["discovery-endpoints"];
  const methods = [
    flags["initial-cluster"] !== "",
    flags["discovery-srv"] !== "",
    endpoints.length > 0,
  ];
  if (methods.filter((isSet) => isSet).length > 1) {
    throw new ValueError(
      "multiple discovery or bootstrap flags are set. " +
        'Choose one of "initial-cluster", "discovery-endpoints" or "discovery-srv"',
    );
  }
  if ((flags["discovery-token"] !== "") !== endpoints.length > 0) {
    throw new ValueError("both --discovery-token and --discovery-endpoints must be set");
  }
  if (endpoints.some((endpoint) => endpoint.trim() === "")) {
    throw new ValueError("--discovery-endpoints must not contain empty endpoints");
  }
}

function checkTicks(flags: FlagValues): void {
  const { "heartbeat-interval": heartbeatMs, "election-timeout": electionMs } = flags;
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

function checkCompaction(flags: FlagValues): void {
  const mode = flags["auto-compaction-mode"];
  if (mode === "") throw new ValueError("undefined auto-compaction-mode");
  if (mode !== "periodic" && mode !== "revision") {
    throw new ValueError(`unknown auto-compaction-mode ${quote(mode)}`);
  }
  const retention = flags["auto-compaction-retention"];
  if (parseCompaction({ mode, retention }) !== undefined) return;
  throw new ValueError(
    parseDurationMs(retention) === undefined
      ? `error parsing CompactionRetention: time: invalid duration ${quote(retention)}`
      : `invalid auto-compaction-retention ${quote(retention)} for mode ${mode}`,
  );
}

/** The messages are etcd's, including their typos. */
function checkTracing(flags: FlagValues): void {
  const samples = flags["distributed-tracing-sampling-rate"];
  if (!flags["enable-distributed-tracing"] || (samples >= 0 && samples <= MILLION)) return;
  const reason = samples < 0 ? "positive" : `less than ${MILLION}`;
  throw new ValueError(
    `distributed tracing configurition is not valid: (tracing sampling rate must be ${reason})`,
  );
}

function checkFeatureGates(flags: FlagValues): void {
  const gates = flags["feature-gates"];
  if (gates.get("LeaseCheckpointPersist") === true && gates.get("LeaseCheckpoint") === false) {
    throw new ValueError(
      "enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint",
    );
  }
}

function checkSupport(flags: FlagSet): void {
  for (const flag of FLAGS.values()) {
    if (flag.support === "refused" && !flags.isDefault(flag.name)) {
      throw new ValueError(`--${flag.name} is not supported. ${flag.help}`);
    }
  }
}

function checkRanges(flags: FlagValues): void {
  const intervalMs = flags["compact-hash-check-time"];
  if (intervalMs <= 0) {
    throw new ValueError(
      `--compact-hash-check-time must be >0 (set to ${formatDurationMs(intervalMs)})`,
    );
  }
  for (const name of ["history-retention", "join-timeout", "scrub-interval"] as const) {
    const value = flags[name];
    if (value >= 0) continue;
    throw new ValueError(`--${name} must be >=0 (set to ${formatDurationMs(value)})`);
  }
  for (const name of ["max-learners", "compaction-batch-limit"] as const) {
    if (flags[name] < 0) throw new ValueError(`--${name} must be >=0 (set to ${flags[name]})`);
  }
}

/** Rejects settings with which `--auto-join` could not work. */
function checkAutoJoin(config: Config): void {
  const { flags, clientTls } = config;
  if (!flags["auto-join"]) {
    const stray = flags["initial-auth"] ? "auth" : config.initialRestore && "restore-from";
    if (stray !== undefined) throw new ValueError(`--initial-${stray} needs --auto-join`);
    return;
  }
  if (flags["initial-auth"] && !clientTls.clientCertAuth) {
    throw new ValueError("--initial-auth needs --client-cert-auth, because root has no password");
  }
  if (config.initialRestore !== undefined && flags["initial-cluster-state"] === "existing") {
    throw new ValueError(
      "--initial-restore-from and --initial-cluster-state=existing are mutually exclusive",
    );
  }
  checkListed(config);
  checkCredential(config);
}

function checkListed({ flags, name, peerUrls }: Config): void {
  const listed = parseInitialCluster(flags["initial-cluster"]);
  const urls = listed.flatMap(({ peerURLs }) => peerURLs.map(canonicalUrl));
  const duplicate = urls.find((url, position) => urls.indexOf(url) !== position);
  if (duplicate !== undefined) throw new ValueError(`--initial-cluster has ${duplicate} twice`);
  const local = listed.find((member) => member.name === name);
  const advertised = flags["initial-advertise-peer-urls"];
  const isDefault = advertised.every(({ hostname }) => hostname === "localhost");
  if (local === undefined && (flags["initial-cluster-state"] !== "existing" || isDefault)) {
    throw new ValueError(
      `--initial-cluster has no member named ${quoteInput(name)}: add it, or correct --name; to join without ` +
        "being listed, set --initial-cluster-state=existing and --initial-advertise-peer-urls",
    );
  }
  if (local === undefined || areSameUrls(local.peerURLs, peerUrls)) return;
  throw new ValueError(
    `--initial-cluster has ${name}=${local.peerURLs.join(",")}, but --initial-advertise-peer-urls is ${peerUrls.join(",")}`,
  );
}

/** The leader would refuse every applicant, which only shows once a member is lost. */
function checkCredential({ flags, clientTls, peerTls }: Config): void {
  if (clientTls.trustedCaFile === "" && peerTls.trustedCaFile === "") return;
  const listed = parseInitialCluster(flags["initial-cluster"]).flatMap(({ peerURLs }) => peerURLs);
  const urls = [...flags["listen-peer-urls"], ...listed.map((url) => parseUrl(url))];
  if (peerTls.trustedCaFile !== "" && urls.every(isSecureUrl)) return;
  throw new ValueError(
    "--auto-join needs peer mTLS in a cluster that uses certificates: set --peer-cert-file, --peer-key-file, " +
      "--peer-trusted-ca-file and --peer-client-cert-auth, and use https:// in all peer URLs",
  );
}

/** Throws `ValueError` for settings that conflict or are not supported. */
export function validateConfig(config: Config, given: FlagSet): void {
  const { flags } = config;
  checkSupport(given);
  if (flags["discovery-fallback"] === "proxy" && config.discovery?.kind === "service") {
    throw new ValueError(
      'v2 proxy is deprecated, and --discovery-fallback can\'t be configured as "proxy"',
    );
  }
  checkLogging(flags);
  checkUrls(flags);
  checkBootstrap(flags);
  checkTicks(flags);
  const advertisesNothing =
    flags["advertise-client-urls"].length === 0 && config.join === undefined;
  if (flags["listen-client-urls"].length > 0 && advertisesNothing) {
    throw new ValueError(
      "--advertise-client-urls is required when --listen-client-urls is set explicitly",
    );
  }
  checkCompaction(flags);
  checkTracing(flags);
  checkFeatureGates(flags);
  checkRanges(flags);
  checkTls(config);
  checkAutoJoin(config);
  checkShadow(config);
}

function checkShadow({ flags }: Config): void {
  if ((flags["shadow-cert-file"] === "") !== (flags["shadow-key-file"] === "")) {
    throw new ValueError("--shadow-cert-file and --shadow-key-file must be set together");
  }
  if (flags.shadow === "") return;
  const conflicts = [
    "join",
    "join-file",
    "auto-join",
    "read-replica",
    "adopt-etcd-data",
    "force-new-cluster",
  ] as const;
  const conflict = conflicts.find((name) => Boolean(flags[name]));
  if (conflict !== undefined) {
    throw new ValueError(`--shadow and --${conflict} are mutually exclusive`);
  }
}
