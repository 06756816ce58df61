/**
 * Benchmarks Kvorum against etcd on this host: `pnpm bench [--quick] [--row name]… [--fresh] [--report] [--list]`.
 *
 *   --quick   three short runs of each fast benchmark, in under five minutes
 *   --row     run only this benchmark, even if it has a saved result (repeatable)
 *   --fresh   discard the saved results of this mode (quick or full)
 *   --report  publish the saved full-length results without measuring
 *   --list    list the benchmarks
 *
 * Without `--row`, benchmarks that have a saved result for the same mode are skipped. Results are saved in
 * bench/results/*.json, and a complete full run also publishes them (see publish.ts).
 */
import { join } from "node:path";
import { parseArgs } from "node:util";
import { publish } from "./publish.ts";
import { terminalTable } from "./report.ts";
import { describeSetup, type RowResult, Results } from "./results.ts";
import type { RunConfig, Row } from "./row.ts";
import { rows } from "./rows.ts";

const QUICK: RunConfig = { rounds: 3, seconds: 2 };
const FULL: RunConfig = { rounds: 5, seconds: 6 };

const { values: options } = parseArgs({
  options: {
    quick: { type: "boolean", default: false },
    row: { type: "string", multiple: true, default: [] },
    fresh: { type: "boolean", default: false },
    report: { type: "boolean", default: false },
    list: { type: "boolean", default: false },
  },
});

const mode = options.quick ? "quick" : "full";
const config = options.quick ? QUICK : FULL;

function selectedRows(): readonly Row[] {
  const unknown = options.row.filter((name) => !rows.some((row) => row.name === name));
  if (unknown.length > 0) throw new Error(`no such benchmark: ${unknown.join(", ")}; see --list`);
  if (options.row.length > 0) return rows.filter((row) => options.row.includes(row.name));
  return rows.filter((row) => !options.quick || row.heavy !== true);
}

async function measure(row: Row): Promise<RowResult> {
  console.error(`measuring ${row.name} …`);
  const metrics = await row.run(config);
  return { name: row.name, setup: describeSetup(), metrics };
}

function openResults(name: "quick" | "full"): Results {
  return new Results(join(import.meta.dirname, "results", `${name}.json`));
}

function writeReport(): void {
  const full = openResults("full");
  publish(rows.map((row) => full.get(row.name)).filter(isPresent));
}

function isPresent(result: RowResult | undefined): result is RowResult {
  return result !== undefined;
}

async function measureAll(selected: readonly Row[]): Promise<void> {
  const results = openResults(mode);
  if (options.fresh) results.clear();
  for (const row of selected) {
    if (options.row.length === 0 && results.get(row.name) !== undefined) continue;
    const result = await measure(row);
    results.set(result);
    console.error(terminalTable([result]));
  }
  console.log(terminalTable(selected.map((row) => results.get(row.name)).filter(isPresent)));
  if (!options.quick && options.row.length === 0) writeReport();
}

if (options.list) {
  for (const row of rows) console.log(`${row.name}${row.heavy === true ? " (full only)" : ""}`);
} else if (options.report) {
  writeReport();
} else {
  await measureAll(selectedRows());
}
process.exit(0);
