/** A benchmark that runs the same load generator against both servers. */
import { alternateWorkloads } from "./alternate-runs.ts";
import {
  type Benchmark,
  type Goal,
  type Metric,
  ROCKSDB_GOAL,
  type RunConfig,
  type Sample,
} from "./benchmark.ts";
import type { Load } from "./load.ts";
import { loadWorkload } from "./measure.ts";
import { startPlain, type StartTarget, type Target, withTargets } from "./target.ts";

export interface LoadBenchmarkOptions extends Pick<Benchmark, "isSlow" | "fullConfig"> {
  readonly name: string;
  readonly title: string;
  /** Starts the cluster. Default: one member without TLS. */
  readonly start?: StartTarget;
  /** True to also measure Kvorum on RocksDB. `start` must pass on its flags. */
  readonly comparesEngines?: boolean;
  /** True to also report the time of Kvorum's busiest main thread, which limits its throughput on any number of cores. */
  readonly reportsCeiling?: boolean;
  readonly load: Load;
  readonly goals: readonly Goal[];
  readonly unit?: string;
  /** Number of operations in the first warm-up run, before the throughput is known. */
  readonly warmUp?: number;
  /** The number of events that one operation causes. The sample's `value` counts events. */
  readonly eventsPerOperation?: number;
  /** True if the load generator does not report per-operation latencies. */
  readonly withoutLatency?: boolean;
  readonly prepare?: (target: Target) => Promise<void>;
}

const DEFAULT_WARM_UP = 30_000;
/** Limits the data that the runs put without compaction, so that it fits the quota and the disk at any throughput. */
const BYTES_PUT_MAX = 3 * 1024 ** 3;

export function createLoadBenchmark(options: LoadBenchmarkOptions): Benchmark {
  const { name, title, load, isSlow, fullConfig, comparesEngines = false } = options;
  const { unit = "op/s", warmUp: initial = DEFAULT_WARM_UP } = options;
  const start: StartTarget = options.start ?? ((kind) => startPlain(kind));
  const goals = [...options.goals, ...(comparesEngines ? [ROCKSDB_GOAL] : [])];
  const max = BYTES_PUT_MAX / (load.bytesPerPut ?? 1);
  const measure = async (targets: readonly Target[], config: RunConfig) => {
    for (const target of targets) await options.prepare?.(target);
    const workloads = targets.map((target) => loadWorkload(target, load));
    const runs = await alternateWorkloads(workloads, config, { initial, max });
    const [etcd = [], kvorum = [], rocksdb] = runs.map((samples) =>
      samples.map((sample) => toPerEventSample(sample, options)),
    );
    const metric = { title, unit, goals, samples: { etcd, kvorum }, rocksdb };
    return [metric, ...(options.reportsCeiling ? describeCeiling(kvorum) : [])];
  };
  const run = (config: RunConfig) =>
    withTargets(start, (targets) => measure(targets, config), comparesEngines ? start : undefined);
  return { name, isSlow, fullConfig, run };
}

function describeCeiling(samples: readonly Sample[]): Metric[] {
  const describe = (title: string, unit: string, toValue: (micros: number) => number): Metric => {
    const kvorum = samples.map(({ mainThreadMicros }) => ({ value: toValue(mainThreadMicros!) }));
    return { title, unit, goals: [], samples: { etcd: [], kvorum } };
  };
  return [
    describe("… the busiest member's main thread, per request", "µs", (micros) => micros),
    describe("… the ceiling that follows (calculated)", "op/s", (micros) => 1e6 / micros),
  ];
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
