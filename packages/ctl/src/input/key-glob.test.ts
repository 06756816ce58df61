import assert from "node:assert/strict";
import { test } from "node:test";
import type { KeyRange } from "@kvorum/proto";
import { fromBytes, toBytes } from "@kvorum/proto/go";
import { KeyGlob } from "./key-glob.ts";
import { fromKeyRange, prefixRange, singleKeyRange } from "./key-range.ts";

const matches = (pattern: string, key: string): boolean =>
  new KeyGlob(pattern).matches(toBytes(key));

function sequences(items: readonly string[], length: number): string[] {
  if (length === 0) return [""];
  return ["", ...sequences(items, length - 1).flatMap((rest) => items.map((item) => item + rest))];
}

test("every short pattern agrees with a regular expression", () => {
  const translations: Record<string, string> = { "*": "[^/]*", "?": "[^/]", "[!é]": "[^é/]" };
  const keys = sequences(["é", "/", "\udcff"], 3);
  for (const pattern of sequences(["é", "/", "*", "?", "[!é]"], 4).slice(1)) {
    const source = pattern.replaceAll(
      /(?<=^|\/)\*{2,}\/|\*+|\?|\[!é\]/g,
      (piece) => translations[piece] ?? (piece.endsWith("/") ? "(?:.*/)?" : ".*"),
    );
    const [glob, expression] = [new KeyGlob(pattern), new RegExp(`^${source}$`)];
    assert.deepEqual(
      keys.filter((key) => glob.matches(toBytes(key))),
      keys.filter((key) => expression.test(key)),
      pattern,
    );
  }
});

test("escapes, classes and bytes", () => {
  for (const [pattern, match, other] of [
    ["\\*\\[{a,b}", "*[{a,b}", "*[a"],
    ["[]a-c-]", "-", "d"],
    ["\\x00*\\xff", "\0\n\udcff", "\0ÿ"],
    ["\\xc3*", "é", "e"],
    ["[\\x80-\\xff]", "\udcc3", "é"],
    ["?", "😀", "ab"],
  ] as const) {
    assert.deepEqual([matches(pattern, match), matches(pattern, other)], [true, false], pattern);
  }
  for (const pattern of ["", "[", "[a", "[]", "a\\", "\\xg", "[z-a]", "[[:digit:]]"]) {
    assert.throws(() => new KeyGlob(pattern), { exitCode: 128 }, pattern);
  }
});

test("a pattern that makes a backtracking matcher run forever is decided", () => {
  assert.equal(matches(`${"*a**a".repeat(30)}b`, "a".repeat(2000)), false);
});

test("the literal prefix narrows the range", () => {
  const narrow = (pattern: string, range?: KeyRange): string => {
    const { key, rangeEnd } = new KeyGlob(pattern).narrow(range);
    return `${fromBytes(key)} ${fromBytes(rangeEnd)}`;
  };
  assert.equal(narrow("/a/*/b"), "/a/ /a0");
  assert.equal(narrow("/a\\*"), "/a* ");
  assert.equal(narrow("*"), "\0 \0");
  assert.equal(narrow("\\xff*"), "\udcff \0");
  assert.equal(narrow("/**", prefixRange("/a/")), "/a/ /a0");
  assert.equal(narrow("/a/*", fromKeyRange("/a/m")), "/a/m /a0");
  assert.throws(() => narrow("db*", prefixRange("/a/")), /whole key/);
  assert.throws(() => narrow("*", singleKeyRange("a")), /single key/);
});
