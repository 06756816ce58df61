import assert from "node:assert/strict";
import { test } from "node:test";
import { HourlyGrowth } from "./hourly-growth.ts";

const HOUR_MS = 3_600_000;

/** Records one size per hour since startup, and many more in between. */
function grown(sizes: readonly number[]): HourlyGrowth {
  const growth = new HourlyGrowth();
  for (const [hour, size] of sizes.entries()) {
    for (let minute = 0; minute < 60; minute += 10) {
      growth.record(5_000 + (hour + minute / 60) * HOUR_MS, size + minute);
    }
  }
  return growth;
}

test("growth: the median hour of the last day, ignoring imports", () => {
  assert.equal(grown([0, 7, 14, 21, 28, 35]).bytes, undefined, "five hours are too few");
  assert.equal(grown([0, 7, 14, 21, 28, 35, 42]).bytes, 7);
  assert.equal(grown([0, 0, 9000, 9000, 9000, 9000, 9000]).bytes, 0);
  const fast = Array.from({ length: 40 }, (_, hour) => hour * 100);
  const slow = Array.from({ length: 25 }, (_, hour) => 4000 + hour);
  assert.equal(grown([...fast, ...slow]).bytes, 1, "only the last day counts");
});
