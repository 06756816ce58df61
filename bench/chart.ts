/** Draws selected results as an SVG bar chart. Each bar shows which server is better, and by what factor. */
import type { Detail, Summary } from "./summary.ts";

/** A benchmark name, the index of one of its metrics, and optionally a field to chart instead of the main value. */
type Selection = readonly [row: string, metric: number, field?: keyof typeof METRIC_LABELS];

const METRIC_LABELS = {
  p99Ms: "latency p99",
  cpuMicros: "server CPU",
  peakMiB: "peak RSS",
} as const satisfies Partial<Record<Detail, string>>;

const SELECTED: readonly Selection[] = [
  ["secure-put-256", 0],
  ["secure-put-4k", 0],
  ["secure-put-100k", 0],
  ["secure-put-leader", 0],
  ["secure-put-follower", 0],
  ["secure-get", 0],
  ["secure-put-256", 0, "p99Ms"],
  ["secure-put-256", 0, "peakMiB"],
  ["steady-random", 0],
  ["steady-json", 0],
  ["steady-json", 0, "cpuMicros"],
  ["kube-apiserver", 0],
  ["kube-apiserver", 0, "cpuMicros"],
  ["aged-store", 0],
  ["aged-store", 2],
  ["aged-store", 5],
];

export const CHART_BENCHMARKS: readonly string[] = SELECTED.map(([name]) => name);

const WIDTH = 900;
const MARGIN = 16;
const HEADER_HEIGHT = 44;
const LINE_HEIGHT = 26;
const BAR_HEIGHT = 16;
/** The x coordinate at which both servers are equal. */
const AXIS_X = 640;
/** The length of the longest bar on each side. It leaves space for the bar's label. */
const BAR_LENGTH_MAX = { kvorum: 200, etcd: 110 };

/** The chart has an opaque background, so it is legible even if the page's theme differs from the system's. */
const STYLE = `
  text { font: 13px system-ui, sans-serif; fill: #1f2328 }
  .background { fill: #ffffff } .axis { stroke: #59636e } .kvorum { fill: #0969da } .etcd { fill: #bc4c00 }
  @media (prefers-color-scheme: dark) {
    text { fill: #f0f6fc }
    .background { fill: #0d1117 } .axis { stroke: #9198a1 } .kvorum { fill: #4493f8 } .etcd { fill: #f0883e }
  }
`;

interface Bar {
  readonly label: string;
  readonly winner: "kvorum" | "etcd";
  /** How many times better the winner is. At least 1. */
  readonly factor: number;
}

function toBar(metric: Summary | undefined, [benchmark, index, field]: Selection): Bar {
  const pair = field === undefined ? undefined : metric?.[field];
  const ratio = field === undefined ? metric?.ratio : pair && pair[1]! / pair[0]!;
  if (metric === undefined || ratio === undefined) {
    throw new Error(`metric ${index} of the row ${benchmark} has no ratio to chart`);
  }
  const isThroughput = field === undefined && metric.unit.endsWith("/s");
  const mainLabel = isThroughput ? "throughput" : undefined;
  const suffix = field === undefined ? mainLabel : METRIC_LABELS[field];
  return {
    label: suffix === undefined ? metric.title : `${metric.title}: ${suffix}`,
    winner: isThroughput === ratio > 1 ? "kvorum" : "etcd",
    factor: Math.max(ratio, 1 / ratio),
  };
}

function svgText(x: number, y: number, anchor: "start" | "end", content: string): string {
  const escaped = content.replaceAll("&", "&amp;").replaceAll("<", "&lt;");
  return `<text x="${x}" y="${y}" text-anchor="${anchor}">${escaped}</text>`;
}

/** Bar lengths are logarithmic, so that equal factors have equal lengths on both sides of the axis. */
function drawBar({ label, winner, factor }: Bar, top: number, scale: number): string[] {
  const length = Math.round(Math.log(factor) * scale);
  const baseline = top + BAR_HEIGHT - 3;
  const value = `${factor.toFixed(1)}×`;
  const left = winner === "kvorum" ? AXIS_X : AXIS_X - length;
  return [
    svgText(MARGIN, baseline, "start", label),
    `<rect class="${winner}" x="${left}" y="${top}" width="${length}" height="${BAR_HEIGHT}"/>`,
    winner === "kvorum"
      ? svgText(left + length + 6, baseline, "start", value)
      : svgText(left - 6, baseline, "end", value),
  ];
}

/** Omits the benchmarks that have no result, because a host may have to skip some. */
export function renderChart(
  getSummaries: (benchmark: string) => readonly Summary[] | undefined,
): string {
  const bars = SELECTED.flatMap((selection) => {
    const summaries = getSummaries(selection[0]);
    return summaries === undefined ? [] : [toBar(summaries[selection[1]], selection)];
  });
  const scale = Math.min(...bars.map((bar) => BAR_LENGTH_MAX[bar.winner] / Math.log(bar.factor)));
  const height = HEADER_HEIGHT + bars.length * LINE_HEIGHT + MARGIN / 2;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${height}" viewBox="0 0 ${WIDTH} ${height}" role="img">`,
    "<title>Kvorum compared with etcd</title>",
    `<style>${STYLE}</style>`,
    `<rect class="background" width="${WIDTH}" height="${height}" rx="6"/>`,
    svgText(MARGIN, 26, "start", "Factor by which each server is ahead (log scale)"),
    svgText(AXIS_X - 10, 26, "end", "← etcd is better"),
    svgText(AXIS_X + 10, 26, "start", "Kvorum is better →"),
    ...bars.flatMap((bar, line) => drawBar(bar, HEADER_HEIGHT + line * LINE_HEIGHT, scale)),
    `<line class="axis" x1="${AXIS_X}" y1="12" x2="${AXIS_X}" y2="${height - MARGIN / 2}"/>`,
    "</svg>\n",
  ].join("\n");
}
