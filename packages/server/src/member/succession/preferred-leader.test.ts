import assert from "node:assert/strict";
import { test } from "node:test";
import type { Candidate } from "./candidates.ts";
import { GrowingPause } from "./growing-pause.ts";
import { PreferredLeader } from "./preferred-leader.ts";

const STEADY: Candidate = { id: 2n, priority: 5, match: 1, rounds: 10 };
const PAUSE_MS = 1_000;

/** Returns the transferees chosen by a leader with priority 4, given these candidates. */
function asked(others: readonly Candidate[], isSendingSnapshot = false): bigint[] {
  const ids: bigint[] = [];
  const leader = new PreferredLeader({
    priority: 4,
    candidates: { list: () => [...others] },
    isSendingSnapshot: () => isSendingSnapshot,
    pause: new GrowingPause({ firstMs: PAUSE_MS, longestMs: PAUSE_MS }),
    handOverTo: (id) => ids.push(id),
  });
  for (let nowMs = 0; nowMs < PAUSE_MS; nowMs += 100) leader.tick(nowMs);
  return ids;
}

test("leadership moves to a higher-priority member once it has kept up for a while", () => {
  assert.deepEqual(asked([STEADY]), [2n], "and is asked once");
  assert.deepEqual(asked([{ ...STEADY, priority: 4 }]), []);
  assert.deepEqual(asked([{ ...STEADY, rounds: 9 }]), []);
  assert.deepEqual(
    asked([
      { ...STEADY, rounds: 0 },
      { ...STEADY, id: 3n },
    ]),
    [3n],
  );
  assert.deepEqual(asked([STEADY], true), [], "not while a member gets a snapshot");
});
