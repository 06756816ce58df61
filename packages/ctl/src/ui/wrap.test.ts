import assert from "node:assert/strict";
import { test } from "node:test";
import { byWords, wrapped } from "./wrap.ts";

test("a line is broken by the columns that its characters take", () => {
  const cases: readonly (readonly [string, readonly string[]])[] = [
    ["", [""]],
    ["abcd", ["abcd"]],
    ["abcde", ["abcd", "e"]],
    ["日本語", ["日本", "語"]],
    ["a日本語", ["a日", "本語"]],
    ["éééé", ["éééé"]],
  ];
  for (const [line, rows] of cases) assert.deepEqual(wrapped(line, 4), rows, line);
});

test("a sentence is broken between its words", () => {
  assert.deepEqual(byWords("  one two three", 9), ["  one two", "three"]);
});
