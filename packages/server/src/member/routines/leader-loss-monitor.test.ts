import assert from "node:assert/strict";
import { test } from "node:test";
import { LeaderLossMonitor } from "./leader-loss-monitor.ts";

test("listeners are called once per loss, after three election timeouts", () => {
  let hasLeader = false;
  let notified = 0;
  const loss = new LeaderLossMonitor({ electionTicks: 10, hasLeader: () => hasLeader });
  const run = (ticks: number, withLeader: boolean) => {
    hasLeader = withLeader;
    for (let tick = 0; tick < ticks; tick++) loss.tick();
    return [notified, loss.isLost];
  };
  const unsubscribe = loss.onLost(() => notified++);
  assert.deepEqual(run(29, false), [0, false]);
  assert.deepEqual(run(60, false), [1, true]);
  assert.deepEqual(run(1, true), [1, false]);
  assert.deepEqual(run(29, false), [1, false]);
  assert.deepEqual(run(1, false), [2, true]);
  unsubscribe();
  run(1, true);
  assert.deepEqual(run(30, false), [2, true]);
});
