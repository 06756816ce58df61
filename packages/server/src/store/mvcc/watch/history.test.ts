import assert from "node:assert/strict";
import { test } from "node:test";
import { runEventLoop } from "../../../base/env/testing/manual-clock.ts";
import { alwaysYieldClock, TestStore } from "../testing/test-store.ts";
import { TimeSlicer } from "../../../base/scheduler/time-slicer.ts";
import { readHistory } from "./history.ts";

const range = { start: "a", end: "z", isPoint: false };
const limits = { previousAbove: Infinity, scanBytes: 7_000_000, batchBytes: 2 ** 20 };

test("a compaction waits for a read in progress", async () => {
  const t = await TestStore.open();
  for (let i = 0; i < 1200; i++) {
    t.put(`k${i % 5}`, String(i));
  }

  // A read takes its first batch.
  const batches = readHistory(t.store.state, range, 100, {
    slicer: new TimeSlicer(alwaysYieldClock()),
    ...limits,
  });
  const mains: number[] = [];
  const first = await batches.next();
  assert.ok(first.done !== true);
  mains.push(...first.value.changes.map(({ main }) => main));

  // A compaction of its revisions waits.
  let isCompacted = false;
  const compacted = t.store.compact(1201).then(() => {
    isCompacted = true;
  });
  await runEventLoop(30);
  assert.equal(isCompacted, false);

  // The read misses nothing, and then the compaction finishes.
  for await (const { changes } of batches) {
    mains.push(...changes.map(({ main }) => main));
  }
  assert.deepEqual(
    mains,
    Array.from({ length: 1102 }, (_, i) => i + 100),
  );
  await compacted;
});

test("recent changes are found while groups of older keys are skipped", async () => {
  const t = await TestStore.open({ images: true });
  for (let i = 0; i < 3000; i++) t.put(`k${i}`, "v");
  await t.checkpoint();
  await t.restart();
  const revision = t.store.currentRevision;
  for (const key of ["k77", "k2999", "l"]) t.put(key, "newer");
  const keysFrom = async (from: number): Promise<string[]> => {
    const keys: string[] = [];
    const options = { slicer: new TimeSlicer(alwaysYieldClock()), ...limits };
    for await (const { changes } of readHistory(t.store.state, range, from, options)) {
      keys.push(...changes.map(({ key }) => key));
    }
    return keys;
  };
  assert.deepEqual(await keysFrom(revision + 1), ["k77", "k2999", "l"]);
  assert.deepEqual(await keysFrom(revision), ["k2999", "k77", "k2999", "l"]);
  await t.close();
});
