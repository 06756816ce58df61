import assert from "node:assert/strict";
import { test } from "node:test";
import { ComponentTicker } from "./component-ticker.ts";

test("only an idle member skips ticks, and never those of a component that counts them", () => {
  const state = { lead: 1n, applied: 5, lastIndex: 5 };
  const [counter, other] = [0, 1].map(() => ({
    ticks: 0,
    tick() {
      this.ticks += 1;
    },
  }));
  const ticker = new ComponentTicker({
    components: [counter!, other!],
    tickCounters: [counter!],
    status: () => state,
    lastIndex: () => state.lastIndex,
  });
  let nowMs = 0;
  const run = (ticks: number) => {
    counter!.ticks = other!.ticks = 0;
    for (let i = 0; i < ticks; i++) ticker.tick((nowMs += 100));
    return [counter!.ticks, other!.ticks];
  };
  assert.deepEqual(run(21), [21, 21]);
  assert.deepEqual(run(50), [50, 10]);
  state.lastIndex = 6;
  assert.deepEqual(run(50), [50, 50]);
  state.applied = 6;
  assert.deepEqual(run(71), [71, 31]);
  state.lead = 0n;
  assert.deepEqual(run(50), [50, 50]);
});
