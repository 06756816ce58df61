import type { ServerKind } from "../test/harness/server-kind.ts";

/** The result of one run. `value` is in the metric's unit. */
export interface Sample {
  readonly value: number;
  readonly p50Ms?: number;
  readonly p99Ms?: number;
  /** CPU time of all members per operation, in microseconds. */
  readonly cpuMicros?: number;
  /** The share of `cpuMicros` that the busiest member's main thread has spent. */
  readonly mainThreadMicros?: number;
  /** The main thread's share of a `value` that is a CPU time. */
  readonly mainThreadPercent?: number | undefined;
  /** CPU time of the load generator per operation, in microseconds. */
  readonly loadCpuMicros?: number | undefined;
  /** Peak resident memory of the largest member. */
  readonly peakMiB?: number;
  /** Peak anonymous memory of the largest member. */
  readonly anonymousMiB?: number;
  /** Bytes written to disk per member, divided by the bytes of the keys and values that were put. */
  readonly writeAmplification?: number;
  /** `value` divided by its value without a noisy client. */
  readonly timesQuiet?: number | undefined;
  /** Failed requests, lost leases and Raft terms that a noisy client or a fault caused. */
  readonly errors?: number;
  readonly leasesLost?: number;
  readonly elections?: number;
  /** The noisy client's own operations per second. */
  readonly noiseRate?: number | undefined;
}

export type Samples = Record<ServerKind, Sample[]>;

/** Limits for Kvorum's result, as multiples of a baseline. */
export interface Goal {
  readonly of:
    | "value"
    | "p99Ms"
    | "cpuMicros"
    | "peakMiB"
    | "anonymousMiB"
    | "timesQuiet"
    | "errors"
    | "leasesLost"
    | "elections";
  readonly atLeast?: number;
  readonly atMost?: number;
  /**
   * The baseline: etcd's result, Kvorum's own result in `Metric.base`, or "unit" for absolute limits in the metric's
   * unit. With "leveldb", the limits apply to `Metric.rocksdb`. Default: "etcd".
   */
  readonly comparedWith?: "etcd" | "base" | "unit" | "leveldb";
  /** True if the limits apply to `Metric.rocksdb` instead of Kvorum on LevelDB. */
  readonly isForRocksdb?: boolean;
}

/** One line of the results table. */
export interface Metric {
  readonly title: string;
  readonly unit: string;
  /** True if the value is a median latency, so that the p99 is reported beside it. */
  readonly isMedian?: boolean;
  readonly goals: readonly Goal[];
  /** Empty for a server to which the metric does not apply. */
  readonly samples: Samples;
  /** Kvorum on RocksDB, measured in the same run. `samples` has Kvorum on LevelDB. */
  readonly rocksdb?: readonly Sample[] | undefined;
  /** The value computed over all runs combined. Set when that is more stable than the median of the runs. */
  readonly pooled?: Readonly<Record<ServerKind, number>>;
  /** Baseline samples taken under different conditions, and a label for those conditions. */
  readonly base?: Samples;
  readonly baseName?: string;
}

export interface RunConfig {
  /** Number of runs per server. The servers alternate. */
  readonly runs: number;
  /** Target duration of one run. */
  readonly seconds: number;
  /** Replace the default round-trip times and bandwidth of the benchmarks that emulate a link. */
  readonly delaysMs?: readonly number[] | undefined;
  readonly megabits?: number | undefined;
  /** Replace the default size of the store in the `snapshots`, `aged-store` and compaction benchmarks. */
  readonly keys?: number | undefined;
  readonly valueBytes?: number | undefined;
}

export interface Benchmark {
  readonly name: string;
  /** True if the benchmark takes minutes. `--quick` skips it. */
  readonly isSlow?: boolean | undefined;
  /** True if the benchmark uses etcd's protocol or files, so that `--against` cannot run it. */
  readonly needsEtcd?: boolean;
  /** Replaces the default number and duration of runs in full mode. */
  readonly fullConfig?: RunConfig | undefined;
  /** Replaces the default number of runs with `--quick`. */
  readonly quickRuns?: number;
  /** Resolves to the reason why this host cannot run the benchmark, or to undefined if it can. */
  readonly skipReason?: () => Promise<string | undefined>;
  /** Measures both servers, alternating between them. */
  readonly run: (config: RunConfig) => Promise<Metric[]>;
}

export const ROCKSDB_GOAL: Goal = { of: "value", atLeast: 0.9, comparedWith: "leveldb" };

export const SERVER_KINDS: readonly ServerKind[] = ["etcd", "kvorum"];

export function emptySamples(): Samples {
  return { etcd: [], kvorum: [] };
}
