import assert from "node:assert/strict";
import { test } from "node:test";
import { FollowerLagTracker } from "./candidates.ts";

const FAST = 2n;
const SLOW = 3n;
const INTERVAL_TICKS = 10;

test("a member keeps up if it syncs the leader's log within one interval", () => {
  let isLeader = true;
  let lastIndex = 0;
  const matches = new Map<bigint, number>();
  const tracker = new FollowerLagTracker({
    intervalTicks: INTERVAL_TICKS,
    isLeader: () => isLeader,
    lastIndex: () => lastIndex,
    matches: () => matches,
  });
  /** One entry is appended per tick. FAST syncs it half an interval later, and SLOW two intervals later. */
  const advance = (ticks: number): void => {
    for (let tick = 0; tick < ticks; tick++) {
      lastIndex += 1;
      matches.set(FAST, lastIndex - INTERVAL_TICKS / 2).set(SLOW, lastIndex - 2 * INTERVAL_TICKS);
      tracker.tick();
    }
  };
  advance(3 * (INTERVAL_TICKS + 1));
  assert.deepEqual([tracker.caughtUpIntervals(FAST), tracker.caughtUpIntervals(SLOW)], [3, 0]);
  isLeader = false;
  advance(1);
  assert.equal(tracker.caughtUpIntervals(FAST), 0, "a follower tracks no lag");
});
