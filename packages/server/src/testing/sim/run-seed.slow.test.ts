/** Tests the simulator itself: it is deterministic, and its checks detect an injected bug. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { runSeed } from "./run-seed.ts";

const SEEDS_MAX = 20;

test("the same seed produces the same run, and a different seed a different one", async () => {
  const first = await runSeed({ seed: 7 });
  const second = await runSeed({ seed: 7 });
  const other = await runSeed({ seed: 3 });
  assert.equal(first.violation, undefined);
  assert.equal(second.digest, first.digest);
  assert.notEqual(other.digest, first.digest);
  assert.ok(first.acknowledged > 0, "a run without an acknowledged write proves nothing");
});

test("some seeds cover a restart from the index image and the replacement of a lost machine", async () => {
  const missing = new Set(["loaded the index from its image", "replacement is done"]);
  const print = (line: string): void => {
    for (const event of missing) if (line.includes(event)) missing.delete(event);
  };
  for (let seed = 1; seed <= SEEDS_MAX && missing.size > 0; seed++) {
    assert.equal((await runSeed({ seed, print })).violation, undefined);
  }
  assert.deepEqual([...missing], [], `events not seen in ${SEEDS_MAX} seeds`);
});

test("the checks detect a member that acknowledges writes before syncing them", async () => {
  for (let seed = 1; seed <= SEEDS_MAX; seed++) {
    const { violation } = await runSeed({ seed, plant: "skips-wal-sync" });
    if (violation !== undefined) return;
  }
  assert.fail(`the injected fault was not detected in ${SEEDS_MAX} seeds`);
});
