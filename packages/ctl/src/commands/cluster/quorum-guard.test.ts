import assert from "node:assert/strict";
import { test } from "node:test";
import type { MemberState } from "../../diagnosis/observations.ts";
import { linked, sampleOf } from "../../diagnosis/testing/linked-members.ts";
import { down } from "../../diagnosis/testing/observations.ts";
import { OUTAGE_MS, QuorumGuard } from "./quorum-guard.ts";

function mayStopFirst(guard: QuorumGuard, nowMs: number, ...members: MemberState[]): boolean {
  return guard.judge(sampleOf(...members).state, [members[0]!], nowMs).obstacles.length === 0;
}

const [m1, m2, m3] = [linked(1), linked(2), linked(3)];
const stalled = linked(1, { readError: "no response" });

test("a member that the quorum needs waits until the other is back", () => {
  const guard = new QuorumGuard();
  assert.equal(mayStopFirst(guard, 0, m1, m2, down(3)), false);
  assert.equal(mayStopFirst(guard, 100 * OUTAGE_MS, m1, m2, down(3)), false);
  assert.equal(mayStopFirst(guard, 101 * OUTAGE_MS, m1, m2, m3), true);
});

test("only a lasting outage ends the wait", () => {
  const guard = new QuorumGuard();
  assert.equal(mayStopFirst(guard, 0, stalled, m2, down(3)), false);
  assert.equal(mayStopFirst(guard, 1, m1, m2, down(3)), false);
  assert.equal(mayStopFirst(guard, OUTAGE_MS, stalled, down(2), down(3)), false);
  assert.equal(mayStopFirst(guard, 2 * OUTAGE_MS, stalled, down(2), down(3)), true);
});

test("one or two voters do not wait, unless a third is joining", () => {
  assert.equal(mayStopFirst(new QuorumGuard(), 0, m1), true);
  assert.equal(mayStopFirst(new QuorumGuard(), 0, m1, m2), true);
  const learner = { ...m3, isLearner: true };
  assert.equal(mayStopFirst(new QuorumGuard(), 0, m1, m2, learner), false);
  const replica = { ...learner, isReadReplica: true };
  assert.equal(mayStopFirst(new QuorumGuard(), 0, m1, m2, replica), true);
});
