import assert from "node:assert/strict";
import { test } from "node:test";
import { parseDuration } from "../units.ts";
import { formatDurationError, formatDuration, formatDurationMs } from "./duration.ts";

const formatCases: readonly (readonly [number, string])[] = [
  [0, "0s"],
  [1, "1ns"],
  [1500, "1.5µs"],
  [2_310_000, "2.31ms"],
  [5_161_869, "5.161869ms"],
  [5_000_506_090, "5.00050609s"],
  [60e9, "1m0s"],
  [3_905.5e9, "1h5m5.5s"],
  [-1500e6, "-1.5s"],
];

for (const [nanoseconds, text] of formatCases) {
  test(`formats ${nanoseconds} ns as ${text}`, () =>
    assert.equal(formatDuration(nanoseconds), text));
}

test("formats milliseconds, including fractions and years", () => {
  const formatted = [0, 0.5, 1.1, 59_999.999_999_9, -1000, 3650 * 86_400_000].map(formatDurationMs);
  assert.deepEqual(formatted, ["0s", "500µs", "1.1ms", "1m0s", "-1s", "87600h0m0s"]);
});

const parseCases: readonly (readonly [string, number])[] = [
  ["0", 0],
  ["5s", 5e9],
  ["1h30m", 5400e9],
  ["1.5s", 1.5e9],
  [".5ms", 5e5],
  ["100us", 1e5],
  ["100µs", 1e5],
  ["-2m", -120e9],
];

for (const [text, nanoseconds] of parseCases) {
  test(`parses ${text}`, () => assert.deepEqual(parseDuration(text), { nanoseconds }));
}

function parseError(text: string): string | undefined {
  const parsed = parseDuration(text);
  return parsed.failure === undefined ? undefined : formatDurationError(text, parsed);
}

const errors: readonly (readonly [string, string])[] = [
  ["", 'time: invalid duration ""'],
  ["abc", 'time: invalid duration "abc"'],
  ["5", 'time: missing unit in duration "5"'],
  ["5parsecs", 'time: unknown unit "parsecs" in duration "5parsecs"'],
  ["1s5", 'time: missing unit in duration "1s5"'],
  ["99999999h", 'time: invalid duration "99999999h"'],
];

for (const [text, error] of errors) {
  test(`rejects "${text}" with Go's error`, () => assert.equal(parseError(text), error));
}

test("milliseconds beyond the exact range of nanoseconds keep their digits", () => {
  assert.equal(formatDurationMs(9_000_000_001_000), "2500000h0m1s");
});
