/** The table of results, for terminals and for docs/benchmarks.md. */
import type { ServerKind } from "../test/harness/server-kind.ts";
import { type Machine, type RowResult } from "./results.ts";
import type { Metric, Sample } from "./row.ts";
import { goalText, missedGoals, spreadIn } from "./goals.ts";
import { noiseOf } from "./statistics.ts";

const HEADINGS = [
  "work",
  "etcd",
  "Kvorum",
  "Kvorum ÷ etcd",
  "goal",
  "CPU µs/op",
  "load µs/op",
  "p50 ms",
  "p99 ms",
  "peak MiB",
];
/**
 * Figures whose runs spread further than this share of their median are marked, because their ratio says
 * little.
 */
const NOISY = 0.35;

function shown(value: number): string {
  if (value >= 10_000) return `${(value / 1000).toFixed(1)} k`;
  if (value >= 100) return value.toFixed(0);
  return value.toPrecision(value >= 1 ? 3 : 2);
}

function headline(figure: Metric, kind: ServerKind): string {
  const found = spreadIn(figure, kind, "value");
  if (found === undefined) return "–";
  const text = `${shown(found.typical)} ${figure.unit}`;
  return found.min === found.max ? text : `${text} (${shown(found.min)}–${shown(found.max)})`;
}

/** The medians of etcd and Kvorum side by side. */
function pair(figure: Metric, of: keyof Sample): string {
  const etcd = spreadIn(figure, "etcd", of);
  const kvorum = spreadIn(figure, "kvorum", of);
  return etcd === undefined || kvorum === undefined
    ? ""
    : `${shown(etcd.typical)} / ${shown(kvorum.typical)}`;
}

export function ratioOf(figure: Metric, of: keyof Sample): number {
  const etcd = spreadIn(figure, "etcd", of)?.typical ?? Number.NaN;
  return (spreadIn(figure, "kvorum", of)?.typical ?? Number.NaN) / etcd;
}

function cells(figure: Metric): string[] {
  const kinds = ["etcd", "kvorum"] as const;
  const isNoisy = kinds.some((kind) => {
    const found = spreadIn(figure, kind, "value");
    return found !== undefined && noiseOf(found) > NOISY;
  });
  const ratio = ratioOf(figure, "value");
  return [
    figure.title,
    headline(figure, "etcd"),
    headline(figure, "kvorum"),
    `${Number.isNaN(ratio) ? "" : ratio.toFixed(2)}${isNoisy ? " (noisy)" : ""}`.trim(),
    figure.goals.map((goal) => goalText(figure, goal)).join(", "),
    pair(figure, "cpuMicros"),
    pair(figure, "loadCpuMicros"),
    pair(figure, "p50Ms"),
    figure.unit === "ms" ? "" : pair(figure, "p99Ms"),
    pair(figure, "peakMiB"),
  ];
}

function lines(results: readonly RowResult[]): string[][] {
  return results.flatMap((result) => result.figures.map(cells));
}

export function terminalTable(results: readonly RowResult[]): string {
  const all = [HEADINGS, ...lines(results)];
  const widths = HEADINGS.map((_heading, at) => Math.max(...all.map((line) => line[at]!.length)));
  return all
    .map((line) =>
      line
        .map((cell, at) => cell.padEnd(widths[at]!))
        .join("  ")
        .trimEnd(),
    )
    .join("\n");
}

/** The section of docs/benchmarks.md that people write. It comes last, and every new report keeps it. */
const WRITTEN_SECTION = "## Where the time goes\n";

/** The written section of an earlier report; empty when it has none. */
export function writtenSection(report: string): string {
  const at = report.indexOf(WRITTEN_SECTION);
  return at < 0 ? "" : report.slice(at);
}

/** `written` is the result of `writtenSection` for the report that this one replaces. */
export function markdownReport(
  machine: Machine,
  results: readonly RowResult[],
  written: string,
): string {
  const row = (line: readonly string[]): string => `| ${line.join(" | ")} |`;
  const rounds = results.map(
    ({ name, pace, measuredAt }) => `| ${name} | ${pace} | ${measuredAt} |`,
  );
  return [
    "# Benchmarks",
    "",
    "Kvorum beside etcd 3.7.1, measured by `pnpm bench`. The load runs on the same machine as the servers, so its",
    "cost is part of every figure, and the ratios say more than the numbers. The load is etcd's own `benchmark`, or",
    "a Go programme of ours for lease grants, the steady puts and the watchers that only count.",
    "",
    "Each figure is the median of several runs, which the two servers take in turns, with the lowest and the highest",
    "run. The p99 of the steady puts is an exception: it covers the puts of all runs, because some thirty puts decide",
    "that of a single run. Pairs are etcd / Kvorum. CPU time is that of all members, with that of the load programme",
    "beside it. Peak memory is that of the largest member. If other work ran on the machine, trust the CPU time per",
    "operation.",
    "",
    "The processes that disturb the steady puts stand for other machines. They therefore get only the CPU time that",
    "no other process wants, and write to memory. The programme that measures the puts never waits for a CPU. Both",
    "rules apply to either server, and these processes keep to one half of the CPUs.",
    "",
    `Machine: ${machine.cores} × ${machine.cpu}, ${machine.memoryGiB} GiB, Linux ${machine.kernel}, ` +
      `Node.js ${machine.node}. \`(noisy)\`: runs of one server lie more than ` +
      `${NOISY * 100} % of their median apart.`,
    "",
    row(HEADINGS),
    row(HEADINGS.map(() => "---")),
    ...lines(results).map(row),
    "",
    ...shortfalls(machine, results),
    "| row | runs | measured |",
    "| --- | --- | --- |",
    ...rounds,
    "",
    ...(written === "" ? [] : [written]),
  ].join("\n");
}

/** The figures that miss a goal, by how much, and what the load alone costs. */
function shortfalls(machine: Machine, results: readonly RowResult[]): string[] {
  const items = results.flatMap(({ figures }) =>
    figures.flatMap((figure) => {
      const missed = missedGoals(figure);
      if (missed.length === 0) return [];
      const known = [`${missed.join("; ")}.`, ceiling(machine, figure)].filter(isPresent);
      return [`- **${wholeTitle(figure, figures)}**: ${known.join(" ")}`];
    }),
  );
  if (items.length === 0) return [];
  return ["## Where a goal is missed", "", ...items, ""];
}

const CONTINUED = "… ";

/** A title that begins with "…" belongs to the last one before it that does not. */
function wholeTitle({ title }: Metric, figures: readonly Metric[]): string {
  if (!title.startsWith(CONTINUED)) return title;
  const before = figures.slice(
    0,
    figures.findIndex((figure) => figure.title === title),
  );
  const begun = before.findLast((figure) => !figure.title.startsWith(CONTINUED));
  return `${begun?.title ?? ""} ${title}`.trim();
}

/** The ratio that a server without any cost would reach, because the load runs on the same cores. */
function ceiling({ cores }: Machine, figure: Metric): string | undefined {
  // Only a rate has a limit of this kind.
  if (!figure.unit.endsWith("/s")) return undefined;
  const micros = spreadIn(figure, "kvorum", "loadCpuMicros")?.typical;
  const etcd = spreadIn(figure, "etcd", "value")?.typical;
  if (micros === undefined || etcd === undefined) return undefined;
  const most = (cores * 1e6) / micros;
  return (
    `The load alone takes ${shown(micros)} µs of CPU time per operation. On the same ${cores} cores, ` +
    `a server without any cost would reach ${(most / etcd).toFixed(1)} times etcd.`
  );
}

function isPresent<T>(value: T | undefined): value is T {
  return value !== undefined;
}
