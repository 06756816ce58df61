import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { parse } from "yaml";
import { SCRIPTS } from "../../scripts/tasks.ts";
import { listChecks } from "../deploy/checks.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { minimalEnv } from "../harness/run-command.ts";
import type { Counts } from "../harness/suite-process.ts";
import { allSuites } from "../suites.ts";
import { listParts, type Part, selectParts } from "./parts.ts";
import { findObstacle, formatReport } from "./report.ts";
import { findProblems, Results, type ResultsOptions } from "./results.ts";
import { isCommitted, readSource } from "./source.ts";
import { stepCounts } from "./step-counts.ts";

const read = (file: string): string =>
  readFileSync(join(import.meta.dirname, "../..", file), "utf8");
const stepNames = (parts: readonly Part[]): string[] =>
  parts.flatMap(({ steps }) => steps.map(({ name }) => name));

const ALL = listParts(77);
const STEPS = ALL.flatMap(({ steps }) => steps);
const PASSED = { passed: 2, failed: 0, skipped: [] };
const FAILED = { ...PASSED, failed: 1 };
const SKIPPED = { ...PASSED, skipped: ["mount: needs root"] };
const PARTS = ["a", "b"].map((name) => ({ name, steps: [{ name, script: [] }] }));

/** Records a run of the commit c1 with seed 7. Returns a function that starts the next run. */
function afterRun(steps: Record<string, Counts>): (options?: Partial<ResultsOptions>) => Results {
  const file = join(makeTempDir("results"), "results.json");
  const first = new Results(file, { source: "c1", seed: 7 });
  for (const [name, counts] of Object.entries(steps)) first.record(name, counts, 90);
  return (options) => new Results(file, { source: "c1", ...options });
}

test("every suite and every test task is in a part", () => {
  const names = stepNames(ALL);
  for (const { name } of allSuites()) assert.ok(names.includes(name), name);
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
  assert.deepEqual([...new Set(stepNames(ALL))], stepNames(listParts(78, 10)));
});

test("scripts get only flags that they declare, and the seed if they take one", () => {
  for (const { name, script } of STEPS.filter(({ timeoutMs }) => timeoutMs !== undefined)) {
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

test("a resumed run keeps its seed, and runs what is missing or was skipped", () => {
  const results = afterRun({ a: PASSED, b: SKIPPED, c: FAILED })();
  assert.equal(results.seed, 7);
  assert.deepEqual(
    ["a", "b", "c", "d"].filter((step) => results.needsRun(step, false)),
    ["b", "d"],
  );
});

test("another commit, or --fresh, starts over with a new seed", () => {
  const next = afterRun({ a: PASSED, b: PASSED });
  assert.equal(findObstacle(PARTS, next()), undefined);
  for (const results of [next({ source: "c2" }), next({ fresh: true })]) {
    assert.notEqual(results.seed, 7);
    assert.equal(findObstacle(PARTS, results), "incomplete: a, b");
  }
});

test("--keep runs the named and the failed steps on the new commit, and reports the others", () => {
  const results = afterRun({ a: PASSED, b: FAILED })({ source: "c2", keep: true });
  assert.deepEqual([results.needsRun("a", false), results.needsRun("a", true)], [false, true]);
  assert.ok(results.needsRun("b", false));
  results.record("b", PASSED, 30);
  assert.deepEqual(formatReport(PARTS, results).split("\n"), [
    "PART  RESULT  STEPS  PASSED  FAILED  SKIPPED  MINUTES  SEED  COMMIT",
    "a     passed  1/1    2       0       0        1.5      7     c1",
    "b     passed  1/1    2       0       0        0.5      7     c2",
    "",
    "1 of 2 results are from other commits",
    "c2 can be released",
  ]);
});

test("a failure stays until --retry, which the report mentions", () => {
  const next = afterRun({ a: FAILED });
  assert.equal(findObstacle(PARTS, next()), "failed: a");
  assert.deepEqual(
    [next(), next({ retry: true })].map((run) => run.needsRun("a", true)),
    [false, true],
  );
  next().record("a", PASSED, 1);
  assert.match(formatReport(PARTS, next()), /^a: retried after a failure$/m);
});

test("a result from uncommitted changes allows no release, even if it is kept", () => {
  const next = afterRun({ a: PASSED });
  next({ source: "c1+ab" }).record("b", PASSED, 1);
  assert.equal(findObstacle(PARTS, next({ keep: true })), "uncommitted changes");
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
  const listed = "--- SKIP: TestX (0s)\nskipped: TestAuthority: why\n9 passed, 0 failed, 2 skipped";
  assert.deepEqual(problems("etcd --suite common", listed), []);
  assert.equal(problems("deploy", listed).length, 2);
});

test("each edit of a tracked or a new file gives another source", {
  skip: spawnSync("git", ["--version"]).status !== 0 && "git is not installed",
}, () => {
  const cwd = makeTempDir("source");
  writeFileSync(join(cwd, "old"), "");
  for (const args of ["init", "add .", "-c user.name=t -c user.email=t@t commit -m first"]) {
    execFileSync("git", args.split(" "), { cwd, env: minimalEnv(), stdio: "pipe" });
  }
  const sources = [readSource(cwd)];
  for (const [index, file] of ["new", "new", "old"].entries()) {
    writeFileSync(join(cwd, file), String(index));
    sources.push(readSource(cwd));
  }
  assert.deepEqual([...new Set(sources)].map(isCommitted), [true, false, false, false]);
});
