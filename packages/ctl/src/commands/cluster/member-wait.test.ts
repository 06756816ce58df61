import assert from "node:assert/strict";
import { test } from "node:test";
import { CATCH_UP, HEALTHY } from "../../diagnosis/testing/observations.ts";
import { MemberWaiter, WaitReporter } from "./member-wait.ts";
import type { MemberInfo } from "./replacement/cluster-view.ts";
import { reply, voter } from "./testing/members.ts";

const at = (n: number, index: number): MemberInfo =>
  voter(n, { response: reply({ raftIndex: index, raftAppliedIndex: index }) });

test("a member is ready once it has joined, votes, runs and has caught up", () => {
  const waiter = new MemberWaiter("m2");
  const reason = (...members: MemberInfo[]): string => {
    const result = waiter.check([at(1, 100), ...members]);
    return typeof result === "string" ? result : "ready";
  };
  assert.match(reason(), /^it has not joined; the members are m1$/);
  assert.match(reason(voter(2, { isLearner: true })), /^it is a learner/);
  assert.match(reason(voter(2, { isRunning: false })), /not connected/);
  assert.match(reason(voter(2, { isRunning: undefined })), /cannot confirm/);
  assert.match(reason(voter(2)), /still applying its log/);
  const { status } = reply({ raftIndex: 100, raftAppliedIndex: 100 });
  const relayed = { status, about: undefined, isReady: true, readError: undefined };
  assert.equal(reason(voter(2, { relayed })), "ready");
  assert.match(reason(voter(2, { relayed: { ...relayed, isReady: false } })), /still applying/);
  const health = { ...HEALTHY, faults: [{ kind: "applyStalled", message: "stalled" }] } as const;
  const details = { version: "0.4.0", clusterVersion: "0.4.0", certificates: [], health };
  const response = reply({ raftIndex: 100, raftAppliedIndex: 100 }, details);
  assert.equal(reason(voter(2, { response })), "stalled");
  assert.match(reason(at(2, 99)), /catching up/);
  // Under load, the leader is always slightly ahead.
  assert.deepEqual(waiter.check([at(1, 200), at(2, 190)]), at(2, 190));
});

test("a member that has stopped while joining is reported with its fault, not its transfer", () => {
  const details = { version: "0.7.0", clusterVersion: "0.7.0", certificates: [] };
  const response = reply({}, { ...details, catchUps: [{ ...CATCH_UP, id: "2" }] });
  const health = { ...HEALTHY, faults: [{ kind: "outOfMemory", message: "too small" }] } as const;
  const about = { ...details, health };
  const relayed = { status: response.status, about, isReady: false, readError: undefined };
  const leader = voter(1, { response });
  const members = [leader, voter(2, { name: "", relayed })];
  const waiter = new MemberWaiter("2");
  assert.equal(waiter.check(members), "too small");
  assert.equal(waiter.findTransfer(members), undefined);
  assert.equal(waiter.findTransfer([leader, voter(2)])?.id, "2");
});

test("waiting fails for an ambiguous name, and for an ID that was removed", () => {
  const duplicates = [voter(1), voter(2, { name: "m1" })];
  assert.throws(() => new MemberWaiter("m1").check(duplicates), /2 members are named m1/);
  const waiter = new MemberWaiter("2");
  waiter.check([voter(1), voter(2, { isLearner: true })]);
  assert.throws(() => waiter.check([voter(1)]), /member 2 was removed/);
});

test("an older member that only its peers reach is ready once it has stayed connected", () => {
  const waiter = new MemberWaiter("m2");
  const hidden = voter(2, { isOutOfReach: true });
  const views = [hidden, { ...hidden, isRunning: false }, hidden, voter(2), hidden, hidden];
  const results = views.map((member) => waiter.check([at(1, 100), member]) === member);
  assert.deepEqual(results, [false, false, false, false, false, true]);
});

test("progress is printed at intervals, and counts only while the member gains", () => {
  const lines: string[] = [];
  const reporter = new WaitReporter((line) => lines.push(line));
  for (const nowMs of [0, 1_000, 5_000]) reporter.update("it is a learner", CATCH_UP, nowMs);
  reporter.update("it is a learner", { ...CATCH_UP, obstacle: "slow" }, 6_000);
  reporter.update("its disk is full", { ...CATCH_UP, bytesPerSecond: 0 }, 7_000);
  assert.deepEqual(
    lines.map((line) => line.split(/[:,]/)[0]),
    ["it is catching up", "it is catching up", "it cannot catch up", "its disk is full"],
  );
  assert.equal(reporter.progressMs, 5_000);
});
