import assert from "node:assert/strict";
import { test } from "node:test";
import type { StopReport } from "@kvorum/proto";
import type { MemberState } from "../../diagnosis/observations.ts";
import { AUTHENTICATE_ADVICE } from "../../diagnosis/prober.ts";
import { linked, sampleOf } from "../../diagnosis/testing/linked-members.ts";
import { cluster, down } from "../../diagnosis/testing/observations.ts";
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

const needed: StopReport = { isServing: true, size: 3, quorum: 2, remaining: 1 };

function agreesWithoutCredentials(report?: StopReport): boolean {
  const status = { missing: "user name is empty", advice: AUTHENTICATE_ADVICE };
  const state = cluster([{ ...down(1), status }], { memberListError: "no member is responding" });
  const guard = new QuorumGuard();
  return [0, OUTAGE_MS].some(
    (nowMs) => guard.judge(state, [], nowMs, report).obstacles.length === 0,
  );
}

test("missing credentials are no outage, and the member's own report decides", () => {
  assert.equal(agreesWithoutCredentials(), false);
  assert.equal(agreesWithoutCredentials(needed), false);
  for (const change of [{ remaining: 2 }, { isServing: false }, { size: 2 }]) {
    assert.equal(agreesWithoutCredentials({ ...needed, ...change }), true);
  }
});

test("hooks do not wait for each other, but an earlier wait does not count", () => {
  assert.equal(agreesWithoutCredentials({ ...needed, peersWaitAgeMs: 500 }), true);
  assert.equal(agreesWithoutCredentials({ ...needed, peersWaitAgeMs: OUTAGE_MS + 1 }), false);
});
