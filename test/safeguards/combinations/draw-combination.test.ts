import assert from "node:assert/strict";
import { test } from "node:test";
import { ACTIVITIES } from "./activities.ts";
import { CAUSES } from "./causes.ts";
import { drawCombination, drawCombinations, FACTORS } from "./draw-combination.ts";
import { LIMITS } from "./limits.ts";
import { MEMBER_STATES } from "./member-states.ts";

test("the draws pair every cause with every activity and limit, and with every state if etcd has the cause", () => {
  const drawn = drawCombinations(1, 5000);
  for (const cause of Object.keys(CAUSES)) {
    const names = drawn.flatMap((each) => (each.names[0] === cause ? each.names.slice(1) : []));
    const states = FACTORS[cause]!.isKvorumOnly ? {} : MEMBER_STATES;
    assert.deepEqual(
      new Set(names),
      new Set(Object.keys({ ...ACTIVITIES, ...LIMITS, ...states })),
      cause,
    );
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
