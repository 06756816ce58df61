import assert from "node:assert/strict";
import { test } from "node:test";
import { readInput } from "../../keyspace/files/testing/read-input.ts";
import { resolvePrunePrefix } from "./import.ts";

const entry = (key: string): string => `{"key":"${key}","value":""}\n`;

async function pruneApp(text: string, force = false): Promise<string> {
  const file = await readInput(text, { prefix: "/app/" });
  return Buffer.from(await resolvePrunePrefix(file, Buffer.from("/app/"), force)).toString();
}

test("--prune needs --force if no key of the file is under the prefix", async () => {
  for (const text of [entry("/b/a"), entry("/b/a") + entry("/apple"), "key: /b/a\nvalue: v\n"]) {
    await assert.rejects(pruneApp(text), /no key in the file is under --prefix \/app\/.*--force$/);
    assert.equal(await pruneApp(text, true), "/app/");
  }
  await assert.rejects(pruneApp("{}"), /the file is empty/);
});

test("--prune accepts one key under the prefix, or a declared prefix", async () => {
  for (const text of [
    entry("/app/db/a") + entry("/app/db/b"),
    entry("/b/a") + entry("/app/a"),
    `{"prefix":"/"}\n${entry("/b/a")}`,
    "A=1\n",
  ]) {
    assert.equal(await pruneApp(text), "/app/");
  }
});
