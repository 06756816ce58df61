/** Tests the simulator itself: it is deterministic, and its checks detect an injected bug. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { caseCount } from "../cases.ts";
import { longTest } from "../long-test.ts";
import { PLANTED_BUGS, runSeed } from "./run-seed.ts";

const SEEDS_MAX = 20;

longTest("the same seed produces the same run, and a different seed a different one", async () => {
  const first = await runSeed({ seed: 7 });
  const second = await runSeed({ seed: 7 });
  const other = await runSeed({ seed: 3 });
  assert.equal(first.violation, undefined);
  assert.equal(second.digest, first.digest);
  assert.notEqual(other.digest, first.digest);
  assert.ok(first.acknowledged > 0, "a run without an acknowledged write proves nothing");
});

longTest(
  "some seeds cover a restart from the index image and the replacement of a lost machine",
  async () => {
    const missing = new Set(["loaded the index from its image", "replacement is done"]);
    const print = (line: string): void => {
      for (const event of missing) if (line.includes(event)) missing.delete(event);
    };
    for (let seed = 1; seed <= SEEDS_MAX && missing.size > 0; seed++) {
      assert.equal((await runSeed({ seed, print })).violation, undefined);
    }
    assert.deepEqual([...missing], [], `events not seen in ${SEEDS_MAX} seeds`);
  },
);

longTest("a write may expire when a small result table evicts a page of a larger one", async () => {
  const { violation, counts } = await runSeed({ seed: 452537 });
  assert.equal(violation, undefined);
  assert.ok(counts.has("expired by an eviction after a snapshot"));
});

for (const plant of PLANTED_BUGS.slice(0, caseCount(1, PLANTED_BUGS.length))) {
  test(`the checks detect the planted bug ${plant}`, async () => {
    for (let seed = 1; seed <= SEEDS_MAX; seed++) {
      const { violation } = await runSeed({
        seed,
        plant,
        forcesBackup: plant !== "skips-wal-sync",
      });
      if (violation !== undefined) return;
    }
    assert.fail(`the injected fault was not detected in ${SEEDS_MAX} seeds`);
  });
}

test("a run with continuous backup and live restores is deterministic too", async () => {
  const wanted = ["archived a full snapshot", "is committed at revision"];
  for (let seed = 1; seed <= SEEDS_MAX; seed++) {
    const events: string[] = [];
    const first = await runSeed({ seed, forcesBackup: true, print: (line) => events.push(line) });
    assert.equal(first.violation, undefined);
    if (!wanted.every((event) => events.some((line) => line.includes(event)))) continue;
    assert.equal((await runSeed({ seed, forcesBackup: true })).digest, first.digest);
    return;
  }
  assert.fail(`none of ${SEEDS_MAX} seeds has both a snapshot and a live restore`);
});
