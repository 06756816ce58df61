import assert from "node:assert/strict";
import { test } from "node:test";
import { LeaderLossMonitor } from "./leader-loss-monitor.ts";

test("listeners are called once per loss, after three election timeouts", () => {
  let hasLeader = false;
  let notified = 0;
  const loss = new LeaderLossMonitor({
    electionTimeoutMs: 1_000,
    hasLeader: () => hasLeader,
    isStuck: () => false,
  });
  const unsubscribe = loss.onLost(() => notified++);
  loss.tick(500_000);
  loss.tick(502_999);
  assert.ok(!loss.isLost);
  loss.tick(503_000);
  loss.tick(509_000);
  assert.deepEqual([notified, loss.isLost], [1, true]);
  hasLeader = true;
  loss.tick(510_000);
  assert.ok(!loss.isLost);
  hasLeader = false;
  loss.tick(512_999);
  assert.equal(notified, 1);
  loss.tick(513_000);
  assert.equal(notified, 2);
  unsubscribe();
  hasLeader = true;
  loss.tick(514_000);
  hasLeader = false;
  loss.tick(520_000);
  assert.equal(notified, 2);
});
