import assert from "node:assert/strict";
import { test } from "node:test";
import type { KeyRange } from "@kvorum/proto";
import { rangeToPattern, patternToRanges } from "./roles.ts";

const range = (key: string, rangeEnd: string): KeyRange => ({
  key: Buffer.from(key),
  rangeEnd: Buffer.from(rangeEnd),
});
const format = ({ key, rangeEnd }: KeyRange): string[] => [key, rangeEnd].map(String);

test("a pattern covers keys both with and without the leading slash", () => {
  for (const [pattern, ranges, normalized = pattern] of [
    [
      "/app/x",
      [
        ["/app/x", ""],
        ["app/x", ""],
      ],
    ],
    [
      "/app/*",
      [
        ["/app/", "/app0"],
        ["app/", "app0"],
      ],
    ],
    [
      "/app*",
      [
        ["/app", "/apq"],
        ["app", "apq"],
      ],
    ],
    [
      "app/x",
      [
        ["/app/x", ""],
        ["app/x", ""],
      ],
      "/app/x",
    ],
    ["/*", [["\0", "\0"]]],
    ["*", [["\0", "\0"]], "/*"],
    ["/", [["/", ""]]],
  ] as const) {
    const actual = patternToRanges(pattern);
    assert.deepEqual(actual.map(format), ranges, pattern);
    for (const item of actual) assert.equal(rangeToPattern(item), normalized, pattern);
  }
});

test("a range that is neither a key nor a prefix has no pattern", () => {
  for (const [key, end] of [
    ["a", "c"],
    ["a", "\0"],
    ["", ""],
  ] as const) {
    assert.equal(rangeToPattern(range(key, end)), undefined);
  }
  assert.equal(rangeToPattern(range("", "\0")), "/*", "the root role's permission covers all keys");
});
