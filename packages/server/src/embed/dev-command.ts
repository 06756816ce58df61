/** `kvorum dev`: a cluster for a developer's machine. Without `--data-dir` it deletes its data when it ends. */
import { mkdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { works } from "../config/flags/definition.ts";
import type { FlagSet } from "../config/flags/flag-set.ts";
import { parseSubcommand, type Subcommand } from "../config/flags/subcommand.ts";
import { ValueError } from "../lib/value-error.ts";
import { isFree } from "../env/free-ports.ts";
import { type MemberOfLog, readableLine } from "./readable-log.ts";
import { type MemberOptions, type RunningMember, startCluster } from "./start-member.ts";

const MEMBERS_MAX = 7;
/** Distance between the client ports of two members; the peer port follows the client port. */
const PORT_STEP = 10_000;

export const COMMAND: Subcommand = {
  words: "dev",
  own: true,
  summary:
    "Start a cluster for development. Ctrl-C ends it and deletes its data, unless --data-dir keeps them.",
  flags: [
    works("members", "uint", "1", "How many members."),
    works("port", "uint", "2379", "Client port of the first member."),
    works("data-dir", "string", "", "Keep the data in this directory for the next time."),
    works("verbose", "bool", "false", "Show the members' logs."),
  ],
};

/**
 * `argv` begins with "dev". Rejects with `UsageRequested`, or with the error that kept a member from
 * starting.
 */
export async function startDev(argv: readonly string[]): Promise<{ stop(): Promise<void> }> {
  const flags = parseSubcommand(COMMAND, argv);
  const members = await startCluster(await memberOptions(flags));
  process.stdout.write(greeting(members, flags.get("data-dir", "string")));
  return {
    stop: async () => {
      await Promise.all(members.map((member) => member.stop()));
    },
  };
}

async function memberOptions(flags: FlagSet): Promise<MemberOptions[]> {
  const count = flags.get("members", "uint");
  if (count < 1 || count > MEMBERS_MAX) {
    throw new ValueError(`--members must be 1 to ${MEMBERS_MAX}, not ${count}`);
  }
  const dataDir = flags.get("data-dir", "string");
  if (dataDir !== "") mkdirSync(resolve(dataDir), { recursive: true, mode: 0o700 });
  const options: MemberOptions[] = [];
  for (let at = 0; at < count; at++) {
    const name = `m${at + 1}`;
    options.push({
      name,
      ...(await ports(flags.get("port", "uint") + at * PORT_STEP, dataDir !== "")),
      ...(dataDir === "" ? {} : { dataDir: join(resolve(dataDir), name) }),
      ...(flags.get("verbose", "bool")
        ? { onLog: (line) => logTo({ name, place: at }, line) }
        : {}),
      flags: { "log-format": "console" },
    });
  }
  return options;
}

/**
 * Members with temporary data take free ports if the usual ones are in use. Members that keep their data
 * must find each other at the same addresses the next time, so they accept no other ports.
 */
async function ports(clientPort: number, insist: boolean): Promise<Partial<MemberOptions>> {
  const peerPort = clientPort + 1;
  if (insist) return { clientPort, peerPort };
  return (await isFree(clientPort)) && (await isFree(peerPort)) ? { clientPort, peerPort } : {};
}

function logTo(member: MemberOfLog, line: string): void {
  const { stderr } = process;
  process.stderr.write(readableLine(line, member, stderr.isTTY && stderr.hasColors()));
}

function greeting(members: readonly RunningMember[], dataDir: string): string {
  const endpoints = members.map((member) => member.endpoint).join(",");
  const keeps =
    dataDir === ""
      ? "Ctrl-C ends it and forgets everything."
      : `Ctrl-C ends it; ${resolve(dataDir)} keeps the data.`;
  const lines = members.map((member) => `  ${member.name}  ${member.clientUrl}`);
  return `${["Kvorum is ready.", ...lines, "", `export ETCDCTL_ENDPOINTS=${endpoints}`, "", keeps].join("\n")}\n`;
}
