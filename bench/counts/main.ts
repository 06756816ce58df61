/**
 * Prints the work that three members do per request: `pnpm bench counts [REQUEST …] [--against COMMIT] [--functions N]`.
 *
 *   --against   also count that commit's build
 *   --functions list the N functions that are called most, or whose calls differ most from that commit's
 */
import { parseArgs } from "node:util";
import { launcher } from "../../test/harness/server-kind.ts";
import { buildBaseline } from "../baseline.ts";
import { parseCount } from "../parse-count.ts";
import { countRequests, REQUESTS, type Workload, type WorkloadCounts } from "./count-requests.ts";

const BATCH = 64;

const { values: options, positionals: requests } = parseArgs({
  allowPositionals: true,
  options: { against: { type: "string" }, functions: { type: "string" } },
});
const functionsMax = parseCount("functions", options.functions) ?? 0;
const known = Object.keys(REQUESTS) as Workload["request"][];
const unknown = requests.find((request) => !Object.hasOwn(REQUESTS, request));
if (unknown !== undefined) throw new Error(`no such request: ${unknown}; use ${known.join(", ")}`);

const workloads = known
  .filter((request) => requests.length === 0 || requests.includes(request))
  .flatMap((request): Workload[] => [
    { request, role: "leader", batch: 1 },
    { request, role: "follower", batch: 1 },
    { request, role: "leader", batch: BATCH },
  ]);
const describe = ({ request, role, batch }: Workload): string =>
  `${request}, ${batch === 1 ? "alone" : `${batch} at once`}, on the ${role}`;
const round = (count: number): number => Number(count.toPrecision(count < 10 ? 2 : 3));

function printFunctions(current: WorkloadCounts, baseline: WorkloadCounts | undefined): void {
  const names = [current, baseline].flatMap((each) => [...(each?.callsByFunction.keys() ?? [])]);
  const getChange = (name: string): number =>
    (current.callsByFunction.get(name) ?? 0) - (baseline?.callsByFunction.get(name) ?? 0);
  const sorted = [...new Set(names)].sort(
    (a, b) => Math.abs(getChange(b)) - Math.abs(getChange(a)),
  );
  for (const name of sorted.slice(0, functionsMax)) {
    console.log(`${getChange(name).toFixed(1).padStart(8)}  ${name || "(anonymous)"}`);
  }
}

const baselines =
  options.against === undefined
    ? []
    : await countRequests(launcher("kvorum", await buildBaseline(options.against)), workloads);
const results = await countRequests(launcher("kvorum"), workloads);
const table: Record<string, object> = {};
for (const [index, workload] of workloads.entries()) {
  const [current, baseline] = [results[index]!, baselines[index]];
  const rows = { [describe(workload)]: current, [`… ${index + 1}: ${options.against}`]: baseline };
  for (const [title, row] of Object.entries(rows)) {
    if (row === undefined) continue;
    const entries = Object.entries(row.counts) as [string, number][];
    table[title] = Object.fromEntries(entries.map(([name, count]) => [name, round(count)]));
  }
  if (functionsMax === 0) continue;
  console.log(describe(workload));
  printFunctions(current, baseline);
}
console.table(table);
process.exit(0);
