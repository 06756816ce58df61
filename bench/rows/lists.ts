/** Benchmarks large responses: lists of 300 MB, and a Kubernetes-like request mix. */
import { alternateRuns } from "../alternate-runs.ts";
import {
  type Benchmark,
  emptySamples,
  type Goal,
  type Metric,
  type RunConfig,
  type Sample,
  type Samples,
} from "../benchmark.ts";
import { createLoadBenchmark } from "../load-benchmark.ts";
import type { Load } from "../load.ts";
import { loadWorkload, measure, restart } from "../measure.ts";
import { fillListedKeys } from "../setup.ts";
import { startPlain, startSecure, type Target, withTargets } from "../target.ts";

const PAGE_KEYS = 500;
const RESTARTS_MAX = 3;
const SMALL_KEYS = 200_000;
const MIX_KEYS = 10_000;

const GOALS: readonly Goal[] = [
  { of: "value", atMost: 1 },
  { of: "cpuMicros", atMost: 1 },
];

interface ListOptions {
  readonly name: string;
  readonly keys: number;
  readonly valueKiB: number;
  readonly isSecure?: boolean;
}

function list(keys: number, page: number): Load {
  const args = (total: number) => ["list", `--page=${page}`, `--keys=${keys}`, `--total=${total}`];
  return { tool: "load", conns: 1, clients: 1, args, isReadOnly: true };
}

async function measureFirstLists(
  targets: readonly Target[],
  load: Load,
  runs: number,
): Promise<Samples> {
  const samples = emptySamples();
  for (let round = 0; round < Math.min(runs, RESTARTS_MAX); round++) {
    for (const target of targets) {
      const { cluster } = target;
      await restart(cluster);
      samples[cluster.kind].push(await measure(loadWorkload(target, load), 1));
    }
  }
  return samples;
}

function toLatencyMetric(title: string, { etcd, kvorum }: Samples): Metric {
  const convert = ({ p50Ms = Number.NaN, ...sample }: Sample): Sample => ({
    ...sample,
    value: p50Ms,
  });
  const samples = { etcd: etcd.map(convert), kvorum: kvorum.map(convert) };
  return { title, unit: "ms", goals: GOALS, samples };
}

function createListBenchmark({ name, keys, valueKiB, isSecure = false }: ListOptions): Benchmark {
  const subject = `${keys / 1000} k × ${valueKiB} KiB, ${isSecure ? "3 members, mTLS" : "1 member"}`;
  const measureLists = async (targets: readonly Target[], config: RunConfig): Promise<Metric[]> => {
    for (const target of targets) await fillListedKeys(target, keys, valueKiB * 1024, "random");
    const repeat = (page: number): Promise<Samples> => {
      const workloads = targets.map((target) => loadWorkload(target, list(keys, page)));
      // The lists go to each member in turn, so every member gets the same number.
      const members = targets[0]!.cluster.members.length;
      return alternateRuns(workloads, config, { initial: members, multipleOf: members });
    };
    const first = await measureFirstLists(targets, list(keys, 0), config.runs);
    const metrics = [
      toLatencyMetric(`first streamed list, ${subject}`, first),
      toLatencyMetric(`repeated streamed list, ${subject}`, await repeat(0)),
    ];
    if (isSecure) return metrics;
    return [...metrics, toLatencyMetric(`… in pages of ${PAGE_KEYS}`, await repeat(PAGE_KEYS))];
  };
  return {
    name,
    isSlow: true,
    fullConfig: { runs: 3, seconds: 2 },
    run: (config) =>
      withTargets<Target, Metric[]>(isSecure ? startSecure : startPlain, (targets) =>
        measureLists(targets, config),
      ),
  };
}

export const secureListBenchmark: Benchmark = createListBenchmark({
  name: "secure-list",
  keys: 30_000,
  valueKiB: 10,
  isSecure: true,
});

function sorted(target: string): Load {
  const args = (total: number) => ["sorted", `--sort-by=${target}`, `--total=${total}`];
  return { tool: "load", conns: 1, clients: 1, args, isReadOnly: true };
}

async function measureSmallKeys(targets: readonly Target[], config: RunConfig): Promise<Metric[]> {
  for (const target of targets) await fillListedKeys(target, SMALL_KEYS, 100, "random");
  const metrics: Metric[] = [];
  for (const [title, load] of [
    [`unary list, ${SMALL_KEYS / 1000} k × 100 B, 1 member`, list(SMALL_KEYS, SMALL_KEYS)],
    ["… sorted by modification revision, with a limit of 10", sorted("MOD")],
    ["… sorted by value, with a limit of 10", sorted("VALUE")],
  ] as const) {
    const workloads = targets.map((target) => loadWorkload(target, load));
    metrics.push(toLatencyMetric(title, await alternateRuns(workloads, config, { initial: 2 })));
  }
  return metrics;
}

export const listBenchmarks: readonly Benchmark[] = [
  {
    name: "list-small-keys",
    isSlow: true,
    fullConfig: { runs: 3, seconds: 2 },
    run: (config) => withTargets(startPlain, (targets) => measureSmallKeys(targets, config)),
  },
  createListBenchmark({ name: "list-300k-1k", keys: 300_000, valueKiB: 1 }),
  createListBenchmark({ name: "list-30k-10k", keys: 30_000, valueKiB: 10 }),
];

/**
 * Out of every 50 operations, 47 are compare-and-swap updates, one lists a page of 500 keys, one streams 500
 * keys, and one grants a lease. Each of the 50 prefixes has ten watchers.
 */
const kubernetes: Load = {
  tool: "load",
  conns: 20,
  clients: 20,
  args: (total) => ["mix", "--watchers=500", `--keys=${MIX_KEYS}`, `--total=${total}`],
};

export const kubernetesBenchmark: Benchmark = createLoadBenchmark({
  name: "kubernetes",
  title: "Kubernetes mix: lists, watches, conditional updates, leases",
  load: kubernetes,
  goals: [
    { of: "value", atLeast: 1 },
    { of: "cpuMicros", atMost: 1 },
  ],
  warmUp: 5000,
  prepare: (target) => fillListedKeys(target, MIX_KEYS, 1024, "pattern"),
});
