/** Checks results against their performance goals. Goals appear in terminal output only, not in the docs. */
import { type Figure, type Goal, noSamples } from "./row.ts";
import { typicalOf } from "./summary.ts";

const METRIC_PREFIXES = {
  value: "",
  cpuMicros: "CPU ",
  p99Ms: "p99 ",
  peakMiB: "memory ",
} as const;

/** Returns Kvorum's result divided by the goal's baseline, or NaN if either is missing. */
function ratioToBaseline(figure: Figure, { of, comparedWith = "etcd" }: Goal): number {
  const kvorum = typicalOf(figure, "kvorum", of) ?? Number.NaN;
  if (comparedWith === "unit") return kvorum;
  const baseline =
    comparedWith === "etcd"
      ? typicalOf(figure, "etcd", of)
      : typicalOf({ samples: figure.base ?? noSamples() }, "kvorum", of);
  return kvorum / (baseline ?? Number.NaN);
}

function formatLimit(figure: Figure, { of, atLeast, atMost, comparedWith = "etcd" }: Goal): string {
  const prefix = of === "p99Ms" && figure.unit === "ms" ? "" : METRIC_PREFIXES[of];
  const limit = atLeast === undefined ? `≤ ${atMost}` : `≥ ${atLeast}`;
  if (comparedWith === "base") return `${prefix}${limit} × ${figure.baseName}`;
  return comparedWith === "unit" ? `${prefix}${limit} ${figure.unit}`.trim() : prefix + limit;
}

/** Formats a goal as "✓ ≥ 2". Appends the ratio if the table has no column for it: "✗ ≤ 2 × idle (2.70)". */
export function formatGoal(figure: Figure, goal: Goal): string {
  const ratio = ratioToBaseline(figure, goal);
  const isMet = ratio >= (goal.atLeast ?? 0) && ratio <= (goal.atMost ?? Infinity);
  const suffix = goal.comparedWith === "base" ? ` (${ratio.toFixed(2)})` : "";
  return `${isMet ? "✓" : "✗"} ${formatLimit(figure, goal)}${suffix}`;
}
