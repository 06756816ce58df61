/** `kvorum dev`: a local development cluster. Without `--data-dir`, its data is deleted on exit. */
import { existsSync, mkdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { getStorageEngine } from "../../config/data-dir.ts";
import { supported } from "../../config/flags/definition.ts";
import type { FlagSet } from "../../config/flags/flag-set.ts";
import { FLAGS } from "../../config/flags/flags.ts";
import { expandPaths } from "../../config/expand-paths.ts";
import { parseSubcommand, type Subcommand } from "../../config/flags/subcommand.ts";
import { isPortFree } from "../../base/env/free-ports.ts";
import { RESTORE_FLAGS } from "../init/init-options.ts";
import { ValueError } from "../../base/lib/value-error.ts";
import { type MemberOptions, type RunningMember, startCluster } from "../embed/start-member.ts";

const MEMBERS_MAX = 7;
/** The offset between the client ports of consecutive members. The peer port is the client port plus one. */
const PORT_STEP = 10_000;

/** These flags need `--restore`. A rehearsal keeps the backup's revisions, so it takes no bump. */
const REHEARSAL_FLAGS: Subcommand["flags"] = [
  supported("verify", "bool", "Compare the restored data with the backup, report, and exit."),
  supported("ca-backup", "string", "File from `kvorumctl cert save-ca` to check against the data."),
  ...RESTORE_FLAGS.filter(({ name }) =>
    ["identity", "allow-other-ca", "timeline", "to", "skip-hash-check"].includes(name),
  ),
  {
    ...supported(
      "write-out",
      "choice",
      "Output format of --restore, also as -w: simple or json.",
      "simple",
    ),
    valid: ["simple", "json"],
  },
];

export const COMMAND: Subcommand = {
  words: "dev",
  extension: true,
  summary:
    "Start a development cluster. Ctrl-C stops it and deletes its data, unless --data-dir is set.\n" +
    "With --restore, it rehearses `kvorum init --restore`: it serves a private copy of a backup from $TMPDIR,\n" +
    "contacts no member of the original cluster, and writes to no archive.",
  flags: [
    supported("members", "uint", "Number of members.", "1"),
    supported(
      "port",
      "uint",
      "Client port of the first member. Without it, --restore takes a free port.",
      "2379",
    ),
    supported("data-dir", "string", "Keep the data in this directory across restarts."),
    { ...FLAGS.get("storage-engine")!, help: "Storage engine for new data: leveldb or rocksdb." },
    supported("verbose", "bool", "Show the members' logs."),
    supported(
      "restore",
      "string",
      "Snapshot, directory of snapshots or continuous backup: a path, a URL, or - for stdin.",
    ),
    ...REHEARSAL_FLAGS,
  ],
};

const RESET = "\u001b[0m";
const DIM = "\u001b[2m";
const LEVEL_COLORS: Readonly<Record<string, string>> = {
  warn: "\u001b[33m",
  error: "\u001b[31m",
  fatal: "\u001b[31m",
};
/** Cyan, magenta, green and blue, in rotation. */
const NAME_COLORS = ["\u001b[36m", "\u001b[35m", "\u001b[32m", "\u001b[34m"];

/**
 * `argv` starts with "dev". Rejects with `UsageRequested`, or with the error that prevented a member from starting. A
 * rehearsal ends the process itself.
 */
export async function startDev(argv: readonly string[]): Promise<{ stop(): Promise<void> }> {
  const flags = parseSubcommand(
    COMMAND,
    argv.map((arg) => arg.replace(/^-w(?=$|=)/, "--write-out")),
  );
  expandPaths(flags, { env: process.env, exists: existsSync });
  if (flags.isSet("restore")) {
    const { rehearse } = await import("./rehearse.ts");
    return rehearse(flags, (line) => printLogLine({ name: "rehearsal", index: 0 }, line));
  }
  const stray = REHEARSAL_FLAGS.find(({ name }) => flags.isSet(name));
  if (stray !== undefined) throw new ValueError(`--${stray.name} requires --restore`);
  const members = await startCluster(await memberOptions(flags));
  process.stdout.write(banner(members, flags.get("data-dir", "string")));
  return { stop: async () => members[Symbol.asyncDispose]() };
}

async function memberOptions(flags: FlagSet): Promise<MemberOptions[]> {
  const count = flags.get("members", "uint");
  if (count < 1 || count > MEMBERS_MAX) {
    throw new ValueError(`--members must be 1 to ${MEMBERS_MAX}, not ${count}`);
  }
  const dataDir = flags.get("data-dir", "string");
  if (dataDir !== "") mkdirSync(resolve(dataDir), { recursive: true, mode: 0o700 });
  const options: MemberOptions[] = [];
  for (let index = 0; index < count; index++) {
    const name = `m${index + 1}`;
    options.push({
      name,
      storageEngine: getStorageEngine(flags),
      ...(await choosePorts(flags.get("port", "uint") + index * PORT_STEP, dataDir !== "")),
      ...(dataDir === "" ? {} : { dataDir: join(resolve(dataDir), name) }),
      ...(flags.get("verbose", "bool")
        ? { onLog: (line) => printLogLine({ name, index }, line) }
        : {}),
      flags: { "log-format": "console" },
    });
  }
  return options;
}

/**
 * Members with temporary data fall back to free ports if the default ones are in use. Members with persistent
 * data must find each other at the same addresses after a restart, so their ports are fixed.
 */
async function choosePorts(clientPort: number, isFixed: boolean): Promise<Partial<MemberOptions>> {
  const peerPort = clientPort + 1;
  if (isFixed) return { clientPort, peerPort };
  return (await isPortFree(clientPort)) && (await isPortFree(peerPort))
    ? { clientPort, peerPort }
    : {};
}

function printLogLine(member: LogSource, line: string): void {
  const { stderr } = process;
  process.stderr.write(formatLogLine(line, member, stderr.isTTY && stderr.hasColors()));
}

function banner(members: readonly RunningMember[], dataDir: string): string {
  const endpoints = members.map((member) => member.endpoint).join(",");
  const exitNote =
    dataDir === ""
      ? "Ctrl-C stops the cluster and deletes its data."
      : `Ctrl-C stops the cluster; its data is kept in ${resolve(dataDir)}.`;
  const lines = members.map((member) => `  ${member.name}  ${member.clientUrl}`);
  return `${["Kvorum is ready.", ...lines, "", `export ETCDCTL_ENDPOINTS=${endpoints}`, "", exitNote].join("\n")}\n`;
}

interface LogSource {
  readonly name: string;
  /** Zero-based index of the member. Adjacent members get different colors. */
  readonly index: number;
}

/** Turns a line in console format into `name time level message fields caller`. */
export function formatLogLine(
  line: string,
  { name, index }: LogSource,
  hasColors: boolean,
): string {
  const colorize = (color: string | undefined, text: string): string =>
    hasColors && color !== undefined ? `${color}${text}${RESET}` : text;
  const member = colorize(NAME_COLORS[index % NAME_COLORS.length], name);
  const [, time, level = "", caller = "", rest = ""] =
    /^\S+T(\S+?)\d{3}Z\t(\w+)\t([^\t]*)\t([\s\S]*)\n$/.exec(line) ?? [];
  if (time === undefined) return `${member} ${line}`;
  const [message = "", ...fields] = rest.split("\t");
  const source = colorize(DIM, caller);
  const text = [colorize(LEVEL_COLORS[level], `${level.padEnd(5)} ${message}`), ...fields].join(
    "  ",
  );
  return `${member} ${colorize(DIM, time)} ${text}  ${source}\n`;
}
