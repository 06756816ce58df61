import assert from "node:assert/strict";
import { test } from "node:test";
import { describeLostQuorum, describeQuorumCheck } from "./refusal-cause.ts";
import { voter } from "./testing/members.ts";

const DOWN = { isRunning: false, isServing: false };

test("a failed quorum check names each absent voter, except the one that leaves", () => {
  const members = [
    voter(1, DOWN),
    voter(2, { isRunning: false }),
    voter(3, { ...DOWN, name: "", addedName: "m3" }),
    voter(4, { ...DOWN, isLearner: true }),
  ];
  assert.match(
    describeQuorumCheck({ members, target: members[0], removes: true }),
    /^m2 \(2\) is cut off from the leader, m3 \(3\) has not started, so/,
  );
  const only = voter(1);
  assert.match(describeQuorumCheck({ members: [only], target: only, removes: true }), /only voter/);
});

test("a timeout is blamed on the quorum only if too few voters run", () => {
  assert.equal(describeLostQuorum([voter(1), voter(2), voter(3, DOWN)]), undefined);
  assert.match(
    describeLostQuorum([voter(1), voter(2, DOWN)]) ?? "",
    /2 of 2 voters, and m2 \(2\) is down/,
  );
});
