import assert from "node:assert/strict";
import { test } from "node:test";
import { type CommandPath, commandOf, isRunnable, pathName } from "../grammar/command-spec.ts";
import { findCommand } from "../grammar/find-command.ts";
import { scanCommand } from "../grammar/scan-command.ts";
import { EXAMPLES, examplesOf } from "./examples.ts";
import { ROOT } from "./root.ts";

function pathsBelow(path: CommandPath): CommandPath[] {
  const children = commandOf(path).commands ?? [];
  return [path, ...children.flatMap((child) => pathsBelow([...path, child]))];
}

const PATHS = pathsBelow([ROOT]);

/** Returns the kvorumctl arguments of an example, up to a pipe or a redirection. */
function wordsOf(line: string): string[] {
  const [, command = ""] = /\bkvorumctl (.*)/.exec(line) ?? [];
  const words = command.replace(/ (?:\||>|<).*|\)$/, "").match(/(?:'[^']*'|[^\s'])+/g) ?? [];
  return words.map((word) => word.replaceAll("'", ""));
}

for (const path of PATHS) {
  test(`${pathName(path)}: the help examples parse`, () => {
    const lines = (examplesOf(path) ?? "").split("\n").filter((line) => !/^\s*(?:#|$)/.test(line));
    assert.ok(lines.length > 0, "no example");
    for (const line of lines) {
      const found = findCommand(ROOT, wordsOf(line));
      assert.equal(found.error, undefined, line);
      assert.ok(isRunnable(commandOf(found.path)), line);
      const { error, args } = scanCommand(found.path, found.args);
      assert.equal(error, undefined, line);
      const { argumentRule } = commandOf(found.path);
      assert.equal(argumentRule?.(args, pathName(found.path)), undefined, line);
    }
  });
}

test("every example belongs to a command", () => {
  const names = new Set(PATHS.map((path) => pathName(path).replace(/^kvorumctl ?/, "")));
  assert.deepEqual(
    Object.keys(EXAMPLES).filter((name) => !names.has(name)),
    [],
  );
});
