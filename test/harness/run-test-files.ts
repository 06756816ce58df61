/** Runs test files in this process. If the process hangs, prints what it is waiting for. */
import assert from "node:assert/strict";
import { after, afterEach, beforeEach, test } from "node:test";
import { setImmediate, setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { inspect } from "node:util";
import { currentTest, openHandles, releaseHandles } from "./open-handles.ts";
import { REPORT_SIGNAL } from "./report-signal.ts";

/**
 * How long closed sockets may take to be released. That takes a few event-loop iterations, and longer on a busy host.
 */
const CLOSE_TIMEOUT_MS = 3_000;

/** How long a suite may take to exit after its last test. */
const EXIT_TIMEOUT_MS = 15_000;

/** Errors thrown by callbacks, which a test that is waiting for something else would not notice. */
const uncaught: unknown[] = [];

/** The reporter prints these only when the process ends by itself, and a failed test often leaves something open. */
const failures: string[] = [];

function reportAndExit(): void {
  process.stderr.write(failures.join(""));
  const open = openHandles().map((line) => `  ${line}\n`);
  const errors =
    uncaught.length === 0
      ? ""
      : `uncaught errors:\n${uncaught.map((item) => inspect(item)).join("\n")}\n`;
  process.stderr.write(`\ndid not end: ${currentTest()}\n${errors}left open:\n${open.join("")}`);
  process.exit(1);
}

/** Imports the files. Their tests then run in this order. */
export async function runTestFiles(files: readonly string[]): Promise<void> {
  process.once(REPORT_SIGNAL, reportAndExit);
  process.on("uncaughtExceptionMonitor", (error) => uncaught.push(error));
  beforeEach(() => void uncaught.splice(0));
  afterEach((context) => {
    const { name, error } = context as { name: string; error?: Error | null };
    if (error) failures.push(`\nfailed: ${name}\n${inspect(error.cause ?? error)}\n`);
  });
  for (const file of files) {
    await import(pathToFileURL(file).href);
  }
}

/** Aborts the run if a single test takes longer than this. */
export function limitEachTest(timeoutMs: number): void {
  const timer = setTimeout(reportAndExit, timeoutMs).unref();
  beforeEach(() => void timer.refresh());
}

/**
 * Aborts the run shortly after the last test if something is still open. Call it after all tests are
 * registered, so that the files' own `after` hooks, which stop shared members, run first.
 */
export function exitAfterTests(): void {
  after(() => void setTimeout(reportAndExit, EXIT_TIMEOUT_MS).unref());
}

/** Adds a final test that checks for open resources. Node.js would otherwise wait for them silently forever. */
export function testThatAllIsClosed(): void {
  test("all tests have closed their sockets, servers, timers, threads and processes", async () => {
    const deadline = performance.now() + CLOSE_TIMEOUT_MS;
    while (openHandles().length > 0 && performance.now() < deadline) {
      await sleep(10);
      await setImmediate();
    }
    const open = openHandles();
    releaseHandles();
    setTimeout(reportAndExit, CLOSE_TIMEOUT_MS).unref();
    assert.deepEqual(open, []);
  });
}
