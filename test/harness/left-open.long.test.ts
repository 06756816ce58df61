/** When a failing test leaves its server open, the run must exit on its own and name the test and the server. */
import assert from "node:assert/strict";
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { fileURLToPath } from "node:url";
import { runCommand, type RunResult } from "./run-command.ts";

const RUNNER = import.meta.resolve("./run-test-files.ts");
const SUITE = fileURLToPath(import.meta.resolve("../suite.ts"));
/** The watchdog timers need at most six seconds. The rest is slack for a busy host. */
const TIMEOUT_MS = 60_000;

/** Runs a file whose only test, "a broken test", opens a server and then runs the statement `body`. */
function runBroken(t: TestContext, body: string, runner: readonly string[]): Promise<RunResult> {
  const dir = realpathSync(mkdtempSync(join(tmpdir(), "kvorum-left-open-")));
  t.after(() => rmSync(dir, { recursive: true }));
  const lines = [
    'import { createServer } from "node:net";',
    'import { test } from "node:test";',
    'test("a broken test", async () => {',
    '  await new Promise((resolve) => createServer().listen(0, "127.0.0.1", () => resolve(0)));',
    `  ${body}`,
    "});",
  ];
  writeFileSync(join(dir, "broken.test.mts"), lines.join("\n"));
  return runCommand(process.execPath, runner, { cwd: dir, timeoutMs: TIMEOUT_MS });
}

/** Returns the Node arguments that run the file as test/unit.ts does. */
function unitRunnerArgs(extraCode = ""): string[] {
  const script = [
    `import { limitEachTest, runTestFiles, testThatAllIsClosed } from ${JSON.stringify(RUNNER)};`,
    'await runTestFiles(["broken.test.mts"].map((name) => `${process.cwd()}/${name}`));',
    extraCode,
    "testThatAllIsClosed();",
  ];
  return ["--input-type=module", "--eval", script.join("\n")];
}

function assertLeakReported({ code, stdout, stderr }: RunResult): void {
  const output = stdout + stderr;
  assert.equal(code, 1, output);
  assert.match(output, /TCPSERVERWRAP of "a broken test"/);
}

test("a server leaked by a failed unit test is reported", async (t) => {
  assertLeakReported(await runBroken(t, 'throw new Error("failed");', unitRunnerArgs()));
});

test("a hanging unit test is aborted and reported", async (t) => {
  const result = await runBroken(
    t,
    "await new Promise(() => 0);",
    unitRunnerArgs("limitEachTest(2_000);"),
  );
  assertLeakReported(result);
  assert.match(result.stderr, /did not end: "a broken test"/);
});

test("a server leaked by a failed test in a suite is reported, with the test's error", async (t) => {
  const result = await runBroken(t, 'throw new Error("the cause");', [SUITE, "broken.test.mts"]);
  assertLeakReported(result);
  assert.match(result.stderr, /failed: a broken test\nError: the cause/);
});
