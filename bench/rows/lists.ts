/** Benchmarks large responses: lists of 10,000 keys, and a Kubernetes-like request mix. */
import { Cluster } from "../../test/harness/cluster.ts";
import { goTools } from "../../test/harness/go-tools.ts";
import { runCommand } from "../../test/harness/run-command.ts";
import type { ServerKind } from "../../test/harness/server-kind.ts";
import { createLoadBenchmark, measureLoad } from "../load-benchmark.ts";
import type { Load } from "../load.ts";
import {
  type Metric,
  type Goal,
  SERVER_KINDS,
  emptySamples,
  type RunConfig,
  type Benchmark,
} from "../benchmark.ts";

const KEYS = 10_000;
const PAGE_KEYS = 500;
/** Number of warm-up lists. Both servers speed up over their first few lists. */
const WARM_UP = 10;
/**
 * A run makes this many list requests per second of `RunConfig.seconds`. The rate is low enough for the slowest
 * benchmark.
 */
const LISTS_PER_SECOND = 3;
const FILL_TIMEOUT_MS = 300_000;

const GOALS: readonly Goal[] = [
  { of: "value", atMost: 1 },
  { of: "cpuMicros", atMost: 1 },
];

function list(page: number): Load {
  const args = (total: number) => ["list", `--page=${page}`, `--keys=${KEYS}`, `--total=${total}`];
  return { tool: "load", conns: 1, clients: 1, args };
}

async function fill(endpoints: string, valueBytes: number): Promise<void> {
  const tools = await goTools("load");
  if (tools.skip !== false) throw new Error(tools.skip);
  const flags = [`--endpoints=${endpoints}`, `--keys=${KEYS}`, `--value-bytes=${valueBytes}`];
  const result = await runCommand(tools.path.load, ["fill", "--clients=50", ...flags], {
    timeoutMs: FILL_TIMEOUT_MS,
  });
  if (result.code !== 0) throw new Error(`load fill failed:\n${result.stderr}`);
}

async function start(kind: ServerKind, valueBytes: number): Promise<Cluster> {
  const cluster = await Cluster.start({ size: 1, kind });
  await fill(cluster.endpoints, valueBytes);
  return cluster;
}

function createListBenchmark(valueBytes: number): Benchmark {
  const size = `${valueBytes / 1024} KiB`;
  const run = async ({ runs, seconds }: RunConfig): Promise<Metric[]> => {
    const modes = [
      {
        title: `list latency, 10 k keys × ${size}, streamed`,
        load: list(0),
        samples: emptySamples(),
      },
      { title: "… in pages of 500", load: list(PAGE_KEYS), samples: emptySamples() },
    ];
    const clusters = new Map<ServerKind, Cluster>();
    try {
      for (const kind of SERVER_KINDS) clusters.set(kind, await start(kind, valueBytes));
      for (const { load, samples } of modes) {
        for (const cluster of clusters.values()) await measureLoad(cluster, load, WARM_UP);
        for (let round = 0; round < runs; round++) {
          for (const [kind, cluster] of clusters) {
            const sample = await measureLoad(cluster, load, seconds * LISTS_PER_SECOND);
            samples[kind].push({ ...sample, value: sample.p50Ms ?? Number.NaN });
          }
        }
      }
    } finally {
      for (const cluster of clusters.values()) await cluster.dispose();
    }
    return modes.map(({ title, samples }) => ({ title, unit: "ms", goals: GOALS, samples }));
  };
  return { name: `lists-${valueBytes / 1024}k`, run };
}

export const listBenchmarks: readonly Benchmark[] = [1024, 10_240].map(createListBenchmark);

/**
 * Out of every 50 operations, 47 are compare-and-swap updates, one lists a page of 500 keys, one streams 500
 * keys, and one grants a lease. Each of the 50 prefixes has ten watchers.
 */
const kubernetes: Load = {
  tool: "load",
  conns: 20,
  clients: 20,
  args: (total) => ["mix", "--watchers=500", `--keys=${KEYS}`, `--total=${total}`],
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
  prepare: (endpoints) => fill(endpoints, 1024),
});
