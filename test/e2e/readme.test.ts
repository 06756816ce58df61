/** Runs the README's commands exactly as written. */
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { makeTempDir } from "../harness/cleanup.ts";
import { netnsSkipReason, runInNetns } from "../harness/netns.ts";
import { minimalEnv } from "../harness/run-command.ts";

const root = join(import.meta.dirname, "../..");
const readme = readFileSync(join(root, "README.md"), "utf8");

/** The README uses fixed ports, so its commands run in a private network namespace. */
const skip = await netnsSkipReason();

/** Returns the code block that follows this text. */
function codeBlockAfter(text: string): string {
  const block = readme.slice(readme.indexOf(text)).match(/^```sh\n([\s\S]*?)^```/m)?.[1];
  assert.ok(block !== undefined && readme.includes(text), `README has no commands after ${text}`);
  return block;
}

/** Runs a shell script to completion, as if Kvorum were installed. Resolves to its output. */
async function run(script: string, cwd: string): Promise<string> {
  const env = minimalEnv({ PATH: `${join(root, "bin")}:${process.env["PATH"]}` });
  const { code, stdout, stderr } = await runInNetns(script, { cwd, env, timeoutMs: 90_000 });
  assert.equal(code, 0, stderr.slice(-4000));
  return stdout;
}

test("a dev member serves the quick start commands", { skip }, async () => {
  const [, start = ""] = /^(kvorum dev) /m.exec(codeBlockAfter("## Install")) ?? [];
  // The UI needs a terminal, and etcdctl is not part of this package.
  const commands = codeBlockAfter("In another terminal")
    .split("\n")
    .filter((line) => !/^(etcdctl|kvorumctl ui)/.test(line));
  const wait = "until kvorumctl endpoint health >/dev/null 2>&1; do kill -0 $!; done";
  const script = [`${start} >/dev/null &`, wait, ...commands].join("\n");
  const printed = await run(script, makeTempDir("readme"));
  assert.match(printed, /^OK\ngreeting\nhello\n\{.*"value":"aGVsbG8="/);
});

test("three members start and are backed up", { skip }, async () => {
  const cwd = makeTempDir("readme");
  const printed = await run(codeBlockAfter("## Three members"), cwd);
  assert.equal(printed.match(/127\.0\.0\.1:\d2379 /g)?.length, 3, printed);
  assert.ok(existsSync(join(cwd, "backup.db")));
});
