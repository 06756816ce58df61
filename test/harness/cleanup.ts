/**
 * Cleans up a test process's children and temporary directories. Both are registered on creation and removed
 * when this process exits. If it gets SIGKILL, the test runner kills its process group instead.
 */
import { type ChildProcess } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const children = new Set<ChildProcess>();
const dirs = new Set<string>();
const exitHooks = new Set<() => void>();

function cleanUp(): void {
  for (const child of children) child.kill("SIGKILL");
  for (const hook of exitHooks) hook();
  if (process.env["KVORUM_TEST_KEEP"] !== undefined) return;
  for (const dir of dirs) rmSync(dir, { recursive: true, force: true });
}

process.on("exit", cleanUp);
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  process.once(signal, () => process.exit(1));
}

/** Kills the child when this process exits, if it is still running. */
export function trackChild(child: ChildProcess): void {
  children.add(child);
  child.once("exit", () => children.delete(child));
}

/** Creates an empty directory that is removed when this process exits, unless KVORUM_TEST_KEEP is set. */
export function makeTempDir(label: string): string {
  const dir = mkdtempSync(join(tmpdir(), `kvorum-${label}-`));
  dirs.add(dir);
  return dir;
}

/** Runs `hook` when this process exits. */
export function atExit(hook: () => void): void {
  exitHooks.add(hook);
}
