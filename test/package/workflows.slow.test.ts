/** Lints the GitHub workflows and the scripts in them. test/scripts.test.ts checks the commands that they call. */
import assert from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import { delimiter, join } from "node:path";
import { test } from "node:test";
import { runCommand } from "../harness/run-command.ts";

const root = join(import.meta.dirname, "../..");
const prefix = join(root, "node_modules/.cache/actionlint");
const LINTERS = ["actionlint", "shellcheck"];
const dirs = [...(process.env["PATH"] ?? "").split(delimiter), join(prefix, "bin")];
const hasLinters = (): boolean =>
  LINTERS.every((name) => dirs.some((dir) => existsSync(join(dir, name))));

if (!hasLinters()) {
  const args = [
    "create",
    "-y",
    "-p",
    prefix,
    "--override-channels",
    "-c",
    "conda-forge",
    ...LINTERS,
  ];
  await runCommand("micromamba", args, { env: process.env, timeoutMs: 120_000 }).catch(
    () => undefined,
  );
}
const skip = !hasLinters() && "needs actionlint and shellcheck, or micromamba to install them";

async function lint(program: string, files: readonly string[]): Promise<void> {
  const env = { PATH: dirs.join(delimiter) };
  const { code, stdout, stderr } = await runCommand(program, files, { cwd: root, env });
  assert.equal(code, 0, stdout + stderr);
}

test("the workflows pass actionlint", { skip }, () => {
  const dir = join(root, ".github/workflows");
  return lint(
    "actionlint",
    readdirSync(dir).map((name) => join(dir, name)),
  );
});

const SCRIPTS = [
  ".ci/run",
  "deploy/packages/hooks.sh",
  "deploy/packages/launcher.sh",
  "scripts/release/fetch-node.sh",
];

test("the shell scripts pass shellcheck", { skip }, () => lint("shellcheck", SCRIPTS));
