import assert from "node:assert/strict";
import { test } from "node:test";
import {
  assertKeys,
  assertRead,
  assertRejected,
  readInput,
  collectRecords,
} from "../testing/read-input.ts";

const withValue = (value: string): string => `- key: a\n  value: ${value}\n`;
/** Enough entries to span several sections. */
const filler = (indent = ""): string =>
  Array.from({ length: 600 }, (_, i) => `${indent}- key: k${i}\n${indent}  value: v\n`).join("");

test("text that may have been meant as part of a value causes a warning", async () => {
  const comment = /:[23]: .* read as a comment/;
  const cases: readonly (readonly [string, string, RegExp])[] = [
    ["pass #secret", "pass", comment],
    ["pass # secret", "pass", comment],
    ["pass  #secret", "pass", comment],
    ["12 #secret", "12", comment],
    ["#secret\n    more", "more", comment],
    ["\n    #secret", "", comment],
    ["a\n    #secret", "a", comment],
    ["|", "", /:2: .* but none follows/],
    ["&secret def", "def", /:2: .* as an anchor/],
    ["one\n    two\n\n    three", "one two\nthree", /:2: .* joined with spaces/],
  ];
  for (const [text, value, warning] of cases) {
    await assertRead(withValue(text), { a: value }, warning);
  }
});

test("a value that YAML would lose is rejected, wherever it stands", async () => {
  const tags = [
    "!secret",
    "!!secret",
    "!<secret>",
    "!",
    "! abc",
    "!secret abc",
    '!secret "a"',
    "!secret [a]",
    "!!int",
  ];
  for (const value of [...tags, "&secret", "#secret", ">5"]) {
    await assertRejected(withValue(value), /:2: .* in quotes/);
    for (const text of [`a:\n  b: ${value}\nc: 1\n`, `a:\n  - ${value}\n`]) {
      await assertRejected(text, /:2: .* in quotes/, { prefix: "" });
    }
  }
  await assertRejected("a: 1\n!secret b: 1\n", /:2: .* as a tag/, { prefix: "" });
  await assertKeys("a: &none\nb: *none\n", { a: "", b: "" }, { prefix: "" });
});

test("indentation with no-break spaces causes a warning", async () => {
  await assertRead("a:\n\u00a0b: 1\n", { a: "", "\u00a0b": "1" }, /:2: no-break/, { prefix: "" });
});

test("repeated warnings share a line", async () => {
  const { warnings } = await readInput(filler().replaceAll(": v", ": v #w"));
  assert.equal(warnings.length, 1);
  assert.match(warnings[0]!, /:2: .*\(also on lines 4, 6, .* 20 and 590 more\)$/);
});

test("invalid YAML, and YAML that cannot be stored, is rejected", async () => {
  const cases: readonly (readonly [string, RegExp])[] = [
    ["!a!secret", /:2: .*starts with "!"/],
    ["!!binary /w==", /:2: .*valueBase64 for binary data$/],
    ["*secret", /:2: .* does not match an anchor/],
    ["secret\n  value: other", /:1: duplicate field "value"/],
    ["|secret", /:2: not valid YAML/],
    ["@secret", /:2: not valid YAML/],
    ['"a" secret', /:2: not valid YAML/],
    ['"\\usecret"', /:2: not valid YAML/],
    ["{{secret}}", /:2: a map key must be a string/],
    ["[secret]", /:1: value must be a quoted string/],
    ["b\n... secret", /:3: not valid YAML/],
    ["user: secret", /:2: not valid YAML: .* in quotes$/],
    ["b\nsecret", /:3: not valid YAML/],
  ];
  for (const [value, message] of cases) await assertRejected(withValue(value), message);
  await assertRejected("- {key: a, value: b,secret}", /:1: a map key is missing its ":"/);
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
    ["!!int 1", "1"],
    ["!!str", ""],
    ["! '1'", "1"],
    ["!!binary w6k=", "é"],
    ["| # comment\n    # text\n    - x\n    ---", "# text\n- x\n---\n"],
    ["|+\n    x\n", "x\n\n"],
    [">-\n    a\n    b", "a b"],
  ];
  for (const [value, expected] of cases) {
    await assertRead(withValue(value), { a: expected }, undefined);
  }
});

test("a lone CR is a line break, and each document may start with a BOM", async () => {
  const text = "# c\ra: 1\r\n\ufeff---\r\nb: |\r  x\r";
  await assertRead(text, { a: "1", b: "x\n" }, undefined, { prefix: "" });
});

test("comments that cannot belong to a value cause no warning", async () => {
  const text = "#a\nb: #c\n  #d\n  e: &x 1 # f\n#g\nh: [*x] #i\n";
  await assertRead(text, { "b/e": "1", h: "[1]" }, undefined, { prefix: "" });
});

test("flow style may have comments and several documents", async () => {
  await assertKeys("{ # c\n a: 1 }\n---\n{b: 2}\n", { a: "1", b: "2" }, { prefix: "" });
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

test("an unclosed quote or bracket is reported where it opens", async () => {
  for (const line of [
    'b: "secret',
    "b: 'secret",
    '"b: secret',
    "b: [secret,\n  x",
    "b: {x: secret,\n  y: 1",
    'b: ["secret]',
  ]) {
    for (const rest of ["c: 1\nd: 2\n", "c: \\q\n", "c: \"x\"\nd: 'y'\n"]) {
      await assertRejected(`a: 1\n${line}\n${rest}`, /:2: not valid YAML/, { prefix: "" });
    }
  }
});

test("a missing space after a colon is named", async () => {
  for (const text of [
    "pw:secret\n",
    "a: 1\npw:secret\n",
    "pw:secret\na: 1\n",
    "a:1\npw:secret\n",
    "a:\n  b: 1\n  pw:secret\nc: 1\n",
    "- key:secret\n",
    "a: {pw:secret}\n",
  ]) {
    await assertRejected(text, /space after (?:the|its) colon/, { prefix: "" });
  }
  await assertRead("a:\n  pw:secret\n", { a: "pw:secret" }, /:2: .*space after/, { prefix: "" });
  await assertRead("a:\n  http://b\nc: d:1\n", { a: "http://b", c: "d:1" }, undefined, {
    prefix: "",
  });
});
