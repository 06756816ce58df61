import assert from "node:assert/strict";
import { test } from "node:test";
import { wrapLine, wrapWords } from "./wrap.ts";

test("a line wraps by display width", () => {
  const cases: readonly (readonly [string, readonly string[]])[] = [
    ["", [""]],
    ["abcd", ["abcd"]],
    ["abcde", ["abcd", "e"]],
    ["日本語", ["日本", "語"]],
    ["a日本語", ["a日", "本語"]],
    ["éééé", ["éééé"]],
  ];
  for (const [line, rows] of cases) assert.deepEqual(wrapLine(line, 4), rows, line);
});

test("a sentence wraps at word boundaries", () => {
  assert.deepEqual(wrapWords("  one two three", 9), ["  one two", "three"]);
});

test("wrapping a sentence loses no text, and counts columns", () => {
  assert.deepEqual(wrapWords("see /a/long/path now", 8), ["see", "/a/long/", "path now"]);
  assert.deepEqual(wrapWords("one\ntwo", 8), ["one", "two"]);
  assert.deepEqual(wrapWords("日本 日本語", 8), ["日本", "日本語"]);
  assert.deepEqual(wrapWords("", 8), [""]);
  assert.deepEqual(wrapWords("ab", 0), ["a", "b"]);
});
