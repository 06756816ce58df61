/** Compares figures with their goals. */
import type { ServerKind } from "../test/harness/server-kind.ts";
import { type Metric, type Goal, emptySamples, type Sample } from "./row.ts";
import { type Spread, spreadOf } from "./statistics.ts";

/** The typical value and the range of a server's runs; undefined when the figure has no such values. */
export function spreadIn(
  { samples, pooled }: Pick<Metric, "samples" | "pooled">,
  kind: ServerKind,
  of: keyof Sample,
): Spread | undefined {
  const known = samples[kind].map((sample) => sample[of]).filter((value) => value !== undefined);
  if (known.length === 0) return undefined;
  const spread = spreadOf(known);
  return of === "value" && pooled !== undefined ? { ...spread, typical: pooled[kind] } : spread;
}

/** Kvorum's figure as a multiple of the value that the goal compares it with; NaN when one is missing. */
function multipleOf(figure: Metric, { of, comparedWith = "etcd" }: Goal): number {
  const kvorum = typical(figure, "kvorum", of);
  if (comparedWith === "unit") return kvorum;
  if (comparedWith === "etcd") return kvorum / typical(figure, "etcd", of);
  return kvorum / typical({ samples: figure.base ?? emptySamples() }, "kvorum", of);
}

function typical(...figure: Parameters<typeof spreadIn>): number {
  return spreadIn(...figure)?.typical ?? Number.NaN;
}

function isMet(multiple: number, { atLeast = 0, atMost = Infinity }: Goal): boolean {
  return multiple >= atLeast && multiple <= atMost;
}

const SUBJECTS = { value: "", cpuMicros: "CPU ", p99Ms: "p99 ", peakMiB: "memory " } as const;

function boundText(figure: Metric, { of, atLeast, atMost, comparedWith = "etcd" }: Goal): string {
  const subject = of === "p99Ms" && figure.unit === "ms" ? "" : SUBJECTS[of];
  const bound = atLeast === undefined ? `≤ ${atMost}` : `≥ ${atLeast}`;
  if (comparedWith === "base") return `${subject}${bound} × ${figure.baseName}`;
  return comparedWith === "unit" ? `${subject}${bound} ${figure.unit}`.trim() : subject + bound;
}

/**
 * Shows a goal as "✓ ≥ 2". Adds the multiple when the table has no column for it: "✗ ≤ 2 × quiet (2.7)".
 */
export function goalText(figure: Metric, goal: Goal): string {
  const multiple = multipleOf(figure, goal);
  const shown = goal.comparedWith === "base" ? ` (${multiple.toFixed(2)})` : "";
  return `${isMet(multiple, goal) ? "✓" : "✗"} ${boundText(figure, goal)}${shown}`;
}

/** The goals that the figure misses, each with the multiple that it has reached. */
export function missedGoals(figure: Metric): string[] {
  return figure.goals
    .map((goal) => ({ goal, multiple: multipleOf(figure, goal) }))
    .filter(({ goal, multiple }) => !isMet(multiple, goal))
    .map(
      ({ goal, multiple }) => `${multiple.toPrecision(3)} instead of ${boundText(figure, goal)}`,
    );
}
