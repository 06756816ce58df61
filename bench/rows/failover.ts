/**
 * Measures writes while one of three members fails. `failover` shows how long the cluster accepts no write, with a client
 * that avoids the member. `client-failover` shows the errors and pauses of applications on each product's own library.
 */
import { randomUUID } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import type { Cluster } from "../../test/harness/cluster.ts";
import { goTools } from "../../test/harness/go-tools.ts";
import type { Member } from "../../test/harness/member.ts";
import { waitFor } from "../../test/harness/wait-for.ts";
import {
  type Benchmark,
  emptySamples,
  type Goal,
  type Metric,
  type RunConfig,
  type Sample,
} from "../benchmark.ts";
import { hasOwnLibrary, libraryCommand } from "../library/library-command.ts";
import { LoadProcess } from "../load-process.ts";
import { asRealtime } from "../scheduling.ts";
import {
  findMember,
  type RelayedTarget,
  type Role,
  type SecureTarget,
  startRelayed,
  startSecure,
  type Target,
  withTargets,
} from "../target.ts";

const RATE = 200;
const WRITERS = 6;
/** Longer than the longest election timeout, of two seconds. */
const OBSERVE_MS = 3000;
/** etcd transfers leadership only to a member that it has been connected to, and redials with a backoff. */
const REJOIN_MS = 2000;

interface Fault<T extends Target = Target> {
  readonly event: string;
  readonly inject: (member: Member, target: T) => unknown;
}

const KILL: Fault = { event: "is killed", inject: (member) => member.kill() };
const STOP: Fault = { event: "stops gracefully", inject: (member) => member.stop() };
const FREEZE: Fault = { event: "freezes", inject: (member) => member.pause() };
const PARTITION: Fault<RelayedTarget> = {
  event: "is cut off",
  inject: async (member, { cluster, network }) =>
    network.isolate(member, BigInt((await cluster.statusOf(member)).id)),
};

interface Scenario<T> extends Pick<Metric, "title" | "goals"> {
  readonly measure: (target: T) => Promise<Sample>;
}

async function goLoadCommand(...args: string[]): Promise<string[]> {
  const tools = await goTools("load");
  if (tools.skip !== false) throw new Error(tools.skip);
  return [tools.path.load, ...args];
}

/** Injects a fault under a load. The fault still holds when the load ends, so no recovery shortens a stall. */
async function observe(command: readonly string[], inject: () => unknown) {
  const load = new LoadProcess(command);
  await load.readLine();
  await pause(1000);
  await Promise.all([inject(), pause(OBSERVE_MS)]);
  const [report] = await Promise.all([load.readLine(), load.stop()]);
  const read = (label: string): number => Number(new RegExp(`${label}: (\\S+)`).exec(report)?.[1]);
  return { value: read("Longest stall") * 1000, puts: read("Puts"), errors: read("Failed") };
}

async function measureStall(target: SecureTarget, { inject }: Fault): Promise<Sample> {
  const { cluster, tlsFlags = [] } = target;
  const leader = await findMember("leader", target);
  const followers = cluster.members.filter((member) => member !== leader);
  const endpoints = followers.map(({ endpoint }) => endpoint).join();
  const flags = [`--endpoints=${endpoints}`, `--rate=${RATE}`, ...tlsFlags];
  const command = asRealtime(await goLoadCommand("stall", ...flags));
  const { value } = await observe(command, () => inject(leader, target));
  await cluster.startAll();
  await pause(REJOIN_MS);
  return { value };
}

async function writersCommand({ kind, endpoints }: Cluster, key: string): Promise<string[]> {
  return hasOwnLibrary(kind)
    ? [...libraryCommand(kind, "writers"), endpoints, String(WRITERS), key]
    : goLoadCommand("writers", `--endpoints=${endpoints}`, `--clients=${WRITERS}`, key);
}

async function measureWriters(
  target: RelayedTarget,
  role: Role,
  { inject }: Fault<RelayedTarget>,
): Promise<Sample> {
  const { cluster, network } = target;
  const key = randomUUID();
  const command = await writersCommand(cluster, key);
  const leader = await cluster.leader();
  const member = cluster.members.find((each) => (each === leader) === (role === "leader"))!;
  const { value, puts, errors } = await observe(command, () => inject(member, target));
  network.heal();
  if (member.running) member.resume();
  else await member.start();
  // The other server's turn takes longer than `REJOIN_MS`.
  const { kvs } = await waitFor(
    () => cluster.clientOf(member).get(key).exec(),
    "the member to recover",
  );
  const version = Number(kvs[0]?.version);
  if (version >= puts && version <= puts + errors) return { value, errors };
  throw new Error(
    `${cluster.kind} applied ${version} puts, but ${puts} succeeded and ${errors} failed`,
  );
}

function stallScenario(fault: Fault, atMost: number): Scenario<SecureTarget> {
  return {
    title: `write stall when the leader ${fault.event}, 3 members, mTLS`,
    goals: [{ of: "value", atMost }],
    measure: (target) => measureStall(target, fault),
  };
}

function writersScenario(role: Role, fault: Fault<RelayedTarget>): Scenario<RelayedTarget> {
  const pauseGoal: Goal =
    role === "follower" && fault === FREEZE
      ? { of: "value", atMost: 1000, comparedWith: "unit" }
      : { of: "value", atMost: 1 };
  return {
    title: `longest pause when ${role === "leader" ? "the" : "a"} ${role} ${fault.event}`,
    goals: [{ of: "errors", atMost: 0, comparedWith: "unit" }, pauseGoal],
    measure: (target) => measureWriters(target, role, fault),
  };
}

async function measureAll<T extends Target>(
  scenarios: readonly Scenario<T>[],
  targets: readonly T[],
  { runs }: RunConfig,
): Promise<Metric[]> {
  const metrics: Metric[] = [];
  for (const { title, goals, measure } of scenarios) {
    const samples = emptySamples();
    for (let round = 0; round < runs; round++) {
      for (const target of targets) samples[target.cluster.kind].push(await measure(target));
    }
    metrics.push({ title, unit: "ms", goals, samples });
  }
  return metrics;
}

const STALL_SCENARIOS = [stallScenario(KILL, 0.25), stallScenario(STOP, 1)];
const WRITERS_SCENARIOS = [KILL, FREEZE, PARTITION, STOP].flatMap((fault) => [
  writersScenario("leader", fault),
  writersScenario("follower", fault),
]);

export const failoverBenchmark: Benchmark = {
  name: "failover",
  isSlow: true,
  quickRuns: 1,
  run: (config) =>
    withTargets(startSecure, (targets) => measureAll(STALL_SCENARIOS, targets, config)),
};

export const clientFailoverBenchmark: Benchmark = {
  name: "client-failover",
  isSlow: true,
  quickRuns: 1,
  run: (config) =>
    withTargets(startRelayed, (targets) => measureAll(WRITERS_SCENARIOS, targets, config)),
};
