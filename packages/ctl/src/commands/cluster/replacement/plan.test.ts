import assert from "node:assert/strict";
import { test } from "node:test";
import { resolveReplacement } from "../member-replace.ts";
import type { MemberInfo } from "./cluster-view.ts";
import { nextStep, type Replacement } from "./next-step.ts";
import { membersAfter, planReplacement } from "./plan.ts";
import { startLines } from "./start-command.ts";

const urlOf = (n: number, port = 2380): string => `http://10.0.0.${n}:${port}`;

function voter(n: number, more: Partial<MemberInfo> = {}): MemberInfo {
  return {
    id: BigInt(n),
    name: `m${n}`,
    peerUrls: [urlOf(n)],
    clientUrls: [urlOf(n, 2379)],
    isLearner: false,
    isRunning: true,
    isLeader: n === 1,
    ...more,
  };
}

const down = { isRunning: false };
const learner = { isLearner: true };
const typed = (old: string, name = "", ...peerUrls: string[]): Replacement => ({
  old,
  name,
  peerUrls,
});

/** Returns each step's kind, with the resulting voter count, quorum and running count. */
function steps(members: readonly MemberInfo[], requested: Replacement): string[] {
  const plan = planReplacement(members, resolveReplacement(members, requested));
  return plan.steps.map(({ step, voters, quorum, running }) =>
    [step.kind, voters, quorum, running].join(" "),
  );
}

const assertRejected = (
  members: readonly MemberInfo[],
  requested: Replacement,
  why: RegExp,
): void => assert.throws(() => steps(members, requested), { message: why });

test("a member that is down is removed before the new one is added", () => {
  const expected = ["remove 2 2 2", "add 2 2 2", "start 2 2 2", "promote 3 2 3"];
  const members = [voter(1), voter(2), voter(3, down)];
  assert.deepEqual(steps(members, typed("m3")), expected);
  assert.deepEqual(steps(members, typed("3")), expected);
  assert.deepEqual(steps(members, typed("m3", "m4", urlOf(4))), expected);
});

test("a running member remains a voter until the new one is promoted", () => {
  const expected = ["add 3 2 3", "start 3 2 3", "promote 4 3 4", "remove 3 2 3"];
  const members = [voter(1), voter(2), voter(3)];
  assert.deepEqual(steps(members, typed("m3", "m4", urlOf(4))), expected);
  const alone = ["add 1 1 1", "start 1 1 1", "promote 2 2 2", "remove 1 1 1"];
  assert.deepEqual(steps([voter(1)], typed("m1", "m2", urlOf(2))), alone);
});

test("rerunning the command resumes after an interruption at any step", () => {
  for (const size of [1, 2, 3, 4, 5]) {
    for (const isDown of [3, 5].includes(size) ? [false, true] : [false]) {
      const requested = typed("m1", "new", urlOf(9));
      let members: readonly MemberInfo[] = Array.from({ length: size }, (_, i) =>
        voter(i + 1, { isRunning: i > 0 || !isDown }),
      );
      let left = steps(members, requested);
      assert.equal(left.length, 4);
      while (left.length > 0) {
        const replacement = resolveReplacement(members, requested);
        const step = nextStep(members, replacement);
        assert.ok(step);
        members = membersAfter(members, step, replacement);
        const rest = steps(members, requested);
        assert.deepEqual(rest, left.slice(1), `after ${step.kind} in a cluster of ${size}`);
        left = rest;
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
    peerUrls: [urlOf(3)],
    clientUrls: [],
  });
  assert.deepEqual(steps([voter(1), voter(2), inProgress], typed("m3")), [
    "start 2 2 2",
    "promote 3 2 3",
  ]);
  const started = voter(3, learner);
  assert.deepEqual(steps([voter(1), voter(2), started], typed("m3")), ["promote 3 2 3"]);
  assert.deepEqual(steps([voter(1), voter(2), voter(3)], typed("m3")), []);
  assertRejected([voter(1), voter(2)], typed("m3"), /^m3: no member .* resume .* with --peer-urls/);
});

test("a step that could cause quorum loss is rejected", () => {
  assertRejected(
    [voter(1), voter(2, down)],
    typed("m1", "m3", urlOf(3)),
    /could cause quorum loss, because m2/,
  );
});

test("a second concurrent replacement is rejected", () => {
  const other = voter(9, { ...learner, name: "" });
  assertRejected(
    [voter(1), voter(2, down), other],
    typed("m2"),
    /^another member, http.*, is still joining/,
  );
});

test("invalid arguments produce a descriptive error", () => {
  const members = [voter(1), voter(2), voter(3, down)];
  assertRejected(
    members,
    typed("m33", "m4", urlOf(4)),
    /^m33: no member has this name; the members are m1, m2, m3$/,
  );
  assertRejected(
    members,
    typed("m3", "m4", urlOf(2)),
    /^http:\/\/10\.0\.0\.2:2380 is the address of m2/,
  );
  assertRejected(members, typed("m3", "m2", urlOf(4)), /^m2 is another member: .* --name/);
  assertRejected(members, typed("m2", "", urlOf(4)), /^m2 is still running: .* --name/);
  const duplicates = [voter(1), voter(2, { name: "m1" }), voter(3)];
  assertRejected(duplicates, typed("m1"), /^several members are named m1/);
});

test("the start command for the new host uses the same ports as the other members", () => {
  const lines = (members: readonly MemberInfo[], url: string): string =>
    startLines("kvorum", members, typed("m3", "m4", url)).join("\n");
  const added = (url: string): MemberInfo => voter(4, { ...learner, name: "", peerUrls: [url] });
  assert.equal(
    lines([voter(1), added(urlOf(4))], urlOf(4)),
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
  const beside = urlOf(1, 42380);
  assert.match(lines([voter(1), added(beside)], beside), /-client-urls http:\/\/10\.0\.0\.1:42379/);
});
