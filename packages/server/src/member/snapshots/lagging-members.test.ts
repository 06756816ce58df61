import assert from "node:assert/strict";
import { test } from "node:test";
import { getReplicatedIndex } from "./lagging-members.ts";

test("a leader goes by its slowest follower", () => {
  const matches = new Map([
    [1n, 90],
    [2n, 40],
  ]);
  assert.equal(getReplicatedIndex({ matches, connectedMs: [undefined] }), 40);
});

test("a follower keeps entries while a peer is down or has just returned", () => {
  const withPeer = (ms: number | undefined): number =>
    getReplicatedIndex({ matches: new Map(), connectedMs: [60_000, ms] });
  assert.deepEqual([undefined, 2_000, 60_000].map(withPeer), [0, 0, Infinity]);
});

test("a follower keeps entries just after a leader change", () => {
  const after = (leaderMs: number): number =>
    getReplicatedIndex({ matches: new Map(), connectedMs: [60_000, 60_000], leaderMs });
  assert.deepEqual([2_000, 60_000].map(after), [0, Infinity]);
});
