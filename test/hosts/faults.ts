/** Injects seeded random faults, and checks `kvorumctl status` against what clients experience. */
import { join } from "node:path";
import { Random } from "../diff/random.ts";
import { minimalEnv, runCommand } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import { PermanentError, waitFor } from "../harness/wait-for.ts";
import { type Caller, CALLERS, FaultCluster, PASSWORD } from "./fault-cluster.ts";
import { COMPOUND_FAULTS, type Fault, SIMPLE_FAULTS, unblock } from "./fault-kinds.ts";
import type { Host } from "./network.ts";
import { probeMember, SECRET } from "./oracle.ts";
import { type Effect, judge } from "./verdict.ts";

/** These limits only turn a hang into a failure. */
const STATUS_TIMEOUT_MS = 60_000;
const SETTLE_TIMEOUT_MS = 90_000;

const FAULTS = { ...SIMPLE_FAULTS, ...COMPOUND_FAULTS };
export const FAULT_KINDS: readonly string[] = Object.keys(FAULTS);

export interface FaultOptions {
  readonly seed: number;
  /** Each kind occurs once before any is repeated. */
  readonly rounds: number;
  readonly kinds: readonly string[];
  /** Prints every output of `status`. */
  readonly isVerbose: boolean;
}

interface Query {
  readonly caller: Caller;
  readonly endpoints: readonly Host[];
}

type Log = (line: string) => void;

function describeQuery({ caller, endpoints }: Query): string {
  const names = endpoints.map(({ name }) => name).join(",");
  return `${caller.user} (${caller.usesPassword ? "password" : "certificate"}) at ${names}`;
}

async function runStatus({ tlsDir }: FaultCluster, { caller, endpoints }: Query) {
  const [program = "", ...args] = [
    ...launcher("kvorumctl"),
    "status",
    `--endpoints=${endpoints.map(({ clientUrl }) => clientUrl).join(",")}`,
    "--cacert=ca.pem",
    `--cert=${caller.certificate}.pem`,
    `--key=${caller.certificate}-key.pem`,
    ...(caller.usesPassword ? [`--user=${caller.user}:${PASSWORD}`] : []),
  ];
  const env = minimalEnv({ KVORUMCTL_CONTEXTS: join(tlsDir, "no-contexts.json") });
  const options = { env, cwd: tlsDir, timeoutMs: STATUS_TIMEOUT_MS };
  const { code, stdout, stderr } = await runCommand(program, args, options).catch((error: Error) =>
    Promise.reject(new PermanentError(error.message)),
  );
  return { code, output: stdout + stderr };
}

/** Samples until the diagnosis is complete, and fails at the first violation. Resolves to the last sample's text. */
function check(cluster: FaultCluster, effects: readonly Effect[], query: Query): Promise<string> {
  const { hosts, tlsDir } = cluster;
  const probe = () => Promise.all(hosts.map((host) => probeMember(host, query.caller, tlsDir)));
  const sample = async (): Promise<string> => {
    const before = await probe();
    const { code, output } = await runStatus(cluster, query);
    const after = await probe();
    const isFailing = hosts.some((_, i) => before[i] !== undefined && after[i] !== undefined);
    const observed = { nodes: hosts, endpoints: query.endpoints, code, output, isFailing };
    const { violations, pending } = judge(effects, observed, SECRET);
    const clients = hosts.map(
      ({ name }, i) => `client of ${name}: ${before[i] ?? "ok"}, then ${after[i] ?? "ok"}`,
    );
    const text = [`${describeQuery(query)}: exit ${code}`, ...clients, output].join("\n");
    if (violations.length > 0) throw new PermanentError(`status ${violations.join("; ")}\n${text}`);
    if (pending.length > 0) throw new Error(`status ${pending.join("; ")}\n${text}`);
    if (effects.length === 0 && after.some(Boolean)) throw new Error(`a client fails\n${text}`);
    return text;
  };
  const description = effects.length === 0 ? "recovery" : "the diagnosis";
  return waitFor(sample, description, { timeoutMs: SETTLE_TIMEOUT_MS });
}

function shuffle<T>(items: readonly T[], random: Random): T[] {
  const left = [...items];
  return items.map(() => left.splice(left.indexOf(random.pick(left)), 1)[0]!);
}

/** The seed picks members by role, because it does not determine who wins an election. */
async function inject(cluster: FaultCluster, kind: string, random: Random, log: Log) {
  const leader = await cluster.leader();
  const [a, b, c] = shuffle([leader, ...cluster.others(leader)], random) as [Host, Host, Host];
  const isPair = kind in SIMPLE_FAULTS && random.pick([true, false]);
  const second = random.pick(Object.keys(SIMPLE_FAULTS));
  const steps = [
    { name: kind, host: a, peer: random.pick([b, c]) },
    ...(isPair ? [{ name: second, host: b, peer: random.pick([a, c]) }] : []),
  ];
  const faults: Fault[] = [];
  for (const { name, host, peer } of steps) {
    const action = random.pick(["drop", "reject"] as const);
    const roles = `leader ${leader.name}, signer ${cluster.signer.name}`;
    log(`  ${name}: member ${host.name}, peer ${peer.name}, ${action} (${roles})`);
    faults.push(await FAULTS[name]!({ cluster, host, peer, leader, action }));
  }
  return faults;
}

export async function runFaults(options: FaultOptions, log: Log): Promise<void> {
  const { seed, rounds, kinds, isVerbose } = options;
  const random = new Random(seed);
  const cluster = await FaultCluster.create();
  const deck: string[] = [];
  for (let round = 1; round <= rounds; round++) {
    if (deck.length === 0) deck.push(...shuffle(kinds, random));
    const kind = deck.pop()!;
    const queries = [CALLERS.certificate, CALLERS.password].map((callers) => ({
      caller: random.pick(callers),
      endpoints: random.pick([cluster.hosts, [random.pick(cluster.hosts)]]),
    }));
    const checkAll = (effects: readonly Effect[]) =>
      Promise.all(queries.map((query) => check(cluster, effects, query)));
    log(`seed ${seed}, round ${round}: ${queries.map(describeQuery).join(" and ")}`);
    try {
      const faults = await inject(cluster, kind, random, log);
      const samples = await checkAll(faults);
      if (isVerbose) log(samples.join("\n"));
      await unblock(cluster);
      for (const { heal } of faults) await heal?.();
      await checkAll([]);
      for (const { reset } of faults) await reset?.();
    } catch (error) {
      for (const { name, member } of cluster.hosts) log(`--- ${name}\n${member?.logTail(25)}`);
      throw new Error(`seed ${seed}, round ${round} (${kind}) failed`, { cause: error });
    }
  }
  log(`seed ${seed}: status was right in all ${rounds} rounds`);
}
