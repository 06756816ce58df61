import assert from "node:assert/strict";
import { goTools } from "../harness/go-tools.ts";
import { runCommand } from "../harness/run-command.ts";
import type { Operation } from "./workload.ts";

const tools = await goTools("linearizability");

/** The reason why Porcupine is unavailable, if it is. */
export const skip: string | false = tools.skip;

export async function checkWithPorcupine(history: readonly Operation[]): Promise<string> {
  assert.ok(tools.skip === false);
  const options = { input: JSON.stringify(history), timeoutMs: 150_000 };
  const { stdout, stderr, code } = await runCommand(
    tools.path.linearizability,
    ["--recorded"],
    options,
  );
  assert.equal(code, 0, stderr);
  return (JSON.parse(stdout) as { result: string }).result;
}
