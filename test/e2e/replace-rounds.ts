/**
 * Kills a member under load and replaces it with `kvorumctl member replace`. The command is killed at each
 * step and rerun until it completes. The new member starts with the flags that the command prints.
 */
import assert from "node:assert/strict";
import type { Prng } from "../../packages/server/src/lib/prng.ts";
import type { Cluster } from "../harness/cluster.ts";
import type { Member } from "../harness/member.ts";
import { bareEnvironment, start } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";
import { Load } from "./load.ts";

/** The command's output after each step. It is killed at most once per step. */
const STEPS: readonly RegExp[] = [
  /^ *4\. .*\n/m,
  /^Removed .*\n/m,
  /^Added .*\n/m,
  /^\w+ --(?:name|join) [^]*?\n\n/m,
  /^\S+ runs, and .*\n/m,
  /^\S+ has its vote\.\n/m,
];
const PATIENCE_MS = 120_000;

interface Run {
  readonly said: string;
  readonly killedAt: RegExp | undefined;
  readonly code: number | null;
}

/** Runs kvorumctl until it exits, or kills it when its output matches one of `steps`. */
function runUntil(args: readonly string[], steps: ReadonlySet<RegExp>, tell: Tell): Promise<Run> {
  const [program = "", ...before] = launcher("kvorumctl");
  const child = start(program, [...before, ...args], { env: bareEnvironment() });
  let said = "";
  let killedAt: RegExp | undefined;
  const hear = (chunk: Buffer): void => {
    said += chunk.toString();
    tell(said);
    if (killedAt !== undefined) return;
    killedAt = [...steps].find((step) => step.test(said));
    if (killedAt !== undefined) child.kill("SIGKILL");
  };
  child.stdout?.on("data", hear);
  child.stderr?.on("data", hear);
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      child.kill("SIGKILL");
      reject(new Error(`kvorumctl ${args.join(" ")} timed out:\n${said}`));
    }, PATIENCE_MS);
    child.once("close", (code) => {
      clearTimeout(timer);
      resolve({ said, killedAt, code });
    });
  });
}

type Tell = (said: string) => void;

/** Parses the flags from the printed command that starts the new member. */
function printedFlags(said: string): Record<string, string> | undefined {
  const text = /^(?:kvorum|etcd) (--(?:name|join) [^]*?)\n\n/m.exec(said)?.[1];
  if (text === undefined) return undefined;
  const words = text.replaceAll("\\\n", " ").split(/\s+/);
  const flags: Record<string, string> = {};
  for (let i = 0; i < words.length; i += 2) flags[words[i]?.slice(2) ?? ""] = words[i + 1] ?? "";
  return flags;
}

/**
 * Starts the joiner with the printed flags, but keeps the test's client URLs, because free ports are
 * unpredictable.
 */
function startAs(newcomer: Member, printed: Readonly<Record<string, string>>): void {
  const { "listen-client-urls": _listen, "advertise-client-urls": _advertise, ...flags } = printed;
  for (const flag of Object.keys(newcomer.flags)) {
    if (flag === "name" || flag.startsWith("initial-")) delete newcomer.flags[flag];
  }
  Object.assign(newcomer.flags, flags);
  newcomer.spawn();
}

export interface LostMember {
  readonly cluster: Cluster;
  readonly victim: Member;
  readonly random: Prng;
  readonly log: (line: string) => void;
}

interface Round extends LostMember {
  readonly newcomer: Member;
}

async function replace({ cluster, victim, newcomer, random, log }: Round): Promise<void> {
  const running = cluster.members.filter((member) => member.running);
  const endpoints = running.map(({ endpoint }) => endpoint).join(",");
  const args = [
    `--endpoints=${endpoints}`,
    `--command-timeout=${PATIENCE_MS}ms`,
    ...["member", "replace", victim.name, `--name=${newcomer.name}`],
    `--peer-urls=${newcomer.peerUrl}`,
  ];
  const left = new Set(STEPS.filter(() => random.chance(0.8)));
  const tell = (said: string): void => {
    const printed = newcomer.running ? undefined : printedFlags(said);
    if (printed !== undefined) startAs(newcomer, printed);
  };
  for (;;) {
    const { said, killedAt, code } = await runUntil(args, left, tell);
    if (killedAt === undefined) {
      assert.equal(code, 0, said);
      return;
    }
    left.delete(killedAt);
    log(`  killed after ${JSON.stringify(killedAt.exec(said)?.[0].trim().slice(0, 60))}`);
  }
}

async function voters(cluster: Cluster): Promise<string[]> {
  const client = cluster.clientOf(await cluster.leader());
  const { members } = await waitFor(() => client.cluster.memberList({}), "the member list");
  assert.ok(members.every(({ isLearner }) => !isLearner));
  return members.map(({ name }) => name).toSorted();
}

/** Kills, wipes and replaces a member under load. Resolves to the keys written meanwhile. */
export async function loseAndReplace(round: LostMember): Promise<readonly string[]> {
  const { cluster, victim, random, log } = round;
  await victim.kill();
  victim.wipe();
  // Either the same host comes back with an empty disk, or another host takes over.
  const isSame = random.chance(0.5);
  const newcomer = isSame ? victim : await cluster.newMember(`new-${victim.name}`);
  log(`${victim.name} is lost, ${isSame ? "its host comes back" : "another host replaces it"}`);
  const load = new Load(cluster, 2);
  try {
    await load.more(50, "with two members");
    await replace({ ...round, newcomer });
    await load.more(50, "with three members again");
  } catch (error) {
    log(cluster.logs(15));
    throw error;
  } finally {
    await load.stop();
  }
  const names = cluster.members.filter(({ running }) => running).map(({ name }) => name);
  assert.deepEqual(await voters(cluster), names.toSorted());
  return load.acknowledged;
}
