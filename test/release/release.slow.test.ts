import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { parse } from "yaml";
import { SCRIPTS } from "../../scripts/tasks.ts";
import { listChecks } from "../deploy/checks.ts";
import { rotate } from "../failover/rotation.ts";
import { AUTH_KINDS } from "../failover/scene.ts";
import { TOPOLOGIES } from "../failover/topologies.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { minimalEnv } from "../harness/run-command.ts";
import type { Counts } from "../harness/suite-process.ts";
import { allSuites } from "../suites.ts";
import { listParts, selectParts } from "./parts.ts";
import { readsProse } from "./reads-prose.ts";
import { forEachStep } from "./schedule.ts";
import { findObstacle, formatReport, formatVerdict } from "./report.ts";
import { findProblems, logName, Results } from "./results.ts";
import { defaultSeed, readSource, type Source } from "./source.ts";
import { stepCounts } from "./step-counts.ts";
import type { Part, Step } from "./step.ts";
import { LONG_PERIOD, REPLACED_BY_TASK } from "./suite-parts.ts";

const read = (file: string): string =>
  readFileSync(join(import.meta.dirname, "../..", file), "utf8");
const stepNames = (parts: readonly Part[]): string[] =>
  parts.flatMap(({ steps }) => steps.map(({ name }) => name));

const ALL = listParts({ seed: 77, isFull: true });
const SAMPLES = Array.from({ length: LONG_PERIOD }, (_, index) => listParts({ seed: 77 + index }));
const STEPS = [...ALL, ...SAMPLES.flat()].flatMap(({ steps }) => steps);
const PASSED = { passed: 2, failed: 0, skipped: [] };
const FAILED = { ...PASSED, failed: 1 };
const SKIPPED = { ...PASSED, skipped: ["mount: needs root"] };
const CODE: Step = { name: "code", script: ["test/e2e/kill.ts", "--rounds", "1"] };
const LONGER: Step = { ...CODE, script: CODE.script.with(-1, "10") };
const MANUAL: Step = { name: "manual", script: ["test/suite.ts", "test/docs/readme.test.ts"] };
const PARTS = [CODE, MANUAL].map((step) => ({ name: step.name, steps: [step] }));

function open(dir: string, changes: Partial<Source> = {}): Results {
  return new Results(dir, { commit: "c1", isCommitted: true, code: "a", prose: "a", ...changes });
}

/** Records each result in a job of its own, and returns a directory with copies of all. */
function mergeJobs(...jobs: (readonly [Step, Counts])[]): string {
  const merged = makeTempDir("results");
  for (const [step, counts] of jobs) {
    const dir = makeTempDir("job");
    open(dir).record(step, counts, 90);
    cpSync(dir, merged, { recursive: true });
  }
  return merged;
}

test("a full run, like a series of samples, has each suite or else its longer version", () => {
  for (const parts of [ALL, SAMPLES.flat()]) {
    const names = new Set(stepNames(parts).map((name) => name.replace(/ \(rotation.*/, "")));
    for (const { name } of allSuites())
      assert.equal(names.has(name), !(name in REPLACED_BY_TASK), name);
    for (const [suite, task] of Object.entries(REPLACED_BY_TASK)) {
      assert.ok(names.has(task) && allSuites().some(({ name }) => name === suite), suite);
    }
  }
});

test("each sample has every part but QEMU, both engines, and one failover matrix", () => {
  for (const parts of SAMPLES) {
    const filled = parts.filter(({ steps }) => steps.length > 0).map(({ name }) => name);
    assert.deepEqual(
      [...filled, "vm"],
      ALL.map(({ name }) => name),
    );
    const storage = stepNames(selectParts(parts, ["storage"]));
    assert.equal(new Set(storage.map((name) => name.includes("RocksDB"))).size, 2);
    assert.equal(stepNames(selectParts(parts, ["failover/matrix"])).length, 1);
  }
});

test("a full run gives a situation of the failover matrix each kind of auth on each engine, and each topology", () => {
  const { steps } = selectParts(ALL, ["failover/matrix"])[0]!;
  const setups = steps.map(({ env }) => rotate(5, Number(env?.["SEED"])));
  assert.equal(
    new Set(setups.map(({ auth, engine }) => auth + engine)).size,
    AUTH_KINDS.length * 2,
  );
  assert.deepEqual(
    new Set(setups.map(({ topology }) => topology)),
    new Set(Object.keys(TOPOLOGIES)),
  );
});

test("each sample runs the backup model and the procedures once, with its seed", () => {
  for (const [index, parts] of SAMPLES.entries()) {
    const { steps } = selectParts(parts, ["backup/model", "procedures/"])[0]!;
    assert.deepEqual(
      steps.map(({ env }) => Number(env?.["SEED"])),
      [77 + index, 77 + index],
    );
  }
});

test("every test task is in a part", () => {
  const used = ["test/run.ts", "test/release/main.ts", ...STEPS.map(({ script }) => script[0])];
  for (const [name, { programs }] of Object.entries(SCRIPTS["test"]!)) {
    assert.ok(used.includes(programs[0]![0]), `no part runs "pnpm test ${name}"`);
  }
});

test("each deployment check is in exactly one step", () => {
  const filters = selectParts(ALL, ["deploy"])[0]!.steps.map(({ script }) => script.at(-1)!);
  for (const { name } of listChecks()) {
    assert.equal(filters.filter((filter) => name.includes(filter)).length, 1, name);
  }
});

test("steps have unique names that depend on neither seed nor scale", () => {
  assert.deepEqual(
    [...new Set(stepNames(ALL))],
    stepNames(listParts({ seed: 78, isFull: true, scale: 10 })),
  );
});

test("scripts get only flags that they declare, and the seed if they take one", () => {
  for (const { name, script } of STEPS.filter(({ isScript }) => isScript)) {
    const source = read(script[0]!);
    for (const flag of script.filter((arg) => arg.startsWith("--"))) {
      assert.match(source, new RegExp(`\\b${flag.slice(2)}"?: \\{ type`), `${name}: ${flag}`);
    }
    if (!/\bseed: \{ type/.test(source)) continue;
    assert.ok(
      STEPS.some((step) => step.script[0] === script[0] && step.script.includes("77")),
      name,
    );
  }
});

test("the release workflow publishes only after every part", () => {
  const jobs = <T>(name: string): T =>
    (parse(read(`.github/workflows/${name}.yml`)) as { jobs: T }).jobs;
  const { part } = jobs<{ part: { strategy: { matrix: { part: string[] } } } }>("release-tests");
  assert.deepEqual(
    part.strategy.matrix.part,
    ALL.map(({ name }) => name),
  );
  const { tests, publish } = jobs<{ tests: { uses: string }; publish: { needs: string[] } }>(
    "release",
  );
  assert.equal(tests.uses, "./.github/workflows/release-tests.yml");
  assert.ok(publish.needs.includes("tests"));
});

test("a word selects a part, or else steps", () => {
  assert.deepEqual(stepNames(selectParts(ALL, ["upgrade", "hosts faults"])), [
    "hosts faults",
    "hosts faults (RocksDB)",
    "upgrade",
  ]);
  assert.throws(() => selectParts(ALL, ["core", "typo"]), /no part or step matches "typo"/);
});

test("the results of several jobs give one verdict", () => {
  assert.equal(findObstacle(PARTS, open(mergeJobs([CODE, PASSED]))), "incomplete: manual");
  const results = open(mergeJobs([CODE, SKIPPED], [CODE, PASSED], [MANUAL, PASSED]));
  assert.deepEqual(formatReport(PARTS, results).split("\n"), [
    "PART    RESULT  STEPS  PASSED  FAILED  SKIPPED  MINUTES",
    "code    passed  1/1    2       0       0        1.5",
    "manual  passed  1/1    2       0       0        1.5",
    "",
  ]);
  assert.equal(formatVerdict(PARTS, results), "c1 can be released");
});

test("a resumed run repeats a step that was skipped, or that passed with other arguments", () => {
  const results = open(mergeJobs([CODE, PASSED], [MANUAL, SKIPPED]));
  const pending = [CODE, LONGER, MANUAL].filter((step) => results.needsRun(step, false));
  assert.deepEqual(pending, [LONGER, MANUAL]);
});

test("every step runs once, those of a serial part in turn, and exclusive ones alone", async () => {
  const parts = listParts({ seed: 1 });
  const serial = parts.filter(({ isConcurrent }) => !isConcurrent);
  const [running, finished] = [new Set<Step>(), [] as string[]];
  await forEachStep(parts, async (step) => {
    running.add(step);
    const counts = serial.map(({ steps }) => steps.filter((other) => running.has(other)).length);
    assert.match(counts.filter(Boolean).join(), /^(1(,1)?)?$/, step.name);
    assert.ok(running.size === 1 || [...running].every(({ isExclusive }) => !isExclusive));
    await new Promise((resolve) => setImmediate(resolve));
    running.delete(step);
    finished.push(step.name);
  });
  const names = parts.flatMap(({ steps }) => steps.map(({ name }) => name));
  assert.deepEqual(finished.toSorted(), names.toSorted());
});

test("other code voids every result, and other prose only those of the manual", () => {
  const dir = mergeJobs([CODE, PASSED], [MANUAL, PASSED]);
  assert.equal(findObstacle(PARTS, open(dir, { commit: "c2" })), undefined);
  assert.equal(findObstacle(PARTS, open(dir, { prose: "b" })), "incomplete: manual");
  assert.equal(findObstacle(PARTS, open(dir, { code: "b" })), "incomplete: code, manual");
  assert.equal(findObstacle(PARTS, open(dir, { isCommitted: false })), "uncommitted changes");
});

test("steps that read a page are recognized, also through a helper", () => {
  const reads = (word: string): boolean =>
    readsProse(STEPS.find(({ name }) => name.includes(word))!);
  for (const word of [
    "tidy.test",
    "benchmarks-page",
    "v2/manual",
    "resize-script",
    "deploy migrate",
  ]) {
    assert.ok(reads(word), word);
  }
  assert.deepEqual(["unit 1", "ctl/basics", "hosts faults", "small-member"].filter(reads), []);
});

test("a failure outweighs other passes until --retry, and the verdict names the step", () => {
  const dir = mergeJobs([CODE, FAILED], [CODE, PASSED], [LONGER, PASSED], [MANUAL, PASSED]);
  assert.equal(findObstacle(PARTS, open(dir)), "failed: code");
  assert.equal(open(dir).get(LONGER)?.failed, 1);
  assert.deepEqual(
    [open(dir).needsRun(CODE, false), open(dir).needsRun(CODE, true)],
    [false, true],
  );
  const failure = open(dir).record(CODE, FAILED, 1);
  assert.equal(findObstacle(PARTS, open(dir)), "failed: code");
  const pass = open(dir).record(CODE, PASSED, 1);
  assert.equal(findObstacle(PARTS, open(dir)), undefined);
  assert.equal(formatVerdict(PARTS, open(dir)), "c1 can be released; retried: code");
  const logs = formatReport(PARTS, open(dir)).match(/(?<=^code: retried after .* logs\/).*/gm)!;
  assert.equal(new Set([...logs, logName(pass)]).size, 3);
  assert.ok(logs.includes(logName(failure)));
});

test("a script fails through an unlisted skip, its exit status, or a run without tests", () => {
  const problems = (name: string, output: string, failed = 0): string[] => {
    const suite = { name, script: [], isScript: true } as const;
    return findProblems(name, stepCounts({ ...PASSED, failed, suite, output, seconds: 0 }));
  };
  assert.deepEqual(problems("vm", "skipped arm64: needs qemu\n1 passed, 0 failed, 2 skipped"), [
    "skipped arm64: needs qemu",
    "skipped 1 without a reason",
  ]);
  assert.deepEqual(problems("hosts", "  61s skipped: round 2"), ["skipped round 2"]);
  assert.deepEqual(problems("sim", "3 passed, 0 failed", 1), ["1 failed"]);
  assert.deepEqual(problems("sim", "0 passed, 0 failed"), ["ran no test"]);
  const listed =
    "--- SKIP: TestSnapshotWithNoAuth (0s)\nskipped: TestAuthority: why\n9 passed, 0 failed, 2 skipped";
  assert.deepEqual(problems("etcd --suite common", listed), []);
  assert.equal(problems("etcd --suite e2e", listed).length, 2);
  for (const name of ["TestKVPut", "TestSnapshotWithNoAuthX", "TestKVGetStream/NoTLS"]) {
    assert.equal(problems("etcd --suite common", `    --- SKIP: ${name} (0s)`).length, 1, name);
  }
  assert.equal(problems("deploy", listed).length, 2);
});

test("an edit changes the hash of the code or of the prose, and a commit changes neither", {
  skip: spawnSync("git", ["--version"]).status !== 0 && "git is not installed",
}, () => {
  const cwd = makeTempDir("source");
  const commit = (): void => {
    for (const args of ["init", "add .", "-c user.name=t -c user.email=t@t commit -m change"]) {
      execFileSync("git", args.split(" "), { cwd, env: minimalEnv(), stdio: "pipe" });
    }
  };
  const write = (file: string, text: string) => () => writeFileSync(join(cwd, file), text);
  const changedBy = (change: () => void): string => {
    const before = readSource(cwd);
    change();
    const after = readSource(cwd);
    assert.equal(after.isCommitted, change === commit);
    assert.equal(defaultSeed(before) === defaultSeed(after), before.code === after.code);
    return (["code", "prose"] as const).filter((key) => before[key] !== after[key]).join();
  };
  write("old", "1")();
  commit();
  const remove = (): void => rmSync(join(cwd, "old"));
  const changes = [write("new", "1"), write("old", "2"), write("page.md", "1"), remove, commit];
  assert.deepEqual(changes.map(changedBy), ["code", "code", "prose", "code", ""]);
});
