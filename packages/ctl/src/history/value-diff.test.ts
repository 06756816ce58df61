import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { loadValueDiff } from "./value-diff.ts";

const compare = await loadValueDiff();
const bytes = (text: string | undefined): Buffer | undefined =>
  text === undefined ? undefined : Buffer.from(text);
const diff = (before: string | undefined, after: string | undefined): string =>
  compare(Buffer.from("key"), bytes(before), bytes(after)).join("\n");

test("values are compared line by line", () => {
  assert.equal(diff("shop", "shop2"), "@@ -1 +1 @@\n-shop\n+shop2");
  assert.equal(diff("a\nb\nc\n", "a\nB\nc\n"), "@@ -1,3 +1,3 @@\n a\n-b\n+B\n c");
  assert.equal(diff("a\n", "a"), "@@ -1,2 +1 @@\n a\n-");
  assert.equal(diff(undefined, "a\nb"), "@@ -0,0 +1,2 @@\n+a\n+b");
  assert.equal(diff("same", "same"), "");
});

test("long single-line JSON is compared by property, unless only whitespace changed", () => {
  const text = (port: string): string =>
    `{"port":${port},"about":"a text that makes this line longer than the lines of a terminal are"}`;
  assert.match(diff(text("1"), text("2")), /^ \{\n- {2}"port": 1,\n\+ {2}"port": 2,\n/m);
  assert.match(diff(text("1"), text(" 1")), /^-\{"port":1,.*\n\+\{"port": 1,/m);
});

test("control characters are escaped, and binary values are shown with their size", () => {
  assert.equal(diff("a\tb", "a\u001b[2J\rb"), "@@ -1 +1 @@\n-a\tb\n+a\\x1b[2J\\rb");
  const lines = compare(Buffer.from("key"), Buffer.from([0xff, 0]), Buffer.alloc(100, 0xfe));
  assert.deepEqual(lines.slice(1, 2), ['-"\\xff\\x00"']);
  assert.match(lines[2] ?? "", /^\+100 bytes that are no text, sha256 [0-9a-f]{12}$/);
});

test("removed and context lines form the old value; added and context lines form the new one", async () => {
  const lines = fc.array(fc.constantFrom("a", "b", "c", "", "+", "-"), {
    minLength: 1,
    maxLength: 8,
  });
  await fc.assert(
    fc.property(lines, lines, (before, after) => {
      const diffLines = diff(`${before.join("\n")}\nx`, `${after.join("\n")}\nx`).split("\n");
      const assertSide = (sign: string, expected: readonly string[]): void => {
        const sideLines = diffLines.filter(
          (line) => /^[-+ ]/.test(line) && (line[0] === sign || line[0] === " "),
        );
        const text = sideLines.map((line) => line.slice(1)).join("\n");
        assert.ok(`${expected.join("\n")}\nx`.includes(text));
      };
      assertSide("-", before);
      assertSide("+", after);
    }),
    { seed: 11, numRuns: 200 },
  );
});

test("values with no common lines are compared quickly", () => {
  const lines = (name: string): string =>
    Array.from({ length: 20_000 }, (_, i) => `${name}${i}`).join("\n");
  assert.equal(diff(lines("a"), lines("b")).split("\n").length, 40_001);
});
