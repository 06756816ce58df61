import assert from "node:assert/strict";
import { test } from "node:test";
import { formatGoDuration } from "../lib/go-duration.ts";
import { parseGoInteger } from "./go-values.ts";

test("durations are formatted as in Go", () => {
  const formatted = [0, 0.5, 100, 1500, 60_000, 3_600_000, -1000].map(formatGoDuration);
  assert.deepEqual(formatted, ["0s", "500µs", "100ms", "1.5s", "1m0s", "1h0m0s", "-1s"]);
});

const range = { min: -128n, max: 127n };
const INTEGERS: [string, number | string][] = [
  ["0", 0],
  ["-128", -128],
  ["+5", 5],
  ["0x1f", 31],
  ["0b101", 5],
  ["0o17", 15],
  ["017", 15],
  ["1_0", 10],
  ["128", "range"],
  ["", "syntax"],
  ["1_", "syntax"],
  ["08", "syntax"],
  ["1.0", "syntax"],
  ["--1", "syntax"],
];
for (const [text, value] of INTEGERS) {
  test(`integers: parses ${JSON.stringify(text)}`, () =>
    assert.equal(parseGoInteger(text, range), value));
}

test("integers: unsigned values reject a sign", () => {
  assert.equal(parseGoInteger("+1", { min: 0n, max: 9n }), "syntax");
});

test("integers: values above 2^53 are clamped to the maximum safe integer", () => {
  const greatest = parseGoInteger("18446744073709551615", { min: 0n, max: 2n ** 64n - 1n });
  assert.equal(greatest, Number.MAX_SAFE_INTEGER);
});
