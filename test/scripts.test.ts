/** Keeps scripts/tasks.ts consistent with the programs that it runs, and with the files that call it. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { SCRIPTS } from "../scripts/tasks.ts";

const root = join(import.meta.dirname, "..");
const read = (file: string): string => readFileSync(join(root, file), "utf8");
const flagsOf = (text = ""): string[] =>
  [...text.matchAll(/--([a-z-]+)/g)].map(([, name = ""]) => name);

test("every task's program exists, and declares the flags in its usage", () => {
  for (const { usage, programs } of Object.values(SCRIPTS).flatMap((tasks) =>
    Object.values(tasks),
  )) {
    for (const file of programs.flat().filter((arg) => !arg.startsWith("--"))) {
      const source = read(file);
      for (const flag of flagsOf(usage)) {
        assert.match(source, new RegExp(`\\b${flag}"?: |"--${flag}"`), `${file} lacks --${flag}`);
      }
    }
  }
});

test("CI and the workflows call only scripts, tasks and flags that exist", () => {
  const { scripts } = JSON.parse(read("package.json")) as { scripts: object };
  const workflows = readdirSync(join(root, ".github/workflows"));
  const text = [".ci/run", ...workflows.map((name) => `.github/workflows/${name}`)]
    .map(read)
    .join("");
  const calls = [...text.matchAll(/\bpnpm (?:run )?([\w:]+)(?: (\w[\w-]*))?([^|\n]*)/g)];
  assert.ok(calls.length > 5);
  for (const [call, script = "", name = "", args] of calls) {
    if (script === "install") continue;
    assert.ok(script in scripts, call);
    const task = SCRIPTS[script]?.[name];
    assert.ok(task !== undefined || name === "", call);
    for (const flag of flagsOf(args)) assert.ok(flagsOf(task?.usage).includes(flag), call);
  }
});
