import assert from "node:assert/strict";
import { runCommand, type RunOptions } from "../harness/run-command.ts";

/** Emulation on a busy host is up to a hundred times slower than the hardware. */
export const SLOW = { timeoutMs: 1_200_000, intervalMs: 2_000 };

/** Runs a shell script outside the guests, which must succeed. Resolves to its standard output. */
export async function onHost(script: string, options: RunOptions = {}): Promise<string> {
  const { code, stdout, stderr } = await runCommand("sh", ["-ec", script], { ...SLOW, ...options });
  assert.equal(code, 0, `${script}\n${stdout}${stderr}`);
  return stdout.trim();
}
