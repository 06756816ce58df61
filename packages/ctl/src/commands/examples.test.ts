import assert from "node:assert/strict";
import { test } from "node:test";
import {
  type CommandPath,
  leafCommand,
  isRunnable,
  fullCommandName,
} from "../grammar/command-spec.ts";
import { findCommand } from "../grammar/find-command.ts";
import { scanCommand } from "../grammar/scan-arguments.ts";
import { EXAMPLES, getExamples } from "./examples.ts";
import { ROOT } from "./root.ts";

function listCommandPaths(path: CommandPath): CommandPath[] {
  const children = leafCommand(path).commands ?? [];
  return [path, ...children.flatMap((child) => listCommandPaths([...path, child]))];
}

const PATHS = listCommandPaths([ROOT]);

/** Returns the kvorumctl arguments of an example, up to a pipe or a redirection. */
function parseExampleArgs(line: string): string[] {
  const [, command = ""] = /\bkvorumctl (.*)/.exec(line) ?? [];
  const words = command.replace(/ (?:\||>|<).*|\)$/, "").match(/(?:'[^']*'|[^\s'])+/g) ?? [];
  return words.map((word) => word.replaceAll("'", ""));
}

for (const path of PATHS) {
  test(`${fullCommandName(path)}: the help examples parse`, () => {
    const lines = (getExamples(path) ?? "").split("\n").filter((line) => !/^\s*(?:#|$)/.test(line));
    assert.ok(lines.length > 0, "no example");
    for (const line of lines) {
      const found = findCommand(ROOT, parseExampleArgs(line));
      assert.equal(found.error, undefined, line);
      assert.ok(isRunnable(leafCommand(found.path)), line);
      const { error, args } = scanCommand(found.path, found.args);
      assert.equal(error, undefined, line);
      const { argumentRule } = leafCommand(found.path);
      assert.equal(argumentRule?.(args, fullCommandName(found.path)), undefined, line);
    }
  });
}

test("every example belongs to a command", () => {
  const names = new Set(PATHS.map((path) => fullCommandName(path).replace(/^kvorumctl ?/, "")));
  assert.deepEqual(
    Object.keys(EXAMPLES).filter((name) => !names.has(name)),
    [],
  );
});
