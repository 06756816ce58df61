/**
 * Runs etcd's own end-to-end suites against Kvorum:
 *
 *   pnpm test etcd                           all of `common`, about a minute per ten tests
 *   pnpm test etcd --suite e2e               CLI, HTTP, TLS, membership and failures
 *   pnpm test etcd --suite robustness        linearizability and watches under kills and network faults; fails if
 *                                            the host is too busy to sustain 100 requests per second
 *   --run 'TestWatch.*'                      run only the matching tests
 *   --one-in 10 --seed 7                     run every tenth of them, from a position that the seed selects
 *   --count 5                                run every test five times
 *   --ctl kvorumctl                          use kvorumctl instead of etcdctl
 *
 * Test output is stored under test/etcd/bin. The last line is `N passed, N failed, N skipped`.
 */
import { once } from "node:events";
import { createWriteStream, symlinkSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { pipeline } from "node:stream/promises";
import { parseArgs } from "node:util";
import { makeTempDir } from "../harness/cleanup.ts";
import { goTools } from "../harness/go-tools.ts";
import { runCommand, startCommand } from "../harness/run-command.ts";
import { sample } from "../harness/sample.ts";
import { PROGRAMS_DIR } from "../harness/server-kind.ts";
import { buildSuite, type BuiltSuite, type Suite, SUITES } from "./build-suite.ts";
import { unsupportedTests } from "./unsupported-tests.ts";

const { values: options } = parseArgs({
  options: {
    suite: { type: "string", default: "common" },
    run: { type: "string", default: "." },
    "one-in": { type: "string" },
    seed: { type: "string", default: "1" },
    count: { type: "string", default: "1" },
    ctl: { type: "string", default: "etcdctl" },
  },
});

/** Returns a directory with the binaries under the names that the suites expect. */
async function createBinDir(): Promise<string> {
  const tools = await goTools("etcdctl", "etcdutl");
  if (tools.skip !== false) throw new Error(tools.skip);
  const dir = makeTempDir("etcd-suite");
  const ctl = options.ctl === "kvorumctl" ? join(PROGRAMS_DIR, "kvorumctl") : tools.path.etcdctl;
  symlinkSync(join(PROGRAMS_DIR, "kvorum"), join(dir, "etcd"));
  symlinkSync(ctl, join(dir, "etcdctl"));
  symlinkSync(tools.path.etcdutl, join(dir, "etcdutl"));
  return dir;
}

/** Sets up a network with an address other than 127.0.0.1, which some tests need. */
const NETWORK_SETUP =
  "ip link set lo up && ip address add 10.99.0.1/24 dev lo && ip route add default dev lo";

/**
 * Returns a command prefix that merges stderr into stdout. If permitted, it also runs the command in its own
 * network namespace, because the suites use fixed ports.
 */
async function isolationPrefix(): Promise<string[]> {
  const command = ["unshare", "--net", "sh", "-c", `${NETWORK_SETUP} && exec "$@" 2>&1`, "sh"];
  const [program, ...args] = [...command, "true"];
  const isAllowed = await runCommand(program, args).then(
    ({ code }) => code === 0,
    () => false,
  );
  return isAllowed ? command : ["sh", "-c", 'exec "$@" 2>&1', "sh"];
}

/** Returns the Go pattern that matches exactly this test or subtest. */
function exactPattern(test: string): string {
  return test
    .split("/")
    .map((part) => `^${part}$`)
    .join("/");
}

/** Returns the Go pattern of the tests to run. */
async function selectTests({ program, cwd }: BuiltSuite, binDir: string): Promise<string> {
  if (options["one-in"] === undefined) return options.run;
  const args = ["-bin-dir", binDir, `-test.list=${options.run}`];
  const { stdout, stderr } = await runCommand(program, args, { cwd, env: process.env });
  const all = stdout.match(/^Test\w+$/gm) ?? [];
  const tests = sample(all, Number(options.seed), Number(options["one-in"]));
  if (tests.length === 0) throw new Error(`--run, --one-in and --seed select no test\n${stderr}`);
  return tests.map(exactPattern).join("|");
}

interface Counts {
  PASS: number;
  FAIL: number;
  SKIP: number;
}

/**
 * A test skips itself if a goroutine of an earlier one is left, as while the member that TestEtcdUnixPeers does not wait for
 * is stopping. Such tests run again in a new process, as `deferred`. A goroutine that never ends fails the suite by its exit status.
 */
async function run(suite: Suite, built: BuiltSuite, deferred?: readonly string[]): Promise<Counts> {
  const { program, cwd } = built;
  const skipped = unsupportedTests[suite];
  const binDir = await createBinDir();
  const printLog = join(import.meta.dirname, "print-log.ts");
  const env = {
    ...process.env,
    TMPDIR: makeTempDir("etcd-suite-data"),
    RESULTS_DIR: join(program, "../results"),
    PRINT_LOG: `${process.execPath} --conditions=source ${printLog}`,
  };
  const flags = ["-test.v", "-test.timeout=3h", `-test.count=${options.count}`];
  const selection = [
    `-test.run=${deferred?.map(exactPattern).join("|") ?? (await selectTests(built, binDir))}`,
    `-test.skip=${Object.keys(skipped).map(exactPattern).join("|")}`,
  ];
  const command = [program, "-bin-dir", binDir, ...flags, ...selection];
  const [file = "", ...args] = [...(await isolationPrefix()), ...command];
  const child = startCommand(file, args, { cwd, env });
  const log = `${program}${deferred === undefined ? "" : ".deferred"}.log`;
  const count: Counts = { PASS: 0, FAIL: 0, SKIP: 0 };
  const notRun = new Set<string>();
  let current = "";
  createInterface({ input: child.stdout! }).on("line", (line) => {
    current = /^=== (?:RUN|CONT|NAME) +(\w+)/.exec(line)?.[1] ?? current;
    if (line.includes("Found leaked goroutined BEFORE test")) notRun.add(current);
    if (notRun.has(/^\s*--- (?:PASS|SKIP): (\w+)/.exec(line)?.[1] ?? "")) return;
    const [, outcome] = /^--- (PASS|FAIL|SKIP): /.exec(line) ?? [];
    if (outcome !== undefined) count[outcome as keyof Counts]++;
    if (/^\s*--- (PASS|FAIL|SKIP)|^panic:/.test(line)) console.log(line);
  });
  await Promise.all([pipeline(child.stdout!, createWriteStream(log)), once(child, "close")]);
  // A panic ends the suite without a result line for the running test or for any later one.
  if (child.exitCode !== (count.FAIL === 0 ? 0 : 1)) {
    const status = child.signalCode ?? `exit status ${child.exitCode}`;
    console.log(`the suite ended early with ${status}; its remaining tests did not run`);
    count.FAIL++;
  }
  console.log(`test output: ${log}`);
  if (notRun.size === 0) return count;
  console.log(`a test leaked a goroutine, so these skipped themselves: ${[...notRun].join(", ")}`);
  if (deferred !== undefined) return { ...count, FAIL: count.FAIL + 1 };
  const { PASS, FAIL, SKIP } = await run(suite, built, [...notRun]);
  return { PASS: count.PASS + PASS, FAIL: count.FAIL + FAIL, SKIP: count.SKIP + SKIP };
}

const suite = SUITES.find((name) => name === options.suite);
if (suite === undefined) throw new Error(`--suite must be one of ${SUITES.join(", ")}`);
const count = await run(suite, await buildSuite(suite));
const unsupported = Object.entries(unsupportedTests[suite]);
for (const [test, reason] of unsupported) console.log(`skipped: ${test}: ${reason}`);
console.log(
  `${count.PASS} passed, ${count.FAIL} failed, ${count.SKIP + unsupported.length} skipped`,
);
process.exit(count.FAIL === 0 && count.PASS > 0 ? 0 : 1);
