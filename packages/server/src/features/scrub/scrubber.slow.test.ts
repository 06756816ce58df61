import assert from "node:assert/strict";
import { test } from "node:test";
import { nodeClock } from "../../base/env/node-env.ts";
import { runEventLoop } from "../../base/env/testing/manual-clock.ts";
import { silentLog } from "../../base/env/testing/silent-log.ts";
import { RecordVerifier } from "../../store/mvcc/records/record-verifier.ts";
import { needsRepair } from "../../store/mvcc/records/repair-pages.ts";
import { Scheduler } from "../../base/scheduler/scheduler.ts";
import { TestStore } from "../../store/mvcc/testing/test-store.ts";
import { SCRUB_STEP_BYTES } from "./scrub-step.ts";
import { Scrubber } from "./scrubber.ts";

const INTERVAL_MS = 3000;
const VALUE = "v".repeat(SCRUB_STEP_BYTES / 4);

/** Revisions 2 to 13 each have a page, and make three steps. */
async function setUp(intervalMs = INTERVAL_MS) {
  const t = await TestStore.open();
  for (let i = 0; i < 12; i++) {
    t.put(`key${i}`, VALUE);
    await t.checkpoint();
  }
  let nowMs = 0;
  const warnings: string[] = [];
  const clock = { ...nodeClock, monotonicMs: () => nowMs };
  const scrubber = new Scrubber({
    state: { clock, freeze: t.freeze, scheduler: new Scheduler(clock), store: t.store },
    intervalMs,
    storeBytes: () => 3 * SCRUB_STEP_BYTES,
    log: { ...silentLog, warn: (message) => void warnings.push(message) },
  });
  const tick = async (atMs: number): Promise<void> => {
    nowMs = atMs;
    scrubber.tick(nowMs);
    while (scrubber.isRunning) await runEventLoop(1);
  };
  await tick(0);
  return { t, tick, warnings, scrubber };
}

test("a pass is spread over the interval, and finds each corrupt record", async () => {
  const { t, tick, scrubber } = await setUp();
  await t.corruptRecords(2, 6, 13);
  const found = [];
  for (const atMs of [999, 1001, 2001, 3000]) {
    await tick(atMs);
    found.push(t.store.corruptRecords.size);
  }
  assert.deepEqual([found, scrubber.passes], [[0, 1, 2, 3], 1]);
  await t.corruptRecords(3);
  for (const atMs of [3001, 6001]) await tick(atMs);
  assert.deepEqual([t.store.corruptRecords.size, scrubber.passes], [4, 2]);
});

test("a healthy store gets no report and no write, also if a compaction runs during a step", async () => {
  const { t, tick, warnings, scrubber } = await setUp();
  const { checkpointNumber } = t.backend;
  await tick(1001);
  assert.equal(t.backend.checkpointNumber, checkpointNumber);
  t.delete("key3", "key8");
  await Promise.all([t.store.compact(t.put("last", "v")), tick(INTERVAL_MS)]);
  assert.deepEqual([t.store.corruptRecords.size, warnings, scrubber.passes], [0, [], 1]);
});

test("a pass does not skip the versions that a compaction merges into a verified page", async () => {
  const { t, tick } = await setUp();
  await tick(1001);
  await t.store.compact(t.put("key0", "v"));
  await t.checkpoint();
  await t.corruptRecords(7);
  await tick(INTERVAL_MS);
  assert.equal(t.store.corruptRecords.size, 1);
});

test("a corrupt metadata page is repaired", async () => {
  const { t, tick } = await setUp();
  await t.corruptPage(7);
  await tick(INTERVAL_MS);
  assert.equal(
    await needsRepair({ clock: nodeClock, freeze: t.freeze, isCanceled: () => false }),
    false,
  );
});

test("after a read error, the pass goes on but does not count as completed", async ({ mock }) => {
  const { t, tick, warnings, scrubber } = await setUp();
  await t.corruptRecords(13);
  mock.method(RecordVerifier.prototype, "verify", () => Promise.reject(new Error("EIO")), {
    times: 2,
  });
  await tick(INTERVAL_MS);
  assert.deepEqual([t.store.corruptRecords.size, warnings.length, scrubber.passes], [1, 1, 0]);
});

test("an interval of 0 disables scrubbing", async () => {
  const { tick, scrubber } = await setUp(0);
  await tick(INTERVAL_MS);
  assert.equal(scrubber.passes, 0);
});
