/**
 * Maintains the published results. bench/published.json holds the latest summary of every benchmark, and the tables and
 * the chart in docs/ are rendered from it. Rerunning some benchmarks therefore preserves the results of the others. The pages
 * show only the benchmarks that their markers name.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { CHART_BENCHMARKS, renderChart } from "./chart.ts";
import { markdownTable, overviewTable } from "./report.ts";
import type { BenchmarkResult } from "./results.ts";
import { summarize, type Summary } from "./summary.ts";

const DATA_PATH = join(import.meta.dirname, "published.json");
const PAGES = ["docs/reference/benchmarks.md", "docs/reference/benchmark-results.md"];
const CHART_PATH = join(import.meta.dirname, "../docs/benchmarks.svg");

/** Matches a generated table in the page. The opening marker lists the benchmarks to include. */
const TABLE = /^(<!-- rows: (.+) -->)\n[\s\S]*?^(<!-- end -->)$/gm;
const OVERVIEW = /^(<!-- overview -->)\n[\s\S]*?^(<!-- end -->)$/m;

/** The metrics of the overview, by benchmark and index. A benchmark appears once it has been published. */
const OVERVIEW_METRICS: Readonly<Record<string, readonly number[]>> = {
  "secure-put-256": [0],
  "secure-put-leader": [0],
  "secure-get": [0],
  "steady-json": [0],
  "kube-apiserver": [0],
  failover: [0, 1],
  "aged-store": [0, 2, 5],
  cli: [0],
};

interface PublishedResult {
  readonly setup: string;
  readonly metrics: readonly Summary[];
}

/** Keyed by benchmark name. */
type Published = Record<string, PublishedResult>;

function readPublished(): Published {
  return JSON.parse(readFileSync(DATA_PATH, "utf8")) as Published;
}

function formatSetups(rows: readonly PublishedResult[]): string {
  return `<sub>${[...new Set(rows.map(({ setup }) => setup))].join("; ")}</sub>`;
}

function renderOverview(published: Published): string {
  const rows = Object.entries(OVERVIEW_METRICS).flatMap(([name, indexes]) => {
    const row = published[name];
    return row
      ? [{ ...row, metrics: row.metrics.filter((_, index) => indexes.includes(index)) }]
      : [];
  });
  return `${overviewTable(rows.flatMap(({ metrics }) => metrics))}\n\n${formatSetups(rows)}`;
}

/**
 * Returns the contents of the pages and the chart, by path. Throws if a page names a benchmark that the data lacks.
 */
export function renderPublished(): ReadonlyMap<string, string> {
  const published = readPublished();
  const getResult = (name: string): PublishedResult => {
    const row = published[name];
    if (row === undefined) throw new Error(`no published result for the row ${name}`);
    return row;
  };
  const renderTable = (_: string, open: string, names: string, close: string): string => {
    // The marker of a new benchmark must be in the page before its first results can be published.
    if (!names.includes(" ") && !(names in published)) return [open, close].join("\n");
    const rows = names.split(" ").map(getResult);
    const table = markdownTable(rows.flatMap(({ metrics }) => metrics));
    return [open, table, formatSetups(rows), close].join("\n\n");
  };
  const overview = `$1\n\n${renderOverview(published)}\n\n$2`;
  const pages = PAGES.map((page) => join(import.meta.dirname, "..", page)).map(
    (path) =>
      [
        path,
        readFileSync(path, "utf8").replace(TABLE, renderTable).replace(OVERVIEW, overview),
      ] as const,
  );
  return new Map([...pages, [CHART_PATH, renderChart((name) => published[name]?.metrics)]]);
}

/** Throws unless all rows come from the release of `setup`, because readers compare rows with each other. */
export function requireOneRelease(
  rows: Readonly<Record<string, { readonly setup: string }>>,
  setup: string,
): void {
  const getRelease = (text: string): string => text.split(" on ")[0]!;
  const release = getRelease(setup);
  const others = Object.keys(rows).filter((name) => getRelease(rows[name]!.setup) !== release);
  if (others.length === 0) return;
  throw new Error(
    `nothing was published, because ${others.length} rows are not from ${release}: ${others.join(", ")}; ` +
      "pnpm bench measures them, and keeps the saved results of this release",
  );
}

/** Returns the benchmarks of each table, and those of the overview together with the chart's. */
export function listComparedRows(): string[][] {
  const tables = PAGES.flatMap((page) => [
    ...readFileSync(join(import.meta.dirname, "..", page), "utf8").matchAll(TABLE),
  ]);
  const overview = [...Object.keys(OVERVIEW_METRICS), ...CHART_BENCHMARKS];
  return [overview, ...tables.map(([, , names]) => names!.split(" "))];
}

/** Replaces the published summaries of these benchmarks, then rewrites the pages and the chart. */
export function publish(results: readonly BenchmarkResult[]): void {
  const published = readPublished();
  for (const { name, setup, metrics } of results) {
    published[name] = { setup, metrics: metrics.map(summarize) };
  }
  for (const names of listComparedRows()) {
    const measured = results.find(({ name }) => names.includes(name));
    const compared = Object.entries(published).filter(([name]) => names.includes(name));
    if (measured !== undefined) requireOneRelease(Object.fromEntries(compared), measured.setup);
  }
  const round = (_: string, value: unknown): unknown =>
    typeof value === "number" ? Number(value.toPrecision(6)) : value;
  // One metric per line keeps diffs readable.
  const rows = Object.entries(published).map(([name, { setup, metrics }]) => {
    const lines = metrics.map((metric) => `    ${JSON.stringify(metric, round)}`).join(",\n");
    return `  "${name}": {"setup": ${JSON.stringify(setup)}, "metrics": [\n${lines}\n  ]}`;
  });
  writeFileSync(DATA_PATH, `{\n${rows.join(",\n")}\n}\n`);
  for (const [path, content] of renderPublished()) writeFileSync(path, content);
}
