/** Request throughput benchmarks. Most use etcd's `benchmark` tool as the load generator. */
import { type LoadBenchmarkOptions, createLoadBenchmark } from "../load-benchmark.ts";
import { benchmarkToolLoad, type Load } from "../load.ts";
import type { Benchmark } from "../benchmark.ts";
import { runLoadOn, startPlain, type Target } from "../target.ts";

const KEY_FLAGS = ["--key-size=16", "--val-size=64", "--key-space-size=10000"];

function put(conns: number, clients: number): Load {
  return { ...benchmarkToolLoad(conns, clients, "put", ...KEY_FLAGS), bytesPerPut: 16 + 64 };
}

function range(consistency: "l" | "s"): Load {
  const args = (total: number) => [
    "range",
    "read",
    `--consistency=${consistency}`,
    `--total=${total}`,
  ];
  return { tool: "benchmark", conns: 100, clients: 1000, args, isReadOnly: true };
}

/** Writes the ten keys that the mixed load reads. */
async function prepareKeys(target: Target): Promise<void> {
  const load = benchmarkToolLoad(
    1,
    10,
    "put",
    "--key-space-size=10",
    "--sequential-keys",
    "--val-size=64",
  );
  await runLoadOn(target, load, 100);
}

const leaseGrant: Load = {
  tool: "load",
  conns: 100,
  clients: 1000,
  args: (total) => ["grant", `--total=${total}`],
};

/**
 * Ten streams with 100 watchers each, all on one key, so each put causes 1,000 events. The load generator
 * only counts the events and checks their order.
 */
const fanOut: Load = {
  tool: "load",
  conns: 10,
  clients: 100,
  args: (total) => ["fan-out", "--watchers=1000", `--total=${total}`],
};

/** The same load from etcd's `benchmark` tool, which spends more time per event than either server. */
const fanOutWithEtcdTool: Load = {
  tool: "benchmark",
  conns: 10,
  clients: 10,
  args: (total) => ["watch", "--streams=10", "--watch-per-stream=100", `--put-total=${total}`],
};

const atLeast = (ratio: number) => ({ of: "value", atLeast: ratio }) as const;
const cpuAtMost = (ratio: number) => ({ of: "cpuMicros", atMost: ratio }) as const;
/**
 * The memory goal is lenient because Kvorum uses less than 100 MB in these benchmarks, half of which is Node itself.
 */
const MEMORY_GOAL = { of: "peakMiB", atMost: 1.5 } as const;

const OPTIONS: readonly LoadBenchmarkOptions[] = [
  {
    name: "put-100x1000",
    title: "put, 1 member, 100 connections, 1000 clients",
    load: put(100, 1000),
    goals: [atLeast(2.2), cpuAtMost(0.25), { of: "p99Ms", atMost: 0.5 }, MEMORY_GOAL],
  },
  {
    name: "put-10x100",
    title: "put, 1 member, 10 connections, 100 clients",
    load: put(10, 100),
    goals: [atLeast(2), MEMORY_GOAL],
  },
  {
    name: "put-1x1",
    title: "put, 1 member, 1 client",
    load: put(1, 1),
    goals: [atLeast(1), MEMORY_GOAL],
    warmUp: 2000,
  },
  {
    name: "put-3-members",
    title: "put, 3 members, 100 connections, 1000 clients",
    start: (kind) => startPlain(kind, 3),
    load: put(100, 1000),
    goals: [atLeast(2), cpuAtMost(0.4), MEMORY_GOAL],
  },
  {
    name: "range-linearizable",
    title: "range of one key, linearizable",
    load: range("l"),
    goals: [atLeast(2.2), cpuAtMost(0.15), MEMORY_GOAL],
  },
  {
    name: "range-serializable",
    title: "range of one key, serializable",
    load: range("s"),
    goals: [atLeast(2.2), cpuAtMost(0.15), MEMORY_GOAL],
  },
  {
    name: "txn-mixed",
    title: "transactions, half reads half writes",
    load: benchmarkToolLoad(
      100,
      1000,
      "txn-mixed",
      "--key-space-size=10",
      "--limit=1",
      "--val-size=64",
    ),
    goals: [atLeast(2), MEMORY_GOAL],
    prepare: prepareKeys,
  },
  {
    name: "lease-grant",
    title: "lease grant",
    load: leaseGrant,
    goals: [atLeast(2), MEMORY_GOAL],
  },
  {
    name: "lease-keepalive",
    title: "lease keepalive, one stream per lease",
    load: benchmarkToolLoad(100, 1000, "lease-keepalive"),
    goals: [atLeast(2), MEMORY_GOAL],
  },
  {
    name: "watch-fan-out",
    title: "watch, 1000 watchers on one key",
    load: fanOut,
    goals: [atLeast(2), MEMORY_GOAL],
    unit: "events/s",
    eventsPerOperation: 1000,
    warmUp: 2000,
    withoutLatency: true,
  },
  {
    name: "watch-fan-out-benchmark",
    title: "… with etcd's client library and benchmark tool",
    load: fanOutWithEtcdTool,
    goals: [],
    unit: "events/s",
    eventsPerOperation: 1000,
    warmUp: 1000,
    withoutLatency: true,
  },
];

export const requestBenchmarks: readonly Benchmark[] = OPTIONS.map(createLoadBenchmark);
