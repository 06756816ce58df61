import assert from "node:assert/strict";
import { test } from "node:test";
import { QuotaWarnings } from "./quota-warnings.ts";

test("each threshold is reported once, until the store is well below it again", () => {
  const lines: string[] = [];
  const warnings = new QuotaWarnings({ warn: (line) => void lines.push(/\d+%/.exec(line)![0]) });
  const levels = [10, 74, 76, 74, 76, 91, 89, 92, 60, 80, 100].map((size) => {
    warnings.update(size, 100);
    return warnings.level;
  });
  assert.deepEqual(levels, [0, 0, 75, 75, 75, 90, 90, 90, 0, 75, 90]);
  assert.deepEqual(lines, ["75%", "90%", "75%", "90%"]);
  warnings.update(1000, 0);
  assert.equal(warnings.level, 0);
});
