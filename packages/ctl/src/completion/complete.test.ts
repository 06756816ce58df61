import assert from "node:assert/strict";
import { test } from "node:test";
import { ROOT } from "../commands/root.ts";
import { MemoryIo } from "../testing/memory-io.ts";
import { complete as completions } from "./complete.ts";

const complete = (line: string, env: NodeJS.ProcessEnv = {}): Promise<readonly string[]> =>
  completions(ROOT, line.split(" "), new MemoryIo([], "", env));

test("commands are completed", async () => {
  assert.deepEqual(await complete("me"), ["member"]);
  assert.deepEqual(await complete("member re"), ["remove", "replace"]);
  assert.deepEqual(await complete("lease re"), ["revoke"]);
});

test("command flags and global flags are completed", async () => {
  assert.deepEqual(await complete("get --pr"), ["--prefix", "--print-value-only"]);
  assert.deepEqual(await complete("endpoint status --cl"), ["--cluster"]);
  assert.deepEqual(await complete("put a b --endp"), ["--endpoints"]);
});

test("flag choices are completed", async () => {
  assert.deepEqual(await complete("get --sort-by V"), ["VALUE", "VERSION"]);
  assert.deepEqual(await complete("get --sort-by=V"), ["--sort-by=VALUE", "--sort-by=VERSION"]);
});

test("candidates have no description when the login shell is zsh", async (t) => {
  const { env } = process;
  t.after(() => (process.env = env));
  process.env = { ...env, SHELL: "/bin/zsh" };
  assert.deepEqual(await complete("me"), ["member"]);
  assert.deepEqual(await complete("get --pr"), ["--prefix", "--print-value-only"]);
});
