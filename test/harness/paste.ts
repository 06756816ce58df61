/** Follows printed advice as an operator does, by pasting it into a shell. */
import assert from "node:assert/strict";
import { shellQuote } from "@kvorum/proto/text";
import { minimalEnv, runCommand, type RunOptions, type RunResult } from "./run-command.ts";
import { launcher } from "./server-kind.ts";

/** Returns the first kvorumctl command that contains `words`, up to the end of its line or a backtick. */
export function findCommand(output: string, words: string): string {
  const commands = output.match(/(?:[A-Z_]+=\S+ )*kvorumctl [^\n`]*/g) ?? [];
  const command = commands.find((candidate) => candidate.includes(words));
  assert.ok(command !== undefined, `no command with "${words}" in:\n${output}`);
  return command;
}

export function paste(command: string, options: RunOptions = {}): Promise<RunResult> {
  const program = launcher("kvorumctl").map(shellQuote).join(" ");
  const script = `kvorumctl() { ${program} "$@"; }\n${command}`;
  return runCommand("bash", ["--norc", "-c", script], { env: minimalEnv(), ...options });
}

/** Pastes the command that contains `words`, which must succeed. */
export async function follow(
  output: string,
  words: string,
  options?: RunOptions,
): Promise<RunResult> {
  const command = findCommand(output, words);
  const result = await paste(command, options);
  assert.equal(result.code, 0, `${command}\n${result.stdout}${result.stderr}`);
  return result;
}
