/** Reduces the samples of a metric to the values that the tables and the chart display. */
import type { ServerKind } from "../test/harness/server-kind.ts";
import { type Metric, type Sample, SERVER_KINDS } from "./benchmark.ts";
import { type Spread, computeSpread } from "./statistics.ts";

/** The fields that a sample may have in addition to its main value. */
export const DETAILS = [
  "timesQuiet",
  "errors",
  "leasesLost",
  "elections",
  "noiseRate",
  "p50Ms",
  "p99Ms",
  "cpuMicros",
  "mainThreadPercent",
  "loadCpuMicros",
  "peakMiB",
  "anonymousMiB",
  "writeAmplification",
] as const;
export type Detail = (typeof DETAILS)[number];

/** These are summed over the runs, because a median would hide a failure in one of them. */
export const COUNTS: ReadonlySet<keyof Sample> = new Set(["errors", "leasesLost", "elections"]);

/** etcd's value, Kvorum's, and Kvorum's on RocksDB, without the servers that were not measured. */
type DetailValues = readonly number[];

export interface Summary extends Readonly<Partial<Record<Detail, DetailValues>>> {
  readonly title: string;
  readonly unit: string;
  readonly etcd?: Spread | undefined;
  readonly kvorum?: Spread | undefined;
  readonly rocksdb?: Spread | undefined;
  /** Kvorum's typical value divided by etcd's, computed before rounding. */
  readonly ratio?: number | undefined;
}

type Measured = Pick<Metric, "samples" | "pooled">;

function getSpread(metric: Measured, kind: ServerKind, field: keyof Sample): Spread | undefined {
  const values = metric.samples[kind].flatMap((sample) => sample[field] ?? []);
  if (values.length === 0) return undefined;
  const pooled = field === "value" ? metric.pooled?.[kind] : undefined;
  const total = COUNTS.has(field) ? values.reduce((sum, value) => sum + value) : undefined;
  const spread = computeSpread(values);
  return { ...spread, typical: pooled ?? total ?? spread.typical };
}

/** Returns the median of a server's runs, or the pooled value if the metric has one. */
export function getTypicalValue(
  metric: Measured,
  kind: ServerKind,
  field: keyof Sample,
): number | undefined {
  return getSpread(metric, kind, field)?.typical;
}

/** Returns the runs on RocksDB in the place of Kvorum's. */
export function onRocksdb({ rocksdb = [] }: Metric): Measured {
  return { samples: { etcd: [], kvorum: [...rocksdb] } };
}

export function summarize(metric: Metric): Summary {
  const etcd = getSpread(metric, "etcd", "value");
  const kvorum = getSpread(metric, "kvorum", "value");
  const ratio = (kvorum?.typical ?? Number.NaN) / (etcd?.typical ?? Number.NaN);
  const details: Partial<Record<Detail, DetailValues>> = {};
  const measured = SERVER_KINDS.filter((kind) => metric.samples[kind].length > 0);
  for (const field of DETAILS) {
    // A metric in milliseconds is a latency itself, so a p99 column would be redundant.
    if (field === "p99Ms" && metric.unit === "ms" && metric.isMedian !== true) continue;
    const values = measured.flatMap((kind) => getTypicalValue(metric, kind, field) ?? []);
    // Go runs requests on any thread, so etcd has no figure for its main thread.
    const isComplete = values.length === measured.length || field === "mainThreadPercent";
    if (values.length > 0 && isComplete) {
      const rocksdb = getTypicalValue(onRocksdb(metric), "kvorum", field);
      details[field] = rocksdb === undefined ? values : [...values, rocksdb];
    }
  }
  const { title, unit } = metric;
  return {
    title,
    unit,
    etcd,
    kvorum,
    rocksdb: getSpread(onRocksdb(metric), "kvorum", "value"),
    ratio: Number.isFinite(ratio) ? ratio : undefined,
    ...details,
  };
}
