/** Checks the rules that hold for every command spec. No case needs a cluster. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { ROOT } from "../../packages/ctl/src/commands/root.ts";
import {
  allFlags,
  type CommandPath,
  leafCommand,
} from "../../packages/ctl/src/grammar/command-spec.ts";
import { scanArguments } from "../../packages/ctl/src/grammar/scan-arguments.ts";
import { runInProcess } from "../golden/programs.ts";
import { runCommand } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import { ContextRunner } from "./context-runner.ts";

const descend = (path: CommandPath): CommandPath[] =>
  (leafCommand(path).commands ?? []).flatMap((child) => [
    [...path, child],
    ...descend([...path, child]),
  ]);
const PATHS = descend([ROOT]);
const wordsOf = (path: CommandPath): string =>
  path
    .slice(1)
    .map(({ name }) => name)
    .join(" ");
const ctl = new ContextRunner();

test("a mistyped command fails with a suggestion, also as a help topic", async () => {
  for (const path of PATHS) {
    const { name } = leafCommand(path);
    // The argument of a runnable parent is no typo.
    if (path.at(-2)!.load !== undefined) continue;
    for (const line of [`${wordsOf(path)}q`, `help ${wordsOf(path)}q`]) {
      await ctl.assertRejects(line, new RegExp(`^Error: unknown command[^]*\\t${name}$`, "m"));
    }
  }
  await ctl.assertRejects("member wiat m1 --timeout 1s", /this\?\n\twait\n\n/);
  const dropIn = await runInProcess({ args: ["snapshot", "svae"], env: {} }, "", "etcdctl");
  assert.equal(dropIn.exit, 0);
});

test("a mistyped flag fails in three lines, and -y is --yes", async () => {
  const message = /^Error: unknown flag: --endpionts\nDid you mean --endpoints\?\nRun .*\n$/;
  for (const path of PATHS) {
    await ctl.assertRejects(`${wordsOf(path)} --endpionts=a`, message);
    assert.equal(scanArguments(allFlags(path), ["-y"]).given[0]?.flag.name, "yes");
  }
  await ctl.assertRejects("--dbeug get a", /Did you mean --debug/);
});

test("both programs show their version, and start their help with its most useful part", async () => {
  assert.equal(await ctl.out("--version"), await ctl.out("version"));
  assert.match(await ctl.out("help"), /^.*\n\nCommon commands:\n  put /);
  const [node, ...script] = launcher("kvorum");
  for (const [line, code, output] of [
    ["version", 0, /Kvorum Version/],
    ["help", 0, /^Usage:/],
    ["help init", 0, /kvorum init \[flags]/],
    ["--data-dri x", 2, /^.*\nDid you mean --data-dir\?\n.*\n$/],
    ["dev 3", 1, /^Error: unexpected argument "3"\nDid you mean --members=3\?\n/],
    ["inti", 1, /The commands are .*init/],
  ] as const) {
    const result = await runCommand(node!, [...script, ...line.split(" ")]);
    assert.equal(result.code, code, line);
    assert.match(code === 0 ? result.stdout : result.stderr, output);
  }
});
