import assert from "node:assert/strict";
import { test } from "node:test";
import { assertNoLeak } from "./resources.ts";

function check(getMemory: (sample: number) => number): void {
  const samples = Array.from({ length: 400 }, (_, index) => ({
    memoryBytes: getMemory(index),
    descriptors: 100,
  }));
  assertNoLeak(samples, () => undefined);
}

test("an outage that lasts for most of the last quarter is not a leak", () => {
  check((sample) => 250 + (sample >= 330 ? 128 : 0));
});

test("an outage in the second quarter does not hide a leak", () => {
  const getMemory = (sample: number) =>
    250 + sample / 2 + (sample >= 130 && sample < 200 ? 128 : 0);
  assert.throws(() => check(getMemory), /memoryBytes has grown/);
});
