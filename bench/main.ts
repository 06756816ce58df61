/**
 * Benchmarks Kvorum against etcd on this host: `pnpm bench [options]`.
 *
 *   --quick   up to three short runs of each fast benchmark, or of those of `--row`
 *   --row     run only this benchmark, even if it has a saved result (repeatable)
 *   --runs    the number of runs per server, instead of each benchmark's default
 *   --seconds the duration of a run, instead of each benchmark's default
 *   --delay   a round-trip time in milliseconds for the `distance` benchmark, instead of 2 and 60 (repeatable)
 *   --mbit    the bandwidth of its links in Mbit/s, instead of no limit
 *   --keys    the number of keys in `snapshots`, `compaction` and `compaction-scaling`, or of versions in `aged-store`
 *   --bytes   the size of each value in the first three, up to 15,000
 *   --against run that commit or release of Kvorum in etcd's place; the results are only printed
 *   --archive measure the release archive on its own Node.js, as every run that publishes does
 *   --fresh   discard the saved results of this mode (quick or full)
 *   --publish publish the benchmarks of `--row` after measuring them, unless a table or the chart would then mix releases
 *   --report  publish the saved full-length results without measuring; with `--row`, only those
 *   --list    list the benchmarks
 *
 * Without `--row`, benchmarks that have a saved result for the same mode, release and host are skipped. Results are saved in
 * bench/results/*.json, and a complete full run also publishes them (see publish.ts).
 */
import { spawnSync } from "node:child_process";
import { dirname, join } from "node:path";
import { parseArgs } from "node:util";
import { unpackArchive } from "../test/harness/unpacked-archive.ts";
import { replaceEtcd } from "../test/harness/server-kind.ts";
import { buildBaseline } from "./baseline.ts";
import { setBaselineCheckout } from "./library/library-command.ts";
import { parseCount } from "./parse-count.ts";
import { publish } from "./publish.ts";
import { terminalTable } from "./report.ts";
import { describeSetup, type BenchmarkResult, Results } from "./results.ts";
import type { RunConfig, Benchmark } from "./benchmark.ts";
import { benchmarks } from "./all-benchmarks.ts";

const QUICK: RunConfig = { runs: 3, seconds: 2 };
const FULL: RunConfig = { runs: 5, seconds: 4 };

const { values: options } = parseArgs({
  options: {
    quick: { type: "boolean", default: false },
    row: { type: "string", multiple: true, default: [] },
    runs: { type: "string" },
    seconds: { type: "string" },
    delay: { type: "string", multiple: true },
    mbit: { type: "string" },
    keys: { type: "string" },
    bytes: { type: "string" },
    against: { type: "string" },
    archive: { type: "boolean", default: false },
    fresh: { type: "boolean", default: false },
    publish: { type: "boolean", default: false },
    report: { type: "boolean", default: false },
    list: { type: "boolean", default: false },
  },
});

if (options.quick && options.publish) throw new Error("--quick runs are too short to publish");
const { against } = options;
if (against !== undefined && (options.publish || options.report || options.fresh)) {
  throw new Error("--against saves no results: omit --publish, --report and --fresh");
}
const isPublishing =
  options.publish || (!options.quick && options.row.length === 0 && against === undefined);
const mode = options.quick ? "quick" : "full";
const runs = parseCount("runs", options.runs);
const seconds = parseCount("seconds", options.seconds);
const delaysMs = options.delay?.flatMap((delay) => parseCount("delay", delay) ?? []);
const megabits = parseCount("mbit", options.mbit);
const keys = parseCount("keys", options.keys);
const valueBytes = parseCount("bytes", options.bytes);

function configOf(benchmark: Benchmark): RunConfig {
  const defaults = options.quick
    ? { ...QUICK, runs: benchmark.quickRuns ?? QUICK.runs }
    : (benchmark.fullConfig ?? FULL);
  return {
    runs: runs ?? defaults.runs,
    seconds: seconds ?? defaults.seconds,
    delaysMs,
    megabits,
    keys,
    valueBytes,
  };
}

function selectBenchmarks(): readonly Benchmark[] {
  const unknown = options.row.filter(
    (name) => !benchmarks.some((benchmark) => benchmark.name === name),
  );
  if (unknown.length > 0) throw new Error(`no such benchmark: ${unknown.join(", ")}; see --list`);
  if (options.row.length > 0) {
    return benchmarks.filter((benchmark) => options.row.includes(benchmark.name));
  }
  return benchmarks.filter((benchmark) => !options.quick || benchmark.isSlow !== true);
}

async function measure(benchmark: Benchmark): Promise<BenchmarkResult> {
  console.error(`measuring ${benchmark.name} …`);
  const metrics = await benchmark.run(configOf(benchmark));
  return { name: benchmark.name, setup: describeSetup(), metrics };
}

function openResults(name: "quick" | "full"): Results {
  return new Results(join(import.meta.dirname, "results", `${name}.json`));
}

function writeReport(): void {
  const full = openResults("full");
  publish(
    selectBenchmarks()
      .map((benchmark) => full.get(benchmark.name))
      .filter(isPresent),
  );
}

function isPresent(result: BenchmarkResult | undefined): result is BenchmarkResult {
  return result !== undefined;
}

async function measureAll(selected: readonly Benchmark[]): Promise<void> {
  const results = openResults(mode);
  if (options.fresh) results.clear();
  for (const benchmark of selected) {
    const isSaved = results.get(benchmark.name)?.setup === describeSetup();
    if (options.row.length === 0 && isSaved) continue;
    const skipReason = await benchmark.skipReason?.();
    if (skipReason !== undefined) {
      console.error(`skipped ${benchmark.name}: ${skipReason}`);
      continue;
    }
    const result = await measure(benchmark);
    results.set(result);
    console.error(terminalTable([result]));
  }
  const measured = selected.map((benchmark) => results.get(benchmark.name)).filter(isPresent);
  console.log(terminalTable(measured));
  if (isPublishing) publish(measured);
}

async function compareWith(commit: string, selected: readonly Benchmark[]): Promise<void> {
  const launchers = await buildBaseline(commit);
  replaceEtcd(launchers);
  setBaselineCheckout(dirname(launchers));
  const results = [];
  for (const benchmark of selected) {
    const skipReason = benchmark.needsEtcd ? "it needs etcd" : await benchmark.skipReason?.();
    if (skipReason === undefined) results.push(await measure(benchmark));
    else console.error(`skipped ${benchmark.name}: ${skipReason}`);
  }
  console.log(terminalTable(results, commit));
}

/** Members run on the runtime of this process, so the benchmarks start again on the archive's. */
async function rerunOnArchive(): Promise<number> {
  const { node, env } = await unpackArchive();
  const args = [...process.execArgv, ...process.argv.slice(1)];
  return spawnSync(node, args, { env: { ...process.env, ...env }, stdio: "inherit" }).status ?? 1;
}

if (options.list) {
  for (const benchmark of benchmarks) {
    console.log(`${benchmark.name}${benchmark.isSlow === true ? " (full only)" : ""}`);
  }
} else if (options.report) {
  writeReport();
} else if ((options.archive || isPublishing) && !("KVORUM_TEST_PROGRAMS" in process.env)) {
  process.exit(await rerunOnArchive());
} else if (against !== undefined) {
  await compareWith(against, selectBenchmarks());
} else {
  await measureAll(selectBenchmarks());
}
process.exit(0);
