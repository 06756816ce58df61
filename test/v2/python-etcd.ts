/** Runs python-etcd's own tests, with the server installed as `etcd`. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { makeTempDir } from "../harness/cleanup.ts";
import { netnsSkipReason, runInNetns } from "../harness/netns.ts";
import { openPython } from "../harness/python.ts";
import { minimalEnv } from "../harness/run-command.ts";

const { skip: pythonSkip, path: python } = await openPython();

/** The tests use fixed ports, so they need a private network namespace. */
export const skipPythonEtcd: string | false = pythonSkip || (await netnsSkipReason());

export interface PythonEtcdRun {
  /** The command line that the tests start for each member, without flags. */
  readonly server: readonly string[];
  readonly members: number;
  /** Substrings of the test names to run. Runs all tests if omitted. */
  readonly names?: readonly string[];
}

/** Resolves to "passed" or the failure reason, keyed by test name. */
export async function runPythonEtcd(run: PythonEtcdRun): Promise<Record<string, string>> {
  const dir = makeTempDir("python-etcd");
  const command = run.server.map((word) => `'${word}'`).join(" ");
  const script = `#!/bin/sh\nexec ${command} --enable-v2 "$@" >>etcd.log 2>&1\n`;
  writeFileSync(join(dir, "etcd"), script, { mode: 0o755 });
  const tests = join(import.meta.dirname, "python-etcd-tests.py");
  const env = minimalEnv({ PATH: `${dir}:${process.env["PATH"]}` });
  const { code, stdout, stderr } = await runInNetns(
    `exec ${python} ${tests} ${run.members} ${(run.names ?? []).join(" ")}`,
    { cwd: dir, env, timeoutMs: 280_000 },
  );
  assert.equal(code, 0, stderr.slice(-4_000));
  return JSON.parse(stdout) as Record<string, string>;
}
