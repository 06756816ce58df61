/** The flags of `kvorum init`, and their defaults on this host. */
import { existsSync } from "node:fs";
import { isIP } from "node:net";
import { platform, userInfo } from "node:os";
import { dirname, join, resolve } from "node:path";
import { canonicalHost, CONTEXT_NAME, contextsPath } from "@kvorum/proto";
import { quote } from "@kvorum/proto/go";
import { isStdinPath } from "../../base/age/age-file.ts";
import type { Environment } from "../../config/environment.ts";
import { supported } from "../../config/flags/definition.ts";
import type { FlagSet } from "../../config/flags/flag-set.ts";
import { FLAGS } from "../../config/flags/flags.ts";
import { expandPaths } from "../../config/expand-paths.ts";
import { parseSubcommand, type Subcommand } from "../../config/flags/subcommand.ts";
import { URL_FLAGS } from "../../config/joined-settings.ts";
import { SERVICE_DATA_DIR } from "../../config/sample-file.ts";
import { withAbsolutePaths } from "../../base/env/absolute-paths.ts";
import { ValueError } from "../../base/lib/value-error.ts";
import type { RestoreInvocation } from "../../member/snapshot-restore/format-loss.ts";

/** The configuration file of deploy/kvorum.service. */
export const SERVICE_CONFIG_FILE = "/etc/kvorum/kvorum.conf.yml";
const USER_CONFIG_FILE = "kvorum.conf.yml";
const USER_DATA_DIR = "kvorum-data";
const PORT_MAX = 65_535;
const HOST_NAME = /^(?:\*\.)?(?:\w[\w-]*\.)*(?![0-9]+$)\w[\w-]*$/;

/** The daemon flags that init accepts, on its command line or in an existing configuration file. */
export const MEMBER_FLAGS: readonly string[] = [
  "name",
  "data-dir",
  "storage-engine",
  "member-cert-ttl",
  "audit-log",
  ...URL_FLAGS,
];

const text = (name: string, help: string) => supported(name, "string", help);

/** These flags need `--restore`. */
export const RESTORE_FLAGS: Subcommand["flags"] = [
  text("ca-backup", "File from `kvorumctl cert save-ca`. Default: create a new CA."),
  {
    ...text(
      "identity",
      "File with age or SSH keys that decrypt the backups, or - for stdin. May be repeated.",
    ),
    isRepeatable: true,
  },
  supported("allow-other-ca", "bool", "Use the CA even if the restored data names another."),
  text("timeline", "Timeline of the continuous backup. Default: the current one."),
  text("to", "Revision or time of the continuous backup, such as '2h ago'. Default: the latest."),
  text(
    "bump-revision",
    "Amount to raise the restored revision by; 0 keeps it. Default: derived from the clock.",
  ),
  supported("skip-hash-check", "bool", "Accept a snapshot file without a valid digest."),
];

export const COMMAND: Subcommand = {
  words: "init",
  extension: true,
  summary:
    "Create the first member of a cluster with mTLS and auth: the CA, certificates, a configuration file and\n" +
    "a kvorumctl context. Also secures a single member that `kvorumctl snapshot restore` has just created.\n" +
    "An existing configuration file is used but never modified. A rerun changes nothing.\n" +
    "With --restore, it brings back a lost cluster. With --ca-backup too, clients keep their certificates.",
  flags: [
    text("name", "Name of the member. Default: the host name."),
    text("advertise-address", "IP address or host name of this host. Default: its only address."),
    supported(
      "san",
      "strings",
      "Host names and addresses that every member serves to clients, such as a load balancer's.",
    ),
    supported("client-port", "uint", "Port for clients.", "2379"),
    supported("peer-port", "uint", "Port for other members.", "2380"),
    ...URL_FLAGS.map((name) => supported(name, "urls", "Overrides the address and port.")),
    text("data-dir", `Default: ${SERVICE_DATA_DIR} for root, else ./${USER_DATA_DIR}.`),
    { ...FLAGS.get("storage-engine")!, help: "Storage engine: leveldb or rocksdb." },
    text("config-file", `Default: ${SERVICE_CONFIG_FILE} for root, else ./${USER_CONFIG_FILE}.`),
    supported("context", "string", "Name of the kvorumctl context to create.", "kvorum"),
    text("contexts-file", "File to add the context to. Default: the one that kvorumctl reads."),
    { ...FLAGS.get("member-cert-ttl")!, help: "Lifetime of member certificates." },
    text("audit-log", "File or named pipe for the audit log, or 'stdout' or 'stderr'."),
    text("ca-file", "Certificate of an existing CA to use, with its chain up to the root."),
    text(
      "ca-key-file",
      "Private key of --ca-file, or a CA backup. The key is copied to the data directory.",
    ),
    text(
      "restore",
      "Snapshot, directory of snapshots or continuous backup: a path, a URL, or - for stdin.",
    ),
    ...RESTORE_FLAGS,
    supported("start", "bool", "Run the member afterward, instead of exiting."),
    {
      ...supported("write-out", "choice", "Output format, also as -w: simple or json.", "simple"),
      valid: ["simple", "json"],
    },
  ],
};

export interface RestoreRequest {
  readonly location: string;
  readonly caBackup: string | undefined;
  /** Has one path on each line. */
  readonly identity: string | undefined;
  readonly allowsOtherCa: boolean;
  readonly timeline: string | undefined;
  readonly to: string | undefined;
  readonly bump: number | undefined;
  readonly skipsHashCheck: boolean;
  /** Holds the credentials and settings for S3. */
  readonly environment: Environment;
}

/** Paths are absolute. A setting that the operator did not give is undefined. */
export interface InitOptions {
  /** The given `MEMBER_FLAGS`, in flag syntax. */
  readonly memberFlags: ReadonlyMap<string, string>;
  readonly address: string | undefined;
  readonly clientPort: number | undefined;
  readonly peerPort: number | undefined;
  readonly sans: readonly string[];
  readonly configFile: string;
  readonly defaultDataDir: string;
  readonly context: string;
  readonly contextsFile: string;
  readonly ca:
    | {
        readonly certFile: string | undefined;
        readonly keyFile: string;
        readonly identity: string | undefined;
      }
    | undefined;
  readonly restore: RestoreRequest | undefined;
  readonly startsMember: boolean;
  readonly printsJson: boolean;
}

/** `argv` starts with "init". Throws `UsageRequested` or `ValueError`. */
export function parseInitOptions(
  argv: readonly string[],
  variables: Environment,
  uid: number,
): InitOptions {
  const args = argv.map((arg) => arg.replace(/^-w(?=$|=)/, "--write-out"));
  const flags = parseSubcommand(COMMAND, args);
  // An empty value usually comes from an unset shell variable, and must not select the default.
  const empty = [...flags.rawValues].find(([name, value]) => value === "" && name !== "san");
  if (empty !== undefined) throw new ValueError(`--${empty[0]} is empty: give a value or omit it`);
  // The member will read this variable, and reject a store of another engine.
  const engine = variables["ETCD_STORAGE_ENGINE"];
  if (engine && !flags.isSet("storage-engine")) flags.set("storage-engine", engine);
  const auditLog = flags.getRaw("audit-log") ?? variables["ETCD_AUDIT_LOG"];
  if (auditLog) flags.set("audit-log", auditLog);
  expandPaths(flags, { env: variables, exists: existsSync });
  if (auditLog) flags.set("audit-log", withAbsolutePaths("audit-log", flags.getRaw("audit-log")!));
  const isRoot = uid === 0 && platform() !== "win32";
  const configFile = resolve(
    flags.getRaw("config-file") ?? (isRoot ? SERVICE_CONFIG_FILE : USER_CONFIG_FILE),
  );
  const address = flags.getRaw("advertise-address");
  return {
    memberFlags: new Map([...flags.rawValues].filter(([name]) => MEMBER_FLAGS.includes(name))),
    address: address === undefined ? undefined : parseHost("advertise-address", address),
    clientPort: parsePort(flags, "client-port"),
    peerPort: parsePort(flags, "peer-port"),
    sans: parseSans(args),
    configFile,
    defaultDataDir: isRoot ? SERVICE_DATA_DIR : resolve(USER_DATA_DIR),
    context: parseContextName(flags),
    contextsFile: resolve(flags.getRaw("contexts-file") ?? findContextsFile(variables, configFile)),
    ca: parseCaFiles(flags),
    restore: parseRestore(flags, variables),
    startsMember: flags.get("start", "bool"),
    printsJson: flags.get("write-out", "choice") === "json",
  };
}

function parseHost(flag: string, value: string): string {
  const host = canonicalHost(value.trim());
  const isName = HOST_NAME.test(host) && (flag === "san" || !host.startsWith("*"));
  if (isName || (isIP(host) !== 0 && !host.includes("%"))) return host;
  throw new ValueError(
    `--${flag} ${quote(value)} is invalid: give an IP address or a host name, without a scheme or port`,
  );
}

/** Collects every `--san`, because a flag set keeps only the last value of a repeated flag. */
function parseSans(args: readonly string[]): string[] {
  const lists = args.map((arg, index) =>
    /^--?san$/.test(arg) ? args[index + 1] : /^--?san=(.*)$/s.exec(arg)?.[1],
  );
  return lists.flatMap((list) => (list ? list.split(",") : [])).map((san) => parseHost("san", san));
}

function parsePort(flags: FlagSet, name: string): number | undefined {
  if (!flags.isSet(name)) return undefined;
  const port = flags.get(name, "uint");
  if (port >= 1 && port <= PORT_MAX) return port;
  throw new ValueError(`--${name} must be 1 to ${PORT_MAX}, not ${port}`);
}

function parseContextName(flags: FlagSet): string {
  const name = flags.get("context", "string");
  if (CONTEXT_NAME.test(name)) return name;
  throw new ValueError(
    "--context may contain only letters, digits and . _ @ -, and must start with a letter or digit",
  );
}

function parseCaFiles(flags: FlagSet): InitOptions["ca"] {
  const [certFile, keyFile] = [flags.getRaw("ca-file"), flags.getRaw("ca-key-file")];
  if (certFile === undefined && keyFile === undefined) return undefined;
  if (keyFile !== undefined) return { certFile, keyFile, identity: flags.getRaw("identity") };
  throw new ValueError("--ca-file and --ca-key-file must be given together");
}

export function parseRestore(flags: FlagSet, environment: Environment): RestoreRequest | undefined {
  const [first, second] = ["restore", "identity", "ca-backup", "ca-key-file"].filter((name) =>
    flags.getRaw(name)?.split("\n").some(isStdinPath),
  );
  if (second !== undefined) {
    throw new ValueError(
      `--${first} and --${second} cannot both read stdin: name a file for one of them`,
    );
  }
  const location = flags.getRaw("restore");
  if (location === undefined) {
    const stray = RESTORE_FLAGS.find(
      ({ name }) => flags.isSet(name) && !(name === "identity" && flags.isSet("ca-key-file")),
    );
    if (stray === undefined) return undefined;
    throw new ValueError(`--${stray.name} requires --restore`);
  }
  const [caBackup, identity, timeline, bump] = [
    "ca-backup",
    "identity",
    "timeline",
    "bump-revision",
  ].map((name) => flags.getRaw(name));
  const otherCa = ["ca-file", "ca-key-file"].find((name) => flags.isSet(name));
  if (caBackup !== undefined && otherCa !== undefined) {
    throw new ValueError(`--ca-backup and --${otherCa} are mutually exclusive`);
  }
  if (bump !== undefined && !/^\d{1,15}$/.test(bump)) {
    throw new ValueError("--bump-revision must be a non-negative integer of at most 15 digits");
  }
  return {
    location,
    caBackup,
    identity,
    allowsOtherCa: flags.get("allow-other-ca", "bool"),
    timeline,
    to: flags.getRaw("to"),
    bump: bump === undefined ? undefined : Number(bump),
    skipsHashCheck: flags.get("skip-hash-check", "bool"),
    environment,
  };
}

/** Provisioning tools often run without HOME. The user's later login shell has the home directory of the account. */
function findContextsFile(variables: Environment, configFile: string): string {
  return (
    contextsPath(variables) ??
    contextsPath({ HOME: accountHome() }) ??
    join(dirname(configFile), "kvorumctl", "contexts.json")
  );
}

function accountHome(): string | undefined {
  try {
    const { homedir } = userInfo();
    return homedir === "/nonexistent" ? undefined : homedir;
  } catch {
    // In a container, the user ID may have no account.
    return undefined;
  }
}

/** Returns the flags that repeat a restore. The first run keeps its context, so the second needs another. */
export function toRepeatedFlags(
  options: InitOptions,
  request: RestoreRequest,
): RestoreInvocation["initFlags"] {
  return {
    restore: request.location,
    timeline: request.timeline,
    to: request.to,
    identity: request.identity?.split("\n"),
    "bump-revision": request.bump?.toString(),
    "skip-hash-check": request.skipsHashCheck,
    ...Object.fromEntries(options.memberFlags),
    "advertise-address": options.address,
    "client-port": options.clientPort?.toString(),
    "peer-port": options.peerPort?.toString(),
    san: options.sans,
    "config-file": options.configFile,
    "contexts-file": options.contextsFile,
    context: `${options.context}-2`,
  };
}
