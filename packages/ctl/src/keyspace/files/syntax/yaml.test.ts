import assert from "node:assert/strict";
import { test } from "node:test";
import { assertKeys, assertRejected, readInput, collectRecords } from "../testing/read-input.ts";

const withValue = (value: string): string => `- key: a\n  value: ${value}\n`;
/** Enough entries to span several sections. */
const filler = (indent = ""): string =>
  Array.from({ length: 600 }, (_, i) => `${indent}- key: k${i}\n${indent}  value: v\n`).join("");

test("syntax that would drop part of a value is rejected", async () => {
  const cases: readonly (readonly [string, RegExp])[] = [
    ["pass #secret", /:2: " #" would truncate/],
    ["pass # secret", /:2: " #" would truncate/],
    ["pass  #secret", /:2: " #" would truncate/],
    ["12 #secret", /:2: " #" would truncate/],
    ["#secret", /:2: " #" would truncate/],
    ["#secret\n    more", /:2: " #" would truncate/],
    ["\n    #secret", /:3: .*drop this line/],
    ["a\n    #secret", /:3: .*drop this line/],
    ["|\n      indented\n    # secret", /:4: .*drop this line/],
    ["!secret abc", /:2: .* as a tag/],
    ["! secret", /:2: .* as a tag/],
    ["!a!secret", /:2: .*starts with "!"/],
    ["!!binary c2VjcmV0", /:2: .*valueBase64 for binary data$/],
    ["&secret def", /:2: .* as an anchor/],
    ["&secret", /:2: .* as an anchor/],
    ["*secret", /:2: .* does not match an anchor/],
    ["one\n    secret", /:2: YAML would join the lines/],
    ["secret\n  value: other", /:1: duplicate field "value"/],
    ["|secret", /:2: not valid YAML/],
    ["@secret", /:2: not valid YAML/],
    ['"a" secret', /:2: not valid YAML/],
    ['"\\usecret"', /:2: not valid YAML/],
    ["{{secret}}", /:2: a map key must be a string/],
    ["[secret]", /:1: value must be a quoted string/],
    ["b\n... secret", /:3: not valid YAML/],
    ["b\n# c\r- key: c\r  value: secret", /:3: a line ends with a bare CR/],
    ["b\nsecret", /:3: not valid YAML/],
  ];
  for (const [value, message] of cases) await assertRejected(withValue(value), message);
  await assertRejected("- {key: a, value: b,secret}", /:1: a map key is missing its ":"/);
  await assertRejected("a:\n  - #secret\n", /:2: " #" would truncate/, { prefix: "" });
});

test("syntax that drops nothing is accepted", async () => {
  const cases: readonly (readonly [string, string])[] = [
    ["010", "010"],
    ["null", "null"],
    ["", ""],
    ["\n  # comment", ""],
    ["a#b", "a#b"],
    ['"a #b" # comment', "a #b"],
    ["8080 # the port", "8080"],
    ["db.local  # the host", "db.local"],
    [" # none", ""],
    ["b\n# comment\n  # comment", "b"],
    ["!!str 1", "1"],
    ["| # comment\n    # text\n    - x\n    ---", "# text\n- x\n---\n"],
    ["|+\n    x\n", "x\n\n"],
    [">-\n    a\n    b", "a b"],
  ];
  for (const [value, expected] of cases) await assertKeys(withValue(value), { a: expected });
});

test("aliases and line numbers work across sections", async () => {
  const text = `${withValue("&shared b")}${filler()}- key: z\n  value: *shared\n`;
  const last = (await collectRecords(await readInput(text))).at(-1);
  assert.deepEqual([last?.value.toString(), last?.line], ["b", 1203]);
  await assertRejected(`${filler("  ")}- key: z\n  value: b\n`, /:1201: not valid YAML/);
});

test("fields may follow the kvs list of a listing", async () => {
  const file = await readInput(`revision: 2\nkvs:\n${filler()}more: true\n`);
  assert.deepEqual([file.keys, file.isPartial], [600, true]);
});

test("every document is read", async () => {
  const text =
    "%YAML 1.1\n---\n- key: a\n  value: no\n...\n%YAML 1.2\n---\nkey: b\nvalue: 2\n--- [{key: c, value: 3}]\n---\n";
  await assertKeys(text, { a: "no", b: "2", c: "3" });
});

test("concatenated exports of different prefixes are partial and declare no prefix", async () => {
  const exported = (prefix: string, name: string): string =>
    `---\n- prefix: ${prefix}\n- key: ${prefix}${name}\n  value: x\n`;
  const same = await readInput(exported("/a/", "1") + exported("/a/", "2"));
  assert.deepEqual([same.keys, same.prefix?.toString(), same.isPartial], [2, "/a/", false]);
  const mixed = await readInput(exported("/a/", "1") + exported("/b/", "2"));
  assert.deepEqual([mixed.keys, mixed.prefix, mixed.isPartial], [2, undefined, true]);
});

test("a map's own members override merged ones", async () => {
  const text = "base: &base\n  a: 1\n  b: 2\ntest:\n  b: 3\n  <<: *base\n";
  await assertKeys(
    text,
    { "base/a": "1", "base/b": "2", "test/b": "3", "test/a": "1" },
    { prefix: "" },
  );
  await assertRejected("<<: secret\n", /:1: "<<" merges maps/, { prefix: "" });
});

test("alias bombs and cycles are rejected", async () => {
  const levels = Array.from(
    { length: 12 },
    (_, i) => `l${i + 1}: &l${i + 1} [${`*l${i},`.repeat(9)}]\n`,
  );
  await assertRejected(`l0: &l0 [x]\n${levels.join("")}`, /aliases expand to more than/, {
    prefix: "",
  });
  await assertRejected("a: &a\n  b: *a\n", /:2: .* does not match an anchor/, { prefix: "" });
});
