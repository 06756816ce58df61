/** Reads, puts, a member's catch-up and `snapshot save` with a delay between the members. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { Cluster } from "../../test/harness/cluster.ts";
import { goTools } from "../../test/harness/go-tools.ts";
import type { LinkShape } from "../../test/harness/link-relay.ts";
import type { Member } from "../../test/harness/member.ts";
import { minimalEnv, runCommand } from "../../test/harness/run-command.ts";
import { launcher, type ServerKind } from "../../test/harness/server-kind.ts";
import {
  type Benchmark,
  emptySamples,
  type Goal,
  type Metric,
  type RunConfig,
  SERVER_KINDS,
} from "../benchmark.ts";
import { Links } from "../links.ts";
import { benchmarkToolLoad, type Load, runLoad } from "../load.ts";
import { settle } from "../measure.ts";
import { disposeTarget, type Target, withTargets } from "../target.ts";

const DELAYS_MS = [2, 60];
/** On shorter links, CPU time hides the round trips that the goals are about. */
const GOALS_FROM_MS = 20;
/** The default election timeout suits round trips up to this. etcd's guide asks for ten times a longer one. */
const UNTUNED_DELAY_MS = 100;
const MISSED_PUTS = 25_000;
const VALUE_BYTES = 4096;
/** Linux's default `net.ipv4.tcp_wmem` limits a connection to at most this much per round trip. A relay has no such limit. */
const SEND_BUFFER_BYTES = 4 * 1024 * 1024;
const COMMAND_TIMEOUT_MS = 600_000;

const range = (clients: number): Load =>
  benchmarkToolLoad(clients, clients, "range", "key", "--consistency=l");
const put = (conns: number, clients: number): Load =>
  benchmarkToolLoad(
    conns,
    clients,
    "put",
    "--key-size=16",
    "--val-size=256",
    "--key-space-size=1000",
  );

const REQUESTS = [
  { title: "linearizable get, 1 client on a follower", load: range(1), atMost: 0.55 },
  { title: "linearizable get, 20 clients on a follower", load: range(20), atMost: 0.35 },
  { title: "put 256 B, 1 client on a follower", load: put(1, 1), atMost: 1.05 },
  {
    title: "put 256 B, 20 clients on the leader",
    load: put(20, 20),
    atMost: 1.05,
    isOnLeader: true,
  },
];

const FILL: Load = {
  tool: "load",
  conns: 1,
  clients: 500,
  args: (total) => ["fill", `--keys=${total}`, `--value-bytes=${VALUE_BYTES}`, "--values=random"],
};

interface DistantTarget extends Target {
  readonly links: Links;
}

/** Every member is reached through its own relay, so each connection between two members is delayed once. */
async function startDistant(kind: ServerKind, shape: LinkShape): Promise<DistantTarget> {
  const heartbeatMs = Math.max(UNTUNED_DELAY_MS, shape.roundTripMs);
  const flags = {
    "heartbeat-interval": `${heartbeatMs}`,
    "election-timeout": `${10 * heartbeatMs}`,
  };
  const cluster = await Cluster.create({ size: 3, kind, flags });
  const { members } = cluster;
  const ports = members.flatMap(({ peerPort, clientPort }) => [peerPort, clientPort]);
  const links = await Links.start(ports, shape);
  const urlOf = ({ peerPort }: Member): string => `http://${links.endpointOf(peerPort)}`;
  const initial = members.map((member) => `${member.name}=${urlOf(member)}`).join(",");
  for (const member of members) {
    member.flags["initial-advertise-peer-urls"] = urlOf(member);
    member.flags["initial-cluster"] = initial;
  }
  await cluster.startAll();
  return { cluster, links, close: () => links.close() };
}

async function findFollower(cluster: Cluster): Promise<Member> {
  const leader = await cluster.leader();
  return cluster.members.find((member) => member !== leader)!;
}

function describeLink({ roundTripMs, bitsPerSecond }: LinkShape): string {
  return `${roundTripMs} ms${bitsPerSecond === undefined ? "" : `, ${bitsPerSecond / 1e6} Mbit/s`}`;
}

function goalsAt({ roundTripMs }: LinkShape, atMost: number): Goal[] {
  return roundTripMs >= GOALS_FROM_MS ? [{ of: "value", atMost }] : [];
}

async function measureRequests(
  targets: readonly Target[],
  shape: LinkShape,
  { runs, seconds }: RunConfig,
): Promise<Metric[]> {
  const metrics: Metric[] = [];
  // A request takes about two round trips, and a few milliseconds on the members.
  const perClient = Math.max(10, Math.round((seconds * 1000) / (2 * shape.roundTripMs + 3)));
  for (const { title, load, atMost, isOnLeader = false } of REQUESTS) {
    const samples = emptySamples();
    // The first round is the warm-up.
    for (let round = 0; round <= runs; round++) {
      for (const { cluster } of targets) {
        const { endpoint } = await (isOnLeader ? cluster.leader() : findFollower(cluster));
        const { p50Ms, p99Ms } = await runLoad(load, endpoint, perClient * load.clients);
        if (round > 0) samples[cluster.kind].push({ value: p50Ms, p99Ms });
      }
    }
    const goals = goalsAt(shape, atMost);
    const fullTitle = `${describeLink(shape)}: ${title}, p50`;
    metrics.push({ title: fullTitle, unit: "ms", isMedian: true, goals, samples });
  }
  return metrics;
}

/** Resolves to the seconds that the command took. */
async function timeCommand([program = "", ...args]: readonly string[]): Promise<number> {
  const startMs = performance.now();
  const options = { env: minimalEnv(), timeoutMs: COMMAND_TIMEOUT_MS };
  const { code, stderr } = await runCommand(program, args, options);
  if (code !== 0) throw new Error(`${program} ${args.join(" ")}: ${stderr}`);
  return (performance.now() - startMs) / 1000;
}

async function timeCatchUp(cluster: Cluster, loadPath: string): Promise<number> {
  const follower = await findFollower(cluster);
  await follower.stop();
  await runLoad(FILL, (await cluster.leader()).endpoint, MISSED_PUTS);
  await settle(cluster);
  follower.spawn();
  return timeCommand([loadPath, "first-read", `--endpoints=${follower.endpoint}`]);
}

async function timeSave(
  { cluster, links }: DistantTarget,
  ctl: readonly string[],
): Promise<number> {
  await settle(cluster);
  const endpoint = links.endpointOf((await cluster.leader()).clientPort);
  const file = join(cluster.dir, "snapshot.db");
  const seconds = await timeCommand([...ctl, `--endpoints=${endpoint}`, "snapshot", "save", file]);
  rmSync(file);
  return seconds;
}

interface Transfers {
  readonly link: string;
  readonly shape: LinkShape;
  readonly goals: Goal[];
}

/** On a long link, transfers run with the kernel's default socket buffers, and again as if those had no limit. */
function planTransfers(shape: LinkShape): Transfers[] {
  const [link, goals] = [describeLink(shape), goalsAt(shape, 1.05)];
  const bitsPerSecond = (SEND_BUFFER_BYTES * 8_000) / shape.roundTripMs;
  const isLimited = goals.length > 0 && bitsPerSecond < (shape.bitsPerSecond ?? Infinity);
  if (!isLimited) return [{ link, shape, goals }];
  return [
    { link: `${link}, default socket buffers`, shape: { ...shape, bitsPerSecond }, goals },
    { link: `${link}, unlimited socket buffers`, shape, goals },
  ];
}

/** Each run has a new cluster, so that all transfer the same amount. */
async function measureTransfers(
  { link, shape, goals }: Transfers,
  { runs }: RunConfig,
): Promise<Metric[]> {
  const tools = await goTools("load", "etcdctl");
  if (tools.skip !== false) throw new Error(tools.skip);
  const ctl = { etcd: [tools.path.etcdctl], kvorum: launcher("kvorumctl") };
  const [catchUps, saves] = [emptySamples(), emptySamples()];
  for (let round = 0; round < runs; round++) {
    for (const kind of SERVER_KINDS) {
      const target = await startDistant(kind, shape);
      try {
        catchUps[kind].push({ value: await timeCatchUp(target.cluster, tools.path.load) });
        saves[kind].push({ value: await timeSave(target, ctl[kind]) });
      } finally {
        await disposeTarget(target);
      }
    }
  }
  return [
    { title: `${link}: a follower catches up on 100 MB`, unit: "s", goals, samples: catchUps },
    { title: `${link}: snapshot save of 100 MB`, unit: "s", goals, samples: saves },
  ];
}

async function run(config: RunConfig): Promise<Metric[]> {
  const { delaysMs = DELAYS_MS, megabits } = config;
  const bandwidth = megabits === undefined ? {} : { bitsPerSecond: megabits * 1e6 };
  const metrics: Metric[] = [];
  for (const roundTripMs of delaysMs) {
    const shape = { roundTripMs, ...bandwidth };
    const requests = await withTargets(
      (kind) => startDistant(kind, shape),
      (targets) => measureRequests(targets, shape, config),
    );
    metrics.push(...requests);
    for (const transfers of planTransfers(shape)) {
      metrics.push(...(await measureTransfers(transfers, config)));
    }
  }
  return metrics;
}

export const distanceBenchmark: Benchmark = {
  name: "distance",
  isSlow: true,
  fullConfig: { runs: 3, seconds: 2 },
  run,
};
