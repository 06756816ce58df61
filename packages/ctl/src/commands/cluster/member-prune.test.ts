import assert from "node:assert/strict";
import { test } from "node:test";
import { parseList, planPrune } from "./member-prune.ts";
import type { MemberInfo } from "./replacement/cluster-view.ts";
import { memberUrl, voter } from "./testing/members.ts";

function plan(members: readonly MemberInfo[], from: string, to: string): bigint[] | string {
  const lists = { from: parseList("from", from), to: parseList("to", to) };
  const { leaving, obstacle } = planPrune(members, lists);
  return obstacle ?? leaving.map(({ id }) => id);
}

const down = (n: number): MemberInfo => voter(n, { isRunning: false });

test("learners and failed members are pruned first, and the leader last", () => {
  const members = [voter(1), voter(2), down(3), voter(4, { isLearner: true }), voter(5)];
  assert.deepEqual(plan(members, "m1,m2,m3,m4,m5", "m5"), [4n, 3n, 2n, 1n]);
});

test("members in neither list stay, and one without a name is found by its URL", () => {
  const members = [voter(1), voter(2), voter(3, { name: "", isRunning: false })];
  assert.deepEqual(plan(members, `m1,m3=${memberUrl(3)},m9`, "m1"), [3n]);
});

test("no voter is pruned unless those that remain have a quorum", () => {
  const members = [voter(1), down(2), down(3), voter(4), voter(5), voter(6, { isLearner: true })];
  assert.match(String(plan(members, "m4,m5", "m1")), /no quorum; start m2, m3$/);
  assert.match(String(plan(members, "m1,m2,m3,m4,m5", "m6")), /^no voter would remain/);
  assert.deepEqual(plan(members, "m6", "m1"), [6n]);
});

test("a malformed member list is rejected", () => {
  assert.throws(() => parseList("to", "m1,,m2"), /--to: "" is neither NAME nor NAME=PEER_URL/);
  assert.throws(() => parseList("to", "m1=10.0.0.1"), /10\.0\.0\.1/);
});
