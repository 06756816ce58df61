/**
 * Runs all unit tests in one process by importing every `*.test.ts` file next to the source. A process per file would
 * cost a second each, and these tests have no global state.
 *
 * `*.slow.test.ts` files take seconds (long property-based searches, simulations, crash injection at every write).
 * `pnpm test extended` runs them with `--slow`. `pnpm test unit` runs them only if a path filter matches them.
 *
 * Usage: `pnpm test unit [--slow] [--shard=1/2] [--seed=N] [--few-cases] [path-substring …]`.
 */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { configureGlobal, installGlobalPlugin, interruptAfterTimeLimit } from "fast-check";
import { limitEachTest, runTestFiles, testThatAllIsClosed } from "./harness/run-test-files.ts";
import { useDefaultTestVectors } from "./harness/test-vectors.ts";

const root = join(import.meta.dirname, "..");
const args = process.argv.slice(2);
const runSlow = args.includes("--slow");
const [, shard = 1, shards = 1] = /--shard=(\d+)\/(\d+)/.exec(args.join(" ")) ?? [];
/** Property tests draw the same cases in every run, unless another seed is given. */
const [, seed = 1] = /--seed=(-?\d+)/.exec(args.join(" ")) ?? [];
const filters = args.filter((arg) => !arg.startsWith("--"));
/** The longest test takes ten seconds on a busy machine, and a minute with the cases of the long tier. */
const TEST_TIMEOUT_MS = process.env["KVORUM_TEST_LONG"] === undefined ? 60_000 : 300_000;
// The release tests keep the long time limit, because they load the host more than CI does.
if (args.includes("--few-cases")) delete process.env["KVORUM_TEST_LONG"];

function testFiles(dir: string): string[] {
  return readdirSync(join(root, dir), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && /\.test\.ts$/.test(entry.name))
    .map((entry) => join(entry.parentPath, entry.name))
    .sort();
}

const files = [
  ...["proto", "client", "server", "ctl"].flatMap((name) => testFiles(`packages/${name}/src`)),
  // run.ts, which asks for shards, runs these as suites of their own.
  ...readdirSync(join(root, "test"))
    .filter((name) => shards === 1 && name.endsWith(".test.ts"))
    .map((name) => join(root, "test", name)),
].filter((file) => {
  if (filters.length > 0) return filters.some((part) => file.includes(part));
  return file.includes(".slow.test.") === runSlow;
});

if (files.length === 0) {
  console.error(`no unit test matches "${filters.join(" ")}"; "pnpm test PATH" runs other suites`);
  process.exit(2);
}
useDefaultTestVectors();
limitEachTest(TEST_TIMEOUT_MS);
configureGlobal({ seed: Number(seed) });
// Shrinking a counterexample can take minutes. Limit the time, and report the smallest one found so far.
installGlobalPlugin(interruptAfterTimeLimit(TEST_TIMEOUT_MS / 2, { failOnInterrupt: true }));
await runTestFiles(
  files.filter((_file, position) => position % Number(shards) === Number(shard) - 1),
);
testThatAllIsClosed();
