import assert from "node:assert/strict";
import { test } from "node:test";
import type { MemberDetails } from "@kvorum/proto";
import { managedVoter, memberUrl, reply, voter } from "../testing/members.ts";
import type { MemberInfo } from "./cluster-view.ts";
import { nextStep, type Replacement } from "./next-step.ts";
import { applyStep, planReplacement } from "./plan.ts";
import { resolveReplacement } from "./resolve-replacement.ts";
import { formatStartCommand } from "./start-command.ts";

const down = { isRunning: false };
const learner = { isLearner: true };
const replaceArgs = (old: string, name = "", ...peerUrls: string[]): Replacement => ({
  old,
  name,
  peerUrls,
});

/** Returns each step's kind, with the resulting voter count, quorum and running count. */
function planSteps(members: readonly MemberInfo[], requested: Replacement): string[] {
  const plan = planReplacement(members, resolveReplacement(members, requested));
  return plan.steps.map(({ step, voters, quorum, running }) =>
    [step.kind, voters, quorum, running].join(" "),
  );
}

const assertRejected = (
  members: readonly MemberInfo[],
  requested: Replacement,
  message: RegExp,
): void => assert.throws(() => planSteps(members, requested), { message });

test("a member that is down is removed before the new one is added", () => {
  const expected = ["remove 2 2 2", "add 2 2 2", "start 2 2 2", "promote 3 2 3"];
  const members = [voter(1), voter(2), voter(3, down)];
  assert.deepEqual(planSteps(members, replaceArgs("m3")), expected);
  assert.deepEqual(planSteps(members, replaceArgs("3")), expected);
  assert.deepEqual(planSteps(members, replaceArgs("m3", "m4", memberUrl(4))), expected);
});

test("a running member remains a voter until the new one is promoted", () => {
  const expected = ["add 3 2 3", "start 3 2 3", "promote 4 3 4", "remove 3 2 3"];
  const members = [voter(1), voter(2), voter(3)];
  assert.deepEqual(planSteps(members, replaceArgs("m3", "m4", memberUrl(4))), expected);
  const singleMember = ["add 1 1 1", "start 1 1 1", "promote 2 2 2", "remove 1 1 1"];
  assert.deepEqual(planSteps([voter(1)], replaceArgs("m1", "m2", memberUrl(2))), singleMember);
});

test("a running member with damaged or divergent data does not count as replaced", () => {
  const release = { version: "0.4.0", clusterVersion: "0.4.0", certificates: [] };
  const reporting = (n: number, details: Partial<MemberDetails>): MemberInfo =>
    voter(n, { response: reply({}, { ...release, ...details }) });
  const faults = [{ kind: "fileLost", message: "" }] as const;
  const damaged = [
    voter(1),
    voter(2),
    reporting(3, { health: { faults, alarms: [], corruptRecords: 0 } }),
  ];
  assertRejected(damaged, replaceArgs("m3"), /^m3 has damaged data, and is still running/);
  assert.equal(planSteps(damaged, replaceArgs("m3", "m4", memberUrl(4))).length, 4);
  const divergence = { isStopped: false, peers: [{ id: "3", name: "m3", revision: 9 }] };
  const divergent = [reporting(1, { divergence }), voter(2), voter(3)];
  assertRejected(divergent, replaceArgs("m3"), /^m3 holds another history/);
  assert.deepEqual(planSteps(divergent, replaceArgs("m2")), []);
});

test("rerunning the command resumes after an interruption at any step", () => {
  for (const size of [1, 2, 3, 4, 5]) {
    for (const isDown of [3, 5].includes(size) ? [false, true] : [false]) {
      const requested = replaceArgs("m1", "new", memberUrl(9));
      let members: readonly MemberInfo[] = Array.from({ length: size }, (_, i) =>
        voter(i + 1, { isRunning: i > 0 || !isDown }),
      );
      let remaining = planSteps(members, requested);
      assert.equal(remaining.length, 4);
      while (remaining.length > 0) {
        const replacement = resolveReplacement(members, requested);
        const step = nextStep(members, replacement);
        assert.ok(step);
        members = applyStep(members, step, replacement);
        const rest = planSteps(members, requested);
        assert.deepEqual(rest, remaining.slice(1), `after ${step.kind} in a cluster of ${size}`);
        remaining = rest;
      }
      assert.equal(members.length, size);
    }
  }
});

test("the new member of an in-progress replacement is found without --peer-urls", () => {
  const inProgress = voter(9, {
    ...learner,
    ...down,
    name: "",
    peerUrls: [memberUrl(3)],
    clientUrls: [],
  });
  assert.deepEqual(planSteps([voter(1), voter(2), inProgress], replaceArgs("m3")), [
    "start 2 2 2",
    "promote 3 2 3",
  ]);
  const started = voter(3, learner);
  assert.deepEqual(planSteps([voter(1), voter(2), started], replaceArgs("m3")), ["promote 3 2 3"]);
  assert.deepEqual(planSteps([voter(1), voter(2), voter(3)], replaceArgs("m3")), []);
  assertRejected(
    [voter(1), voter(2)],
    replaceArgs("m3"),
    /^m3: no member .* resume .* with --peer-urls/,
  );
});

test("a step that could cause quorum loss is rejected", () => {
  assertRejected(
    [voter(1), voter(2, down)],
    replaceArgs("m1", "m3", memberUrl(3)),
    /could cause quorum loss, because m2/,
  );
});

test("a second concurrent replacement is rejected", () => {
  const other = voter(9, { ...learner, name: "" });
  assertRejected(
    [voter(1), voter(2, down), other],
    replaceArgs("m2"),
    /^another member, http.*, is still joining/,
  );
});

test("invalid arguments produce a descriptive error", () => {
  const members = [voter(1), voter(2), voter(3, down)];
  assertRejected(
    members,
    replaceArgs("m33", "m4", memberUrl(4)),
    /^m33: no member has this name; the members are m1, m2, m3$/,
  );
  assertRejected(
    members,
    replaceArgs("m3", "m4", memberUrl(2)),
    /^http:\/\/10\.0\.0\.2:2380 is the address of m2/,
  );
  assertRejected(
    members,
    replaceArgs("m3", "m2", memberUrl(4)),
    /^m2 is another member: .* --name/,
  );
  assertRejected(members, replaceArgs("m2", "", memberUrl(4)), /^m2 is still running: .* --name/);
  const duplicates = [voter(1), voter(2, { name: "m1" }), voter(3)];
  assertRejected(duplicates, replaceArgs("m1"), /^several members are named m1/);
});

test("the start command for the new host uses the same ports as the other members", () => {
  const lines = (members: readonly MemberInfo[], url: string): string =>
    formatStartCommand("kvorum", members, replaceArgs("m3", "m4", url)).join("\n");
  const added = (url: string): MemberInfo => voter(4, { ...learner, name: "", peerUrls: [url] });
  assert.equal(
    lines([voter(1), added(memberUrl(4))], memberUrl(4)),
    [
      "kvorum --name m4 --initial-cluster-state existing \\",
      "  --initial-cluster m1=http://10.0.0.1:2380,m4=http://10.0.0.4:2380 \\",
      "  --initial-advertise-peer-urls http://10.0.0.4:2380 --listen-peer-urls http://10.0.0.4:2380 \\",
      "  --advertise-client-urls http://10.0.0.4:2379 --listen-client-urls http://10.0.0.4:2379",
    ].join("\n"),
  );
  const named = "https://m4.example:2380";
  assert.match(
    lines([voter(1), added(named)], named),
    /--listen-peer-urls https:\/\/0\.0\.0\.0:2380/,
  );
  const sameHostUrl = memberUrl(1, 42380);
  assert.match(
    lines([voter(1), added(sameHostUrl)], sameHostUrl),
    /-client-urls http:\/\/10\.0\.0\.1:42379/,
  );
});

test("a member that may be running is not removed before its replacement votes", () => {
  const members = [voter(1), voter(2), voter(3, { isRunning: undefined })];
  const expected = ["add 3 2 2", "start 3 2 2", "promote 4 3 3", "remove 3 2 3"];
  assert.deepEqual(planSteps(members, replaceArgs("m3", "m4", memberUrl(4))), expected);
  for (const requested of [replaceArgs("m3"), replaceArgs("m3", "m4")]) {
    assertRejected(members, requested, /^m3 may still be running.*--force/);
  }
});

test("rerunning a finished replacement has no steps, however the new member was specified", () => {
  const members = [voter(1), voter(2), voter(4)];
  const oldId = "8e9e05c52164694d";
  assert.deepEqual(planSteps(members, replaceArgs("m3", "m4")), []);
  assert.deepEqual(planSteps(members, replaceArgs("m3", "m4", memberUrl(4))), []);
  assert.deepEqual(planSteps(members, replaceArgs(oldId, "", memberUrl(4))), []);
  assertRejected([voter(1), voter(2)], replaceArgs(oldId, "", memberUrl(4)), /with --name$/);
});

test("the replacement of a signer receives the CA key, also in a later run", () => {
  const requested = replaceArgs("m1", "m4", memberUrl(4));
  const running = [managedVoter(1, { isSigner: true }), managedVoter(2), managedVoter(3)];
  assert.deepEqual(planSteps(running, requested).slice(3), ["add-signer 4 3 4", "remove 3 2 3"]);
  const keyHolders = [{ id: "1", name: "m1", ca: "ca", isRemoved: true }];
  const others = [managedVoter(2, { isSigner: true, keyHolders }), managedVoter(3)];
  const byId = replaceArgs("1", "m4", memberUrl(4));
  assert.deepEqual(planSteps([...others, managedVoter(4)], byId), ["add-signer 3 2 3"]);
  assert.deepEqual(planSteps([...others, managedVoter(4, { isSigner: true })], byId), []);
  assert.equal(planSteps(running, replaceArgs("m2", "m4", memberUrl(4))).length, 4);
});

test("a member that reuses the name of a removed signer does not pass for it", () => {
  const keyHolders = [{ id: "1", name: "m1", ca: "ca", isRemoved: true }];
  const others = [managedVoter(2, { isSigner: true, keyHolders }), managedVoter(3)];
  const namesake = { ...managedVoter(4), name: "m1" };
  assert.deepEqual(planSteps([...others, namesake], replaceArgs("m1")), []);
  // The namesake has since been replaced by m5, and the command is run again.
  const rerun = replaceArgs("m1", "m5", memberUrl(5));
  assert.deepEqual(planSteps([...others, managedVoter(5)], rerun), []);
});

test("a read replica is replaced by a read replica, which serves before the old one is removed", () => {
  const role = { isLearner: true, isReadReplica: true };
  const kinds = (members: readonly MemberInfo[], requested: Replacement): string[] =>
    planReplacement(members, resolveReplacement(members, requested)).steps.map(
      ({ step }) => step.kind,
    );
  const voters = [voter(1), voter(2), voter(3)];
  const move = { old: "m4", name: "m5", peerUrls: [memberUrl(5)] };
  const dead = voter(4, { ...role, isRunning: false });
  assert.deepEqual(kinds([...voters, voter(4, role)], move), [
    "add",
    "start",
    "catch-up",
    "remove",
  ]);
  assert.deepEqual(kinds([...voters, dead], { old: "m4", name: "", peerUrls: [] }), [
    "remove",
    "add",
    "start",
    "catch-up",
  ]);
  assert.deepEqual(kinds(voters, { ...move, isReadReplica: true }), ["add", "start", "catch-up"]);
  assert.deepEqual(kinds([...voters, dead], { ...move, old: "m3" }), [
    "add",
    "start",
    "promote",
    "remove",
  ]);
  assert.throws(
    () => kinds([...voters, voter(5, role)], { ...move, old: "m3" }),
    /which is a read replica/,
  );
  assert.throws(
    () => kinds(voters, { ...move, old: "m3", isReadReplica: true }),
    /m3 is not a read replica/,
  );
});
