/** A benchmark that runs the same load generator against both servers. */
import type { ServerKind } from "../test/harness/server-kind.ts";
import { alternateRuns } from "./alternate-runs.ts";
import type { Benchmark, Goal, RunConfig, Sample } from "./benchmark.ts";
import type { Load } from "./load.ts";
import { loadWorkload } from "./measure.ts";
import { startPlain, type Target, withTargets } from "./target.ts";

export interface LoadBenchmarkOptions extends Pick<Benchmark, "isSlow" | "fullConfig"> {
  readonly name: string;
  readonly title: string;
  /** Starts the cluster. Default: one member without TLS. */
  readonly start?: (kind: ServerKind) => Promise<Target>;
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
  const { name, title, goals, load, isSlow, fullConfig } = options;
  const { unit = "op/s", start = startPlain, warmUp: initial = DEFAULT_WARM_UP } = options;
  const max = BYTES_PUT_MAX / (load.bytesPerPut ?? 1);
  const run = (config: RunConfig) =>
    withTargets(start, async (targets) => {
      for (const target of targets) await options.prepare?.(target);
      const workloads = targets.map((target) => loadWorkload(target, load));
      const { etcd, kvorum } = await alternateRuns(workloads, config, { initial, max });
      const convert = (sample: Sample): Sample => toPerEventSample(sample, options);
      const samples = { etcd: etcd.map(convert), kvorum: kvorum.map(convert) };
      return [{ title, unit, goals, samples }];
    });
  return { name, isSlow, fullConfig, run };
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
