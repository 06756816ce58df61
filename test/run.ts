/**
 * Runs the suites of one or more tiers (see suites.ts), each in its own process. The last line is `N passed, N failed`,
 * followed by `, N skipped` if something was excluded, or could not be tested on this machine.
 *
 * A path substring selects suites from any tier. The extended tier repeats a few suites on RocksDB. `--node 27` runs the
 * selection on that release of Node.js, where a deprecation warning fails the test, and `--archive` on the programs and the
 * runtime of the release archive. `--also-on-archive` adds suites that run on the archive to the selection, and `--except`
 * skips suites. With the long tier, randomized tests try more cases.
 *
 * Usage: `pnpm test [--tiers core,extended,long] [--node MAJOR | --archive | --also-on-archive PART …] [--except PART …] [part-of-a-path …]`
 */
import { parseArgs } from "node:util";
import { skipWithoutRocks } from "../packages/server/src/store/storage/testing/rocks-available.ts";
import { bundlePrograms } from "./harness/bundled-programs.ts";
import { occupyDefaultPeerPort } from "./harness/free-ports.ts";
import { fetchNodeRelease } from "./harness/node-releases.ts";
import { prebuildTools } from "./harness/prebuild-tools.ts";
import { forEachSuite, type Outcome, runSuite, type Suite } from "./harness/suite-process.ts";
import { transpileSources } from "./harness/transpiled-sources.ts";
import { allSuites, onRocksdb, type Repeat, TIERS } from "./suites.ts";

const { values: options, positionals: filters } = parseArgs({
  allowPositionals: true,
  options: {
    "also-on-archive": { type: "string", multiple: true, default: [] },
    archive: { type: "boolean", default: false },
    except: { type: "string", multiple: true, default: [] },
    node: { type: "string" },
    tiers: { type: "string", default: "core" },
  },
});
const tiers = options.tiers.split(",");
const unknownTier = tiers.find((tier) => !TIERS.some((known) => known === tier));
if (unknownTier !== undefined) {
  console.error(`unknown tier "${unknownTier}": use ${TIERS.join(", ")}`);
  process.exit(2);
}
const archiveFilters = options["also-on-archive"];
if ([options.archive, archiveFilters.length > 0, options.node].filter(Boolean).length > 1) {
  console.error("use only one of --node, --archive and --also-on-archive");
  process.exit(2);
}
const isLong = tiers.includes("long");
if (isLong) process.env["KVORUM_TEST_LONG"] = "1";
/** Transpiling everything costs as much as it saves in about this many suites. */
const TRANSPILED_SUITES_MIN = 10;

const SUITES = allSuites();
const repeatedOn = (kind: Repeat): Suite[] =>
  SUITES.filter(({ repeats }) => repeats?.includes(kind));

const outcomes: Outcome[] = [];

async function runAndReport(suite: Suite): Promise<void> {
  const outcome = await runSuite(suite, loaderFlags);
  outcomes.push(outcome);
  const mark = outcome.failed > 0 ? "not ok" : "ok";
  const counts = [
    `${outcome.passed} passed`,
    ...(outcome.failed > 0 ? [`${outcome.failed} failed`] : []),
    ...(outcome.skipped.length > 0 ? [`${outcome.skipped.length} skipped`] : []),
  ];
  console.log(
    `${mark.padEnd(7)}${suite.name.padEnd(52)} ${outcome.seconds.toFixed(1).padStart(6)} s   ${counts.join(", ")}`,
  );
  for (const skipped of outcome.skipped) console.log(`         skipped ${skipped}`);
  if (outcome.failed > 0) console.log(`${outcome.output.trimEnd()}\n`);
}

const matchesFilter = ({ name }: Suite): boolean => filters.some((part) => name.includes(part));

/** Returns the suites set up to run on another Node.js release, or reports them as skipped if it is unavailable. */
async function suitesForNode(major: number, suites: readonly Suite[]): Promise<Suite[]> {
  const labeled = suites.map((suite) => ({ ...suite, name: `${suite.name} (Node ${major})` }));
  const selected = filters.length === 0 ? labeled : labeled.filter(matchesFilter);
  if (selected.length === 0) return [];
  const release = await fetchNodeRelease(major);
  if ("path" in release) return selected.map((suite) => ({ ...suite, node: release.path }));
  return skipSuites(selected, release.skip);
}

function skipSuites(suites: readonly Suite[], reason: string): Suite[] {
  for (const suite of suites) {
    console.log(`skipped ${suite.name}: ${reason}`);
    outcomes.push({ suite, passed: 0, failed: 0, skipped: [reason], seconds: 0, output: "" });
  }
  return [];
}

function rocksdbSuites(): Suite[] {
  const selected = repeatedOn("rocksdb")
    .map(onRocksdb)
    .filter((suite) => filters.length === 0 || matchesFilter(suite));
  const reason = skipWithoutRocks();
  return reason === false ? selected : skipSuites(selected, reason);
}

function matchingSuites(parts: readonly string[], among: readonly Suite[] = SUITES): Suite[] {
  const unmatched = parts.find((part) => !among.some(({ name }) => name.includes(part)));
  if (unmatched === undefined) {
    return among.filter(({ name }) => parts.some((part) => name.includes(part)));
  }
  console.error(
    `no suite matches "${unmatched}"; try "pnpm test unit ${unmatched}", or see "pnpm test --help"`,
  );
  return process.exit(2);
}

/** The variable makes a core suite fail if it needs Go. */
function suitesOfTiers(): Suite[] {
  return SUITES.filter(({ tier }) => tiers.includes(tier)).map((suite) =>
    suite.tier === "core" && !isLong ? { ...suite, env: { KVORUM_TEST_CORE: "1" } } : suite,
  );
}

async function suitesForArchive(suites: readonly Suite[]): Promise<Suite[]> {
  if (suites.length === 0) return [];
  const { unpackArchive } = await import("./harness/unpacked-archive.ts");
  const { node, env } = await unpackArchive();
  // The repeats of the extended tier also run the archive's programs.
  if (options.archive) Object.assign(process.env, env);
  return suites.map((suite) => ({
    ...suite,
    name: `${suite.name} (archive)`,
    node,
    env: { ...suite.env, ...env },
  }));
}

const selection = filters.length === 0 ? suitesOfTiers() : matchingSuites(filters);
const added = matchingSuites(archiveFilters);
const excluded = matchingSuites(options.except, [
  ...SUITES,
  ...repeatedOn("rocksdb").map(onRocksdb),
]);
const [onArchive, programs, loaderFlags] = await Promise.all([
  suitesForArchive(options.archive ? selection : added),
  options.archive ? undefined : bundlePrograms(),
  selection.length + added.length < TRANSPILED_SUITES_MIN ? [] : transpileSources(),
  prebuildTools([...selection, ...added], tiers.includes("extended")),
]);
if (programs !== undefined) process.env["KVORUM_TEST_PROGRAMS"] = programs;
// The archive's suites are long, so they must not start last.
let suites = options.archive ? onArchive : [...onArchive, ...selection];
if (options.node !== undefined) suites = await suitesForNode(Number(options.node), suites);
else if (tiers.includes("extended")) suites.push(...rocksdbSuites());
const isExcluded = (suite: Suite): boolean => excluded.some(({ name }) => name === suite.name);
skipSuites(suites.filter(isExcluded), "excluded by --except");
occupyDefaultPeerPort();
await forEachSuite(
  suites.filter((suite) => !isExcluded(suite)),
  runAndReport,
);

const sum = (select: (outcome: Outcome) => number): number =>
  outcomes.reduce((total, outcome) => total + select(outcome), 0);
const failed = sum((outcome) => outcome.failed);
const skipped = sum((outcome) => outcome.skipped.length);
console.log(`all suites took ${(performance.now() / 1000).toFixed(0)} s`);
for (const outcome of outcomes.filter((outcome) => outcome.failed > 0)) {
  console.log(`failed: ${outcome.suite.name}`);
}
console.log(
  `${sum((outcome) => outcome.passed)} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ""}`,
);
process.exitCode = failed > 0 || outcomes.length === 0 ? 1 : 0;
