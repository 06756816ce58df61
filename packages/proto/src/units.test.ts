import assert from "node:assert/strict";
import { test } from "node:test";
import { parseDurationMs, parseSize, parseSizeWithUnit, toGoDuration } from "./units.ts";

const HOUR_MS = 3_600_000;

test("sizes have binary or decimal units, or none", () => {
  const cases: readonly (readonly [string, number | undefined])[] = [
    ["8GiB", 8 * 1024 ** 3],
    ["1.5 gib", 1.5 * 1024 ** 3],
    ["1.5 GB", 1.5e9],
    ["100kB", 1e5],
    ["512B", 512],
    ["123456789", 123_456_789],
    ["0", 0],
    ["9000000TiB", undefined],
    ["8G", undefined],
    ["-1", undefined],
    ["GiB", undefined],
    ["", undefined],
  ];
  for (const [text, bytes] of cases) assert.equal(parseSize(text), bytes, text);
});

test("a Go integer is never parsed as a size with a unit", () => {
  for (const text of ["010", "0x1B", "0b1", "1.5", "1_000"]) {
    assert.equal(parseSizeWithUnit(text), undefined, text);
  }
});

test("durations follow Go's syntax, plus days and weeks", () => {
  const cases: readonly (readonly [string, number | undefined])[] = [
    ["0", 0],
    ["5s", 5000],
    ["1h30m", 1.5 * HOUR_MS],
    ["4.35s", 4350],
    [".5s", 500],
    ["1.s", 1000],
    ["-1s", -1000],
    ["+2ms", 2],
    ["1us", 0.001],
    ["1µs", 0.001],
    ["7d", 168 * HOUR_MS],
    ["2w", 336 * HOUR_MS],
    ["1d12h", 36 * HOUR_MS],
    ["1.5d", 36 * HOUR_MS],
    ...["", "5", "s", ".s", "1s ", "1D", "1y", "1d2", "9999999h", "1constructor"].map(
      (text) => [text, undefined] as const,
    ),
  ];
  for (const [text, ms] of cases) assert.equal(parseDurationMs(text), ms, text);
});

test("toGoDuration rewrites only durations with days or weeks", () => {
  const cases = {
    "7d": "168h",
    "1w1m": "10081m",
    "-1d": "-24h",
    "1d1ms": "86400001000000ns",
    "90m": "90m",
    "10": "10",
    dw: "dw",
  };
  for (const [text, go] of Object.entries(cases)) assert.equal(toGoDuration(text), go);
});
