/** Checks the examples of the help without running them. docs/help-examples.long.test.ts runs them. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { EXAMPLES } from "../packages/ctl/src/commands/examples.ts";
import { ROOT } from "../packages/ctl/src/commands/root.ts";
import { fullCommandName, leafCommand } from "../packages/ctl/src/grammar/command-spec.ts";
import { findCommand } from "../packages/ctl/src/grammar/find-command.ts";
import { scanCommand } from "../packages/ctl/src/grammar/scan-arguments.ts";
import { FLAGS } from "../packages/server/src/config/flags/flags.ts";
import { listCommands, listExamples } from "./docs/examples/list-examples.ts";
import { planExamples } from "./docs/examples/plan.ts";
import { EXCEPTIONS, SCENARIOS } from "./docs/examples/scenarios.ts";

const TOKEN = /(?:'[^']*'|"[^"]*"|[^\s'"|&;<>()])+|\S/g;
const OPERATOR = /^[|&;<>()#]$/;

/** Returns the arguments of each call of `program` in a shell line, including a call through ssh. */
function findCalls(line: string, program: string): string[][] {
  const tokens = [...(line.match(TOKEN) ?? []), ";"];
  return tokens.flatMap((token, position) => {
    if (token !== program) return [];
    // `cluster tls` appends the arguments of the kvorumctl that it starts.
    if (position > 0 && line.startsWith("kvorumctl cluster tls ")) return [];
    const rest = tokens.slice(position + 1);
    const words = rest.slice(
      0,
      rest.findIndex((word) => OPERATOR.test(word)),
    );
    return [words.map((word) => word.replaceAll(/(['"])(.*?)\1/g, "$2"))];
  });
}

function findCallError(words: readonly string[]): string | undefined {
  const { path, args, error } = findCommand(ROOT, words);
  const { load, argumentRule } = leafCommand(path);
  if (error !== undefined || load === undefined) return error ?? "unknown subcommand";
  const scanned = scanCommand(path, args);
  return scanned.error ?? argumentRule?.(scanned.args, fullCommandName(path));
}

function findErrors(line: string): string[] {
  if (/^kvorum\b/.test(line)) {
    const flags = line.match(/(?<= --)[\w-]+/g) ?? [];
    return flags.filter((name) => name !== "help" && !FLAGS.has(name));
  }
  const calls = findCalls(line, "kvorumctl");
  return calls.length === 0 ? ["no command"] : calls.flatMap((call) => findCallError(call) ?? []);
}

test("every example in the help parses", () => {
  for (const line of listExamples()) assert.deepEqual(findErrors(line), [], line);
});

test("an example with a wrong command, flag or value does not parse", () => {
  const lines = [
    "kvorumctl snapshot svae f",
    "kvorumctl export | kvorumctl import --nosuch",
    "kvorumctl member wait m1 --timeout 'very long'",
    "kvorum --nosuch",
  ];
  for (const line of lines) assert.equal(findErrors(line).length, 1, line);
});

test("every entry of the examples table appears in a command's help", () => {
  const names = listCommands()
    .filter((path) => leafCommand(path).example === undefined)
    .map(fullCommandName);
  assert.deepEqual(
    Object.keys(EXAMPLES).filter((key) => !names.includes(`kvorumctl ${key}`.trim())),
    [],
  );
});

test("test/docs/examples/scenarios.ts runs every example, or says why it cannot", () => {
  const { assigned, unassigned } = planExamples(listExamples(), SCENARIOS, EXCEPTIONS);
  assert.deepEqual(unassigned, []);
  for (const [{ match }, lines] of assigned)
    assert.notEqual(lines.length, 0, `no example is left for ${match}`);
});
