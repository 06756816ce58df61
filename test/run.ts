/**
 * The script behind `pnpm test`. Runs the unit tests in one process, the simulation with a few seeds, then
 * every suite that starts real processes, each in its own process and two at a time. The last line is `N
 * passed, N failed`, followed by `, N skipped` when something could not be tested here.
 *
 * `*.long.test.ts` files run with `--long`, or when a part of their path is given. Random searches then try more cases.
 *
 * A few suites also run on the other supported releases of Node.js, and with `--long` the quick unit tests on the
 * newest. `--node 24` runs everything on that release alone. A deprecation warning fails the test that causes it.
 *
 * Usage: `node --conditions=source --import tsx test/run.ts [--long] [--node MAJOR] [part-of-a-path …]`
 */
import { readdirSync } from "node:fs";
import { join, relative } from "node:path";
import { parseArgs } from "node:util";
import { bundlePrograms } from "./harness/bundled-programs.ts";
import { goTools } from "./harness/go-tools.ts";
import { NODE_MAJORS, nodeRelease, OWN_MAJOR } from "./harness/node-releases.ts";
import { type Outcome, runSuite, type Suite } from "./harness/suite-process.ts";

const root = join(import.meta.dirname, "..");
const CONCURRENCY = Number(process.env["KVORUM_TEST_CONCURRENCY"] ?? 2);
const SIMULATION_SEEDS = 30;

/** The longest suites start first, so that none of them runs alone at the end. */
const FIRST = [
  "upgrade/",
  "ctl/doctor",
  "e2e/kvorumctl",
  "e2e/kill",
  "client/watch",
  "e2e/replace",
  "backup/",
];

/** Suites for every release of Node.js: a member that starts and stops, TLS clients. */
const ON_EVERY_NODE = [
  "test/e2e/launcher.test.ts",
  "test/e2e/clean-stop.test.ts",
  "test/client/tls-address.test.ts",
];

/** Suites for the newest release, where deprecations appear first. With `--long` they run on every release. */
const ON_NEWEST_NODE = [
  "test/e2e/tls.test.ts",
  "test/e2e/snapshot.test.ts",
  "test/ctl/snapshot.test.ts",
];

function rank(suite: Suite): number {
  const place = FIRST.findIndex((part) => suite.name.includes(part));
  return place < 0 ? FIRST.length : place;
}

function fileSuite(file: string): Suite {
  return { name: file, script: ["test/suite.ts", file] };
}

/** Suites below `test/` that start processes. unit.ts runs the tests beside the code. */
function processSuites(): Suite[] {
  return readdirSync(join(root, "test"), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith(".test.ts"))
    .map((entry) => relative(root, join(entry.parentPath, entry.name)))
    .filter((file) => file !== "test/tidy.test.ts" && file !== "test/compatibility.test.ts")
    .sort()
    .map(fileSuite)
    .sort((a, b) => rank(a) - rank(b));
}

const outcomes: Outcome[] = [];

async function runAndShow(suite: Suite): Promise<void> {
  const outcome = await runSuite(suite);
  outcomes.push(outcome);
  const mark = outcome.failed > 0 ? "not ok" : "ok";
  const counts = [
    `${outcome.passed} passed`,
    ...(outcome.failed > 0 ? [`${outcome.failed} failed`] : []),
    ...(outcome.skipped.length > 0 ? [`${outcome.skipped.length} skipped`] : []),
  ];
  console.log(
    `${mark.padEnd(7)}${suite.name.padEnd(44)} ${outcome.seconds.toFixed(1).padStart(6)} s   ${counts.join(", ")}`,
  );
  for (const skipped of outcome.skipped) console.log(`         skipped ${skipped}`);
  if (outcome.failed > 0) console.log(`${outcome.output.trimEnd()}\n`);
}

async function runAll(suites: readonly Suite[], concurrency: number): Promise<void> {
  const waiting = [...suites];
  const work = async (): Promise<void> => {
    for (let suite = waiting.shift(); suite !== undefined; suite = waiting.shift()) {
      await runAndShow(suite);
    }
  };
  await Promise.all(Array.from({ length: concurrency }, work));
}

const { values: options, positionals: wanted } = parseArgs({
  allowPositionals: true,
  options: { node: { type: "string" }, long: { type: "boolean", default: false } },
});
if (options.long) process.env["KVORUM_TEST_LONG"] = "1";
const selected = ({ name }: Suite): boolean =>
  wanted.length === 0
    ? options.long || !name.includes(".long.test.")
    : wanted.some((part) => name.includes(part));

/** Later suites find the programs, or report why they are missing. */
async function buildPrograms(): Promise<void> {
  process.env["KVORUM_TEST_PROGRAMS"] = await bundlePrograms();
  await goTools("etcd", "etcdctl", "everyday", "badrequests", "etcdutl").catch(console.error);
}

// Once, while other suites run.
const building = buildPrograms();
const UNIT: Suite = { name: "unit", script: ["test/unit.ts"] };
const SLOW_UNIT: Suite = { name: "unit, slow", script: ["test/unit.ts", "--slow"] };
const SIMULATION: Suite = {
  name: "simulation",
  script: ["test/sim/main.ts", "--seeds", String(SIMULATION_SEEDS)],
  plain: true,
};

/** The suites for another release of Node.js. They count as skipped when that release is not available. */
async function onNode(major: number, suites: readonly Suite[]): Promise<Suite[]> {
  const chosen = suites.map((suite) => ({ ...suite, name: `${suite.name} (Node ${major})` }));
  const needed = chosen.filter(selected);
  if (needed.length === 0) return [];
  const release = await nodeRelease(major);
  if ("path" in release) return needed.map((suite) => ({ ...suite, node: release.path }));
  for (const suite of needed) {
    console.log(`skipped ${suite.name}: ${release.skip}`);
    outcomes.push({ suite, passed: 0, failed: 0, skipped: [release.skip], seconds: 0, output: "" });
  }
  return [];
}

if (options.node === undefined) {
  await runAll([SLOW_UNIT, UNIT, SIMULATION].filter(selected), CONCURRENCY);
  await building;
  const suites = processSuites().filter(selected);
  const others = NODE_MAJORS.filter((one) => one !== OWN_MAJOR);
  for (const major of others) {
    const isNewest = major === others.at(-1);
    const more = options.long || isNewest ? ON_NEWEST_NODE : [];
    const files = [...more, ...ON_EVERY_NODE].map(fileSuite);
    suites.push(...(await onNode(major, options.long && isNewest ? [UNIT, ...files] : files)));
  }
  await runAll(suites, CONCURRENCY);
} else {
  await building;
  const all = [SLOW_UNIT, UNIT, SIMULATION, ...processSuites()];
  await runAll(await onNode(Number(options.node), all), CONCURRENCY);
}

const sum = (of: (outcome: Outcome) => number): number =>
  outcomes.reduce((total, outcome) => total + of(outcome), 0);
const failed = sum((outcome) => outcome.failed);
const skipped = sum((outcome) => outcome.skipped.length);
console.log(`all suites took ${(performance.now() / 1000).toFixed(0)} s`);
for (const outcome of outcomes.filter((one) => one.failed > 0)) {
  console.log(`failed: ${outcome.suite.name}`);
}
console.log(
  `${sum((outcome) => outcome.passed)} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ""}`,
);
process.exitCode = failed > 0 || outcomes.length === 0 ? 1 : 0;
