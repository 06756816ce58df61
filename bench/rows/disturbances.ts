/**
 * Measures how maintenance operations affect a steady load of 500 puts/s with 50 watchers. Reports p99 put
 * latency without interference, and during a large range read, a compaction of a million revisions, a
 * defragmentation, a backup and a member join. The goal is relative to the same server's undisturbed p99. A
 * control run shows the host's contribution: other processes keep the CPUs busy but send no requests.
 *
 * For Kvorum, also measures the longest event-loop stall. For both servers, counts faults: leader changes,
 * rejected puts and lost acknowledged puts.
 */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { Cluster } from "../../test/harness/cluster.ts";
import type { ServerKind } from "../../test/harness/server-kind.ts";
import { makeRamDiskDir, keepCpusBusy } from "../scheduling.ts";
import { backgroundEtcdctl, fill } from "../setup.ts";
import { joinAndLeave } from "../join.ts";
import { type Metric, SERVER_KINDS, type RunConfig, type Benchmark } from "../benchmark.ts";
import { withStallProbe, stallsSince } from "../stalls.ts";
import { percentile } from "../statistics.ts";
import { STEADY_RATE, STEADY_WATCHERS, SteadyPuts } from "../steady-puts.ts";

const KEYS = 200_000;
const VALUE_BYTES = 256;
const COMPACTED_REVISIONS = 1_000_000;
const READ_KEYS = 100_000;
const LEAD_IN_MS = 1000;

interface Disturbance {
  readonly name: string;
  /** A control run has no goal and serves only for comparison. */
  readonly isControl?: boolean;
  /** Prepares the store before the measurement. */
  readonly prepare?: (cluster: Cluster) => Promise<void>;
  /** Runs concurrently with the puts, either once or repeatedly until the run ends. */
  readonly disturb?: (cluster: Cluster, seconds: number) => Promise<void>;
  readonly isRepeated?: boolean;
}

const QUIET = "quiet";

const DISTURBANCES: readonly Disturbance[] = [
  { name: QUIET, isControl: true },
  {
    name: "all CPUs busy (control)",
    isControl: true,
    disturb: (_cluster, seconds) => keepCpusBusy(seconds * 1000),
  },
  {
    name: "ranges of 100 k keys",
    disturb: async ({ endpoints }) => {
      const flags = ["--prefix", `--limit=${READ_KEYS}`, "--write-out=simple"];
      await backgroundEtcdctl(endpoints, "get", "", ...flags);
    },
    isRepeated: true,
  },
  {
    name: "compaction of 1 M revisions",
    prepare: (cluster) =>
      fill(cluster, { keys: KEYS, puts: COMPACTED_REVISIONS, valueBytes: VALUE_BYTES }),
    disturb: async (cluster) => {
      const { revision } = await cluster.statusOf(cluster.member(0));
      await backgroundEtcdctl(cluster.endpoints, "compaction", String(revision), "--physical");
    },
  },
  {
    name: "defragment",
    disturb: async ({ endpoints }) => void (await backgroundEtcdctl(endpoints, "defrag")),
    isRepeated: true,
  },
  {
    name: "snapshot save",
    disturb: async ({ endpoints }) => {
      const dir = makeRamDiskDir();
      try {
        await backgroundEtcdctl(endpoints, "snapshot", "save", join(dir, "backup.db"));
      } finally {
        rmSync(dir, { recursive: true });
      }
    },
    isRepeated: true,
  },
  { name: "member join", disturb: joinAndLeave, isRepeated: true },
];

interface Measurement {
  readonly latenciesMs: readonly number[];
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly slowestMs: number;
  readonly stallMs: number;
  readonly lateMs: number;
  /** Total of rejected puts, lost puts, watchers that missed events, and elections. */
  readonly faults: number;
}

async function start(kind: ServerKind): Promise<Cluster> {
  const flags = {
    "quota-backend-bytes": String(8 * 1024 ** 3),
    // With this check, a new member cannot be removed for five seconds, during which the benchmark would measure a
    // two-member cluster.
    "strict-reconfig-check": "false",
  };
  const cluster = await Cluster.create({ size: 1, kind, flags });
  if (kind === "kvorum") withStallProbe(cluster, cluster.member(0));
  await cluster.startAll();
  await fill(cluster, { keys: KEYS, puts: KEYS, valueBytes: VALUE_BYTES });
  return cluster;
}

async function getTerm(cluster: Cluster): Promise<number> {
  const status = await cluster.clientOf(cluster.member(0)).maintenance.status();
  return Number(status.raftTerm);
}

async function measure(
  cluster: Cluster,
  { prepare, disturb, isRepeated = false }: Disturbance,
  seconds: number,
): Promise<Measurement> {
  await prepare?.(cluster);
  const term = await getTerm(cluster);
  const member = cluster.member(0);
  const puts = await SteadyPuts.start(cluster.endpoints);
  await sleep(LEAD_IN_MS);
  const sinceMs = Date.now();
  const isTimeUp = (): boolean => Date.now() - sinceMs >= seconds * 1000;
  do await disturb?.(cluster, seconds);
  while (isRepeated && !isTimeUp());
  while (!isTimeUp()) await sleep(100);
  const { cpuMs: stallMs, wallMs: lateMs } = stallsSince(member, sinceMs);
  const { failed, lost, latenciesMs, p50Ms, p99Ms, slowestMs } = await puts.stop();
  const faults = failed + lost + (await getTerm(cluster)) - term;
  return { latenciesMs, p50Ms, p99Ms, slowestMs, stallMs, lateMs, faults };
}

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

type Measurements = Map<string, Record<ServerKind, Measurement[]>>;

/** Computes p99 over the puts of all runs, because only about 30 puts determine the p99 of a single run. */
function p99Metrics(results: Measurements): Metric[] {
  const goals = [{ of: "value", atMost: 2, comparedWith: "base" } as const];
  const perServer = <T>(name: string, compute: (runs: readonly Measurement[]) => T) => {
    const { etcd, kvorum } = results.get(name)!;
    return { etcd: compute(etcd), kvorum: compute(kvorum) };
  };
  const p99 = (runs: readonly Measurement[]): number =>
    percentile(
      runs.flatMap((run) => run.latenciesMs),
      0.99,
    );
  const base = perServer(QUIET, (runs) => [{ value: p99(runs) }]);
  return DISTURBANCES.map(({ name, isControl = false }) => {
    const title = `p99 latency at ${STEADY_RATE} puts/s, ${STEADY_WATCHERS} watchers: ${name}`;
    const samples = perServer(name, (runs) =>
      runs.map(({ p99Ms, p50Ms }) => ({ value: p99Ms, p50Ms })),
    );
    const metric = { title, unit: "ms", samples, pooled: perServer(name, p99) };
    return isControl
      ? { ...metric, goals: [] }
      : { ...metric, goals, base, baseName: "when quiet" };
  });
}

function stallMetrics(results: Measurements): Metric[] {
  return [...results].map(([name, { kvorum }]) => ({
    title: `… longest event-loop stall: ${name}`,
    unit: "ms",
    goals: [{ of: "value", atMost: 50, comparedWith: "unit" }],
    samples: { etcd: [], kvorum: kvorum.map(({ stallMs }) => ({ value: stallMs })) },
  }));
}

function faultMetric(results: Measurements): Metric {
  const samplesFor = (kind: ServerKind) =>
    [...results.values()].flatMap((byServer) =>
      byServer[kind].map(({ faults }) => ({ value: faults })),
    );
  return {
    title: "… leader changes, rejected or lost puts, watchers with missed events",
    unit: "",
    goals: [{ of: "value", atMost: 0, comparedWith: "unit" }],
    samples: { etcd: samplesFor("etcd"), kvorum: samplesFor("kvorum") },
  };
}

export const disturbancesBenchmark: Benchmark = {
  name: "disturbances",
  isSlow: true,
  async run(config: RunConfig): Promise<Metric[]> {
    const results: Measurements = new Map(
      DISTURBANCES.map(({ name }) => [name, { etcd: [], kvorum: [] }]),
    );
    const clusters = new Map<ServerKind, Cluster>();
    try {
      for (const kind of SERVER_KINDS) clusters.set(kind, await start(kind));
      for (let round = 0; round < config.runs; round++) {
        for (const disturbance of DISTURBANCES) {
          for (const [kind, cluster] of clusters) {
            const measured = await measure(cluster, disturbance, config.seconds);
            results.get(disturbance.name)![kind].push(measured);
            const { latenciesMs, ...summary } = measured;
            console.error(`${kind}, ${disturbance.name}:`, latenciesMs.length, summary);
          }
        }
      }
    } finally {
      for (const cluster of clusters.values()) {
        await cluster.dispose();
        rmSync(cluster.dir, { recursive: true, force: true });
      }
    }
    return [...p99Metrics(results), ...stallMetrics(results), faultMetric(results)];
  },
};
