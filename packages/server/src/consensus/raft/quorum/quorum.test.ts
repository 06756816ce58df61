import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import type { NodeId } from "../messages.ts";
import { naiveCommittedIndex, naiveVoteResult } from "../testing/quorum.ts";
import {
  jointCommittedIndex,
  jointVoteResult,
  majorityCommittedIndex,
  majorityVoteResult,
} from "./quorum.ts";

const RUNS = { numRuns: 2000 };

const ids = fc.bigInt({ min: 1n, max: 9n });
const voterSet = fc.uniqueArray(ids, { maxLength: 9 }).map((list) => new Set<NodeId>(list));
const ackedMap = fc
  .array(fc.tuple(ids, fc.nat({ max: 12 })), { maxLength: 9 })
  .map((list) => new Map<NodeId, number>(list));
const voteMap = fc
  .array(fc.tuple(ids, fc.boolean()), { maxLength: 9 })
  .map((list) => new Map<NodeId, boolean>(list));

/** Keeps only the values of voters, because the naive implementation considers every value that it is given. */
function filterVoters<T>(map: ReadonlyMap<NodeId, T>, voters: ReadonlySet<NodeId>): Map<NodeId, T> {
  return new Map([...map].filter(([id]) => voters.has(id)));
}

test("a majority's committed index is the highest that more than half have reached", async () => {
  await fc.assert(
    fc.property(voterSet, ackedMap, (voters, acked) => {
      const index = majorityCommittedIndex(voters, { ackedIndex: (id) => acked.get(id) });
      assert.equal(index, naiveCommittedIndex(voters, filterVoters(acked, voters)));
    }),
    RUNS,
  );
});

test("a joint configuration commits the index that both majorities have reached", async () => {
  await fc.assert(
    fc.property(voterSet, voterSet, ackedMap, (incoming, outgoing, acked) => {
      const index = jointCommittedIndex(
        { incoming, outgoing },
        { ackedIndex: (id) => acked.get(id) },
      );
      const halves = [incoming, outgoing].map((half) =>
        naiveCommittedIndex(half, filterVoters(acked, half)),
      );
      assert.equal(index, Math.min(...halves));
    }),
    RUNS,
  );
});

test("an election is decided when the missing votes cannot change it", async () => {
  await fc.assert(
    fc.property(voterSet, voteMap, (voters, votes) => {
      assert.equal(majorityVoteResult(voters, votes), naiveVoteResult(voters, votes));
    }),
    RUNS,
  );
});

test("a joint election needs both majorities to win, and is lost if either is lost", async () => {
  await fc.assert(
    fc.property(voterSet, voterSet, voteMap, (incoming, outgoing, votes) => {
      const halves = [naiveVoteResult(incoming, votes), naiveVoteResult(outgoing, votes)];
      const expected = halves.includes("VoteLost")
        ? "VoteLost"
        : halves.includes("VotePending")
          ? "VotePending"
          : "VoteWon";
      assert.equal(jointVoteResult({ incoming, outgoing }, votes), expected);
    }),
    RUNS,
  );
});
