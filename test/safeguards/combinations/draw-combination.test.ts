import assert from "node:assert/strict";
import { test } from "node:test";
import { ACTIVITIES } from "./activities.ts";
import { CAUSES } from "./causes.ts";
import { drawCombination, drawCombinations } from "./draw-combination.ts";
import { LIMITS } from "./limits.ts";

test("the draws pair every cause with every activity and limit", () => {
  const drawn = drawCombinations(1, 1000);
  for (const cause of Object.keys(CAUSES)) {
    const names = drawn.flatMap((each) => (each.names[0] === cause ? each.names.slice(1) : []));
    assert.deepEqual(new Set(names), new Set(Object.keys({ ...ACTIVITIES, ...LIMITS })), cause);
  }
});

test("a combination that was selected by its factors is replayed by its seed alone", () => {
  const selected = drawCombinations(1, 3, ["slow-range", "purge"]);
  assert.equal(selected.length, 3);
  for (const each of selected) {
    assert.ok(each.names.includes("slow-range") && each.names.includes("purge"));
    assert.deepEqual(drawCombination(each.seed), each);
  }
  assert.throws(() => drawCombinations(1, 1, ["slow-range", "slow-watch"]), /no combination/);
});
