import assert from "node:assert/strict";
import { test } from "node:test";
import type { KeyRange } from "@kvorum/proto";
import { patternOf, rangesOf } from "./roles.ts";

const range = (key: string, rangeEnd: string): KeyRange => ({
  key: Buffer.from(key),
  rangeEnd: Buffer.from(rangeEnd),
});
const format = ({ key, rangeEnd }: KeyRange): string[] => [key, rangeEnd].map(String);

test("a pattern covers keys both with and without the leading slash", () => {
  for (const [pattern, ranges, same = pattern] of [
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
    const found = rangesOf(pattern);
    assert.deepEqual(found.map(format), ranges, pattern);
    for (const one of found) assert.equal(patternOf(one), same, pattern);
  }
});

test("a range that is neither a key nor a prefix has no pattern", () => {
  for (const [key, end] of [
    ["a", "c"],
    ["a", "\0"],
    ["", ""],
  ] as const) {
    assert.equal(patternOf(range(key, end)), undefined);
  }
  assert.equal(patternOf(range("", "\0")), "/*", "the root role's permission covers all keys");
});
