import assert from "node:assert/strict";
import { test } from "node:test";
import { assertRejected, readInput } from "./testing/read-input.ts";

function* endlessInput(start: string, repeated: string): Generator<Buffer> {
  yield Buffer.from(start);
  const chunk = Buffer.from(repeated.repeat(Math.ceil(65_536 / repeated.length)));
  for (;;) yield chunk;
}

test("endless input is rejected", async () => {
  const tooLong = /the entry that starts here exceeds 32 MiB/;
  const line = `${"y".repeat(99)}\n`;
  await assertRejected(endlessInput("", line), tooLong);
  await assertRejected(endlessInput('{"key":"a","value":"', "y"), tooLong);
  await assertRejected(endlessInput("A='", "y\n"), tooLong);
  await assertRejected(endlessInput("", "---\n"), /10,000 empty documents/);
  await assertRejected(endlessInput("", "["), /100 levels deep/);
  await assertRejected(endlessInput('{"a":[', "1,"), /250,000 keys/);
  await assertRejected(endlessInput("", "\0"), /binary data/);
});

test("YAML that is parsed in one unit is limited in size", async () => {
  await assertRejected(`a: ${"[".repeat(10_000)}`, /100 levels deep/);
  await assertRejected(`a: [${"1,".repeat(500_001)}]`, /250,000 keys .*; split it/);
});

test("a YAML map may have 200,000 keys", async () => {
  const text = Array.from({ length: 200_000 }, (_, i) => `k${i}: v\n`).join("");
  const file = await readInput(text, { prefix: "/p/" });
  await file[Symbol.asyncDispose]();
  assert.equal(file.keys, 200_000);
});

test("lists may exceed the limit for one parsed unit", async () => {
  const count = 1200;
  const value = "v".repeat(30_000);
  const layouts: readonly (readonly [string, (key: string) => string, string, string])[] = [
    ["[", (key) => JSON.stringify({ key, flags: 0, value }), ",", "]"],
    ['{"revision":2,"kvs":[', (key) => JSON.stringify({ key, value }), ",", "]}"],
    ["", (key) => `- key: ${key}\n  value: ${value}\n`, "", ""],
    ["revision: 2\nkvs:\n", (key) => `  - key: ${key}\n    value: ${value}\n`, "", ""],
  ];
  for (const [start, entry, separator, end] of layouts) {
    const entries = Array.from({ length: count }, (_, i) => entry(`k${i}`));
    const file = await readInput(start + entries.join(separator) + end);
    let last = "";
    for await (const batch of file.records()) last = batch.at(-1)!.key.toString();
    await file[Symbol.asyncDispose]();
    assert.deepEqual([file.keys, last], [count, `k${count - 1}`]);
  }
});
