import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { sortAllPositions, sortByRevision } from "./sort-by-revision.ts";

const pause = (): Promise<void> => Promise.resolve();

test("positions are sorted stably by revision", async () => {
  const revision = fc.oneof(fc.nat({ max: 5000 }), fc.maxSafeNat());
  await fc.assert(
    fc.property(fc.array(revision, { maxLength: 300 }), fc.nat(10), async (mains, skip) => {
      const positions = mains.map((_main, i) => i).filter((i) => i % 11 !== skip);
      const order = await sortByRevision(Uint32Array.from(positions), (i) => mains[i]!, pause);
      const expected = positions.toSorted((a, b) => mains[a]! - mains[b]!);
      assert.deepEqual([...order], expected);
    }),
    { numRuns: 200 },
  );
});

test("sorting many positions yields periodically", async () => {
  const mains = Array.from({ length: 50_000 }, (_none, i) => 7 + ((i * 61_543) % 50_000));
  let pauses = 0;
  const order = await sortAllPositions(
    mains.length,
    (i) => mains[i]!,
    async () => void pauses++,
  );
  assert.ok(pauses > 20);
  assert.deepEqual(
    Array.from(order, (i) => mains[i]),
    mains.map((_main, i) => 7 + i),
  );
});
