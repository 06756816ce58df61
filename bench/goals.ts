/** Checks results against their performance goals. Goals appear in terminal output only, not in the docs. */
import { type Metric, type Goal, emptySamples } from "./benchmark.ts";
import { getTypicalValue, onRocksdb } from "./summary.ts";

const METRIC_PREFIXES = {
  value: "",
  cpuMicros: "CPU ",
  p99Ms: "p99 ",
  peakMiB: "memory ",
  anonymousMiB: "anonymous memory ",
  timesQuiet: "÷ quiet ",
  errors: "errors ",
  leasesLost: "leases lost ",
  elections: "elections ",
} as const;

/** Returns Kvorum's result divided by the goal's baseline, or NaN if either is missing. */
function ratioToBaseline(
  metric: Metric,
  { of, comparedWith = "etcd", isForRocksdb }: Goal,
): number {
  const kvorum =
    getTypicalValue(isForRocksdb ? onRocksdb(metric) : metric, "kvorum", of) ?? Number.NaN;
  if (comparedWith === "unit") return kvorum;
  if (comparedWith === "leveldb") {
    return (getTypicalValue(onRocksdb(metric), "kvorum", of) ?? Number.NaN) / kvorum;
  }
  const baseline =
    comparedWith === "etcd"
      ? getTypicalValue(metric, "etcd", of)
      : getTypicalValue({ samples: metric.base ?? emptySamples() }, "kvorum", of);
  return kvorum / (baseline ?? Number.NaN);
}

function formatLimit(metric: Metric, { of, atLeast, atMost, comparedWith = "etcd" }: Goal): string {
  const isValue = of === "p99Ms" && metric.unit === "ms" && metric.isMedian !== true;
  const prefix = isValue ? "" : METRIC_PREFIXES[of];
  const limit = atLeast === undefined ? `≤ ${atMost}` : `≥ ${atLeast}`;
  if (comparedWith === "leveldb") return `RocksDB ${prefix}${limit} × LevelDB`;
  if (comparedWith === "base") return `${prefix}${limit} × ${metric.baseName}`;
  return comparedWith === "unit" && of === "value"
    ? `${prefix}${limit} ${metric.unit}`.trim()
    : prefix + limit;
}

/**
 * Formats a goal as "✓ ≥ 2", or with "?" if it was not measured. Appends the ratio if the table has no column for it:
 * "✗ ≤ 2 × idle (2.70)".
 */
export function formatGoal(metric: Metric, goal: Goal): string {
  const ratio = ratioToBaseline(metric, goal);
  const isMet = ratio >= (goal.atLeast ?? 0) && ratio <= (goal.atMost ?? Infinity);
  const mark = isMet ? "✓" : "✗";
  const suffix = goal.comparedWith === "base" ? ` (${ratio.toFixed(2)})` : "";
  const engine = goal.isForRocksdb ? "RocksDB " : "";
  return `${Number.isNaN(ratio) ? "?" : mark} ${engine}${formatLimit(metric, goal)}${suffix}`;
}
