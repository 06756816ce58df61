/** Reduces the samples of a metric to the values that the tables and the chart display. */
import type { ServerKind } from "../test/harness/server-kind.ts";
import type { Metric, Sample } from "./benchmark.ts";
import { type Spread, computeSpread } from "./statistics.ts";

/** The fields that a sample may have in addition to its main value. */
export const DETAILS = [
  "p50Ms",
  "p99Ms",
  "cpuMicros",
  "loadCpuMicros",
  "peakMiB",
  "writeAmplification",
] as const;
export type Detail = (typeof DETAILS)[number];

export interface Summary
  extends Readonly<
    Partial<Record<Detail, readonly [etcd: number, kvorum: number, rocksdb?: number]>>
  > {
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
  const spread = computeSpread(values);
  return { ...spread, typical: pooled ?? spread.typical };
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
  const details: Partial<Record<Detail, [number, number, number?]>> = {};
  for (const field of DETAILS) {
    // A metric in milliseconds is a latency itself, so a p99 column would be redundant.
    if (field === "p99Ms" && metric.unit === "ms") continue;
    const etcdValue = getTypicalValue(metric, "etcd", field);
    const kvorumValue = getTypicalValue(metric, "kvorum", field);
    if (etcdValue !== undefined && kvorumValue !== undefined) {
      const rocksdb = getTypicalValue(onRocksdb(metric), "kvorum", field);
      details[field] =
        rocksdb === undefined ? [etcdValue, kvorumValue] : [etcdValue, kvorumValue, rocksdb];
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
