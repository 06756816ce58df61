import assert from "node:assert/strict";
import { test } from "node:test";
import { formatAge } from "./format-age.ts";

test("an age is formatted in its largest unit", () => {
  const cases: readonly (readonly [number, string])[] = [
    [999_500, "now"],
    [940_000, "1m"],
    [988_000, "12s"],
    [-9_000_000, "2h"],
    [-200_000_000, "2d"],
  ];
  for (const [sinceMs, text] of cases) assert.equal(formatAge(sinceMs, 1_000_000), text);
});
