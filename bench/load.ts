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
}

/** A load generator's report. Latencies are measured on the client side. */
export interface LoadReport {
  readonly operations: number;
  readonly seconds: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly slowestMs: number;
}

export async function runLoad(load: Load, endpoints: string, total: number): Promise<LoadReport> {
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
      ...rest,
    ],
    { timeoutMs: 1_800_000 },
  );
  if (result.code !== 0 || result.stdout.includes("Error distribution")) {
    throw new Error(
      `${load.tool} ${command} failed:\n${result.stdout.slice(-2000)}${result.stderr}`,
    );
  }
  return parseReport(result.stdout);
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
  return {
    operations: seconds.reduce((sum, second, i) => sum + second * (rates[i] ?? 0), 0),
    seconds: Math.max(...seconds),
    p50Ms: maxLatencyMs(/\b50% in ([\d.e+-]+) secs/g),
    p99Ms: maxLatencyMs(/\b99% in ([\d.e+-]+) secs/g),
    slowestMs: maxLatencyMs(/Slowest:\s*([\d.e+-]+) secs/g),
  };
}
