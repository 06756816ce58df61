import assert from "node:assert/strict";
import { test } from "node:test";
import { Member } from "@kvorum/proto";
import type { MemberState } from "./observations.ts";
import { countTolerated, judgeStop } from "./stop-safety.ts";
import { linked, sampleOf } from "./testing/linked-members.ts";
import { down, HEALTHY, memberStatus } from "./testing/observations.ts";

/** Returns the names of the members that may be stopped, each on its own. */
function listStoppable(...members: MemberState[]): string {
  const { state, diagnosis } = sampleOf(...members);
  return members
    .filter((member) => judgeStop(state, diagnosis, [member]).obstacles.length === 0)
    .map(({ name }) => name)
    .join();
}

function tolerance(...members: MemberState[]): number | undefined {
  const { state, diagnosis } = sampleOf(...members);
  return countTolerated(state, diagnosis);
}

const [m1, m2, m3, m4, m5] = [linked(1), linked(2), linked(3), linked(4), linked(5)];
const withoutThird = [linked(1, { cannotSendTo: [3] }), linked(2, { cannotSendTo: [3] })];

test("a healthy cluster spares a minority", () => {
  assert.deepEqual(
    [[m1], [m1, m2], [m1, m2, m3], [m1, m2, m3, m4, m5]].map((all) => tolerance(...all)),
    [0, 0, 1, 2],
  );
  assert.equal(listStoppable(m1, m2), "");
  assert.equal(listStoppable(m1, m2, m3), "m1,m2,m3");
  const { state, diagnosis } = sampleOf(m1, m2, m3, m4, m5);
  assert.deepEqual(judgeStop(state, diagnosis, [m1, m2]).obstacles, []);
  assert.match(judgeStop(state, diagnosis, [m1, m2, m3]).obstacles[0]!.problem, /^2 of 5 voters/);
});

const stalled = { kind: "diskStalled", message: "its disk has stalled" } as const;
const UNFIT: Record<string, MemberState> = {
  "is down": down(3),
  lags: linked(3, { readError: "no response" }),
  "has no leader": linked(3, { status: { value: memberStatus(3, { leader: 0n }) } }),
  "is starting": linked(3, { isReady: false }),
  "has a stalled disk": linked(3, { about: { health: { ...HEALTHY, faults: [stalled] } } }),
  "has unknown links": { ...m3, about: undefined, links: { missing: "/metrics cannot be read" } },
  "shows another member's metrics": { ...m3, about: undefined, metrics: m1.metrics },
  "is hidden": { ...down(3), status: { missing: "served by another", kind: "otherMember" } },
};

for (const [state, third] of Object.entries(UNFIT)) {
  test(`only the voter that ${state} may be stopped`, () => {
    assert.equal(listStoppable(m1, m2, third), "m3");
    assert.equal(tolerance(m1, m2, third), 0);
    assert.equal(listStoppable(m1, m2, third, m4, m5), "m1,m2,m3,m4,m5");
  });
}

test("a link that is broken in one direction needs the third member", () => {
  const members = [m1, linked(2, { cannotSendTo: [3] }), m3];
  assert.equal(listStoppable(...members), "m2,m3");
  const { state, diagnosis } = sampleOf(...members);
  const [obstacle] = judgeStop(state, diagnosis, [m1]).obstacles;
  assert.deepEqual(obstacle, { where: "m2", problem: "cannot send to m3" });
});

test("a relayed report stands in for a member that this host cannot reach", () => {
  const relayed = { status: memberStatus(3), about: m3.about, isReady: true, readError: undefined };
  assert.equal(listStoppable(m1, m2, { ...down(3), relayed }), "m1,m2,m3");
  const failing = { ...relayed, readError: "no response" };
  assert.equal(listStoppable(m1, m2, { ...down(3), relayed: failing }), "m3");
});

test("members without a vote neither count toward the quorum nor stand in the way", () => {
  const replica = linked(4, { isLearner: true, isReadReplica: true });
  assert.equal(listStoppable(...withoutThird, down(3), replica), "m3,m4");
  assert.equal(listStoppable(m1, m2, m3, { ...down(4), isLearner: true }), "m1,m2,m3,m4");
});

test("a changing membership counts in its least favorable form", () => {
  assert.equal(listStoppable(m1, m2, m3, { ...down(4), hasStarted: false }), "m4");
  assert.equal(listStoppable(m1, linked(2, { isLearner: true })), "");
  const memberList = { value: [1n, 2n, 3n, 4n].map((ID) => Member.create({ ID })) };
  assert.equal(listStoppable(...[1, 2, 3].map((id) => linked(id, { memberList }))), "");
});

test("an alarm stands in the way of all but the member that has raised it", () => {
  const health = { ...HEALTHY, alarms: [{ member: "3", alarm: "CORRUPT" }] };
  const members = [1, 2, 3, 4, 5].map((id) => linked(id, { about: { health } }));
  assert.equal(listStoppable(...members), "m3");
});

test("a difference that restarts resolve is no obstacle", () => {
  const members = ["600", "300", "300"].map((ttl, i) =>
    linked(i + 1, { about: { security: { "auth-token-ttl": ttl } } }),
  );
  assert.equal(sampleOf(...members).diagnosis.findings[0]?.check, "security");
  assert.equal(listStoppable(...members), "m1,m2,m3");
});

test("nothing may be stopped without a member list", () => {
  const { state, diagnosis } = sampleOf(m1, m2, m3);
  const unlisted = { ...state, memberListError: "permission denied" };
  assert.match(judgeStop(unlisted, diagnosis, []).obstacles[0]!.problem, /permission denied/);
  assert.equal(countTolerated(unlisted, diagnosis), undefined);
});
