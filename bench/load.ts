/**
 * Runs a load generator to completion and parses its report. The generator is either etcd's `benchmark` or
 * our `load`, which uses the same report format.
 */
import { goTools } from "../test/harness/go-tools.ts";
import { runCommand } from "../test/harness/run-command.ts";

export interface Load {
  readonly tool: "benchmark" | "load";
  readonly conns: number;
  readonly clients: number;
  /** Returns the subcommand, arguments and flags for `total` operations. */
  readonly args: (total: number) => readonly string[];
  /** True if the load leaves no background work to wait for. */
  readonly isReadOnly?: boolean;
  /** The size of the key and value of each put, if all operations are puts of one size. */
  readonly bytesPerPut?: number;
}

/** A load generator's report. Latencies are measured on the client side. */
export interface LoadReport {
  readonly operations: number;
  readonly seconds: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly slowestMs: number;
  /** The total size of the keys and values that were put, if it is known. */
  readonly bytesPut?: number | undefined;
}

/** Returns a load that runs a command of etcd's `benchmark` tool. */
export function benchmarkToolLoad(
  conns: number,
  clients: number,
  command: string,
  ...flags: string[]
): Load {
  const args = (total: number) => [command, ...flags, `--total=${total}`];
  return { tool: "benchmark", conns, clients, args };
}

export async function runLoad(
  load: Load,
  endpoints: string,
  total: number,
  tlsFlags: readonly string[] = [],
): Promise<LoadReport> {
  const tools = await goTools("benchmark", "load");
  if (tools.skip !== false) throw new Error(tools.skip);
  const [command = "", ...rest] = load.args(total);
  const result = await runCommand(
    tools.path[load.tool],
    [
      command,
      `--endpoints=${endpoints}`,
      `--conns=${load.conns}`,
      `--clients=${load.clients}`,
      ...(load.tool === "benchmark" ? ["--precise"] : []),
      ...tlsFlags,
      ...rest,
    ],
    { timeoutMs: 1_800_000 },
  );
  if (result.code !== 0 || result.stdout.includes("Error distribution")) {
    throw new Error(
      `${load.tool} ${command} failed:\n${result.stdout.slice(-2000)}${result.stderr}`,
    );
  }
  const report = parseReport(result.stdout);
  return load.bytesPerPut === undefined
    ? report
    : { ...report, bytesPut: load.bytesPerPut * total };
}

function numbersAfter(text: string, label: RegExp): number[] {
  return [...text.matchAll(label)].map((match) => Number(match[1]));
}

/**
 * Parses the last report in the output. If a load reports reads and writes separately, they ran concurrently,
 * so their operations are summed and the higher latency is used.
 */
export function parseReport(text: string): LoadReport {
  const isSplit = text.includes("Total Read Ops");
  const last = <T>(list: T[]): T[] => (isSplit ? list : list.slice(-1));
  const seconds = last(numbersAfter(text, /Total:\s*([\d.e+-]+) secs/g));
  const rates = last(numbersAfter(text, /Requests\/sec:\s*([\d.e+-]+)/g));
  const maxLatencyMs = (label: RegExp): number =>
    Math.max(...last(numbersAfter(text, label))) * 1000;
  if (seconds.length === 0) throw new Error(`no report in:\n${text.slice(-2000)}`);
  const slowestMs = maxLatencyMs(/Slowest:\s*([\d.e+-]+) secs/g);
  const p99Ms = maxLatencyMs(/\b99% in ([\d.e+-]+) secs/g);
  return {
    operations: seconds.reduce((sum, second, i) => sum + second * (rates[i] ?? 0), 0),
    seconds: Math.max(...seconds),
    p50Ms: maxLatencyMs(/\b50% in ([\d.e+-]+) secs/g),
    // etcd's tool omits the p99 of very short runs.
    p99Ms: Number.isFinite(p99Ms) ? p99Ms : slowestMs,
    slowestMs,
    bytesPut: numbersAfter(text, /Bytes put:\s*(\d+)/g).at(-1),
  };
}
