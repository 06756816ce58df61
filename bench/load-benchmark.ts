/**
 * A benchmark that runs the same load against both servers. Both are started and warmed up, and their runs alternate so
 * that other activity on the host affects them equally. The idle server's overhead is negligible.
 */
import { Cluster } from "../test/harness/cluster.ts";
import type { ServerKind } from "../test/harness/server-kind.ts";
import { type Load, runLoad } from "./load.ts";
import { cpuSeconds, exitedChildrenCpuSeconds, peakMiB, resetPeak } from "./process-usage.ts";
import {
  type Goal,
  SERVER_KINDS,
  emptySamples,
  type RunConfig,
  type Benchmark,
  type Sample,
} from "./benchmark.ts";

export interface LoadBenchmarkOptions {
  readonly name: string;
  readonly title: string;
  readonly members?: number;
  readonly load: Load;
  readonly goals: readonly Goal[];
  readonly unit?: string;
  /** Number of warm-up operations. Their throughput determines the number of operations per run. */
  readonly warmUp?: number;
  /** The number of events that one operation causes. The sample's `value` counts events. */
  readonly eventsPerOperation?: number;
  /** True if the load generator does not report per-operation latencies. */
  readonly withoutLatency?: boolean;
  readonly prepare?: (endpoints: string) => Promise<void>;
}

interface Target {
  readonly cluster: Cluster;
  readonly total: number;
}

const DEFAULT_WARM_UP = 30_000;
const FLAGS = { "quota-backend-bytes": String(8 * 1024 ** 3) };

export function createLoadBenchmark(options: LoadBenchmarkOptions): Benchmark {
  const { name, title, goals, load, unit = "op/s" } = options;
  const run = async (config: RunConfig) => {
    const samples = emptySamples();
    const targets = new Map<ServerKind, Target>();
    try {
      for (const kind of SERVER_KINDS) targets.set(kind, await warmUp(kind, options, config));
      for (let round = 0; round < config.runs; round++) {
        for (const [kind, { cluster, total }] of targets) {
          samples[kind].push(toPerEventSample(await measureLoad(cluster, load, total), options));
        }
      }
    } finally {
      for (const { cluster } of targets.values()) await cluster.dispose();
    }
    return [{ title, unit, goals, samples }];
  };
  return { name, run };
}

async function warmUp(
  kind: ServerKind,
  options: LoadBenchmarkOptions,
  config: RunConfig,
): Promise<Target> {
  const { members: size = 1, load, warmUp: operations = DEFAULT_WARM_UP } = options;
  const cluster = await Cluster.start({ size, kind, flags: FLAGS });
  await options.prepare?.(cluster.endpoints);
  await runLoad(load, cluster.endpoints, operations);
  const half = Math.ceil(operations / 2);
  const { seconds } = await runLoad(load, cluster.endpoints, half);
  return { cluster, total: Math.ceil((half / seconds) * config.seconds) };
}

/** Runs the load once against a cluster and measures throughput, latency, CPU time and memory. */
export async function measureLoad(cluster: Cluster, load: Load, total: number): Promise<Sample> {
  const pids = cluster.members.map((member) => member.pid);
  resetPeak(pids);
  const before = cpuSeconds(pids);
  const loadBefore = exitedChildrenCpuSeconds();
  const { operations, seconds, p50Ms, p99Ms } = await runLoad(load, cluster.endpoints, total);
  return {
    value: operations / seconds,
    cpuMicros: ((cpuSeconds(pids) - before) * 1e6) / total,
    loadCpuMicros: ((exitedChildrenCpuSeconds() - loadBefore) * 1e6) / total,
    peakMiB: peakMiB(pids),
    p50Ms,
    p99Ms,
  };
}

/** Converts CPU costs from per operation to per event, and drops latencies that are not per operation. */
function toPerEventSample(
  { p50Ms, p99Ms, ...sample }: Sample,
  { withoutLatency = false, eventsPerOperation = 1 }: LoadBenchmarkOptions,
): Sample {
  return {
    ...sample,
    cpuMicros: (sample.cpuMicros ?? 0) / eventsPerOperation,
    loadCpuMicros: (sample.loadCpuMicros ?? 0) / eventsPerOperation,
    ...(withoutLatency || p50Ms === undefined || p99Ms === undefined ? {} : { p50Ms, p99Ms }),
  };
}
