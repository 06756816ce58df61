import assert from "node:assert/strict";
import { test } from "node:test";
import { yieldToEventLoop } from "../../base/env/sleep.ts";
import { ManualClock } from "../../base/env/testing/manual-clock.ts";
import { TestStore } from "../../store/mvcc/testing/test-store.ts";
import { buckets } from "../../store/storage/buckets.ts";
import { createGuardedStore } from "../testing/guarded-store.ts";
import { HourlyGrowth, QuotaWarnings } from "./space-guard.ts";

const KB = 1000;
const EXCEEDED = /database space exceeded/;

/** Adds versions of 10 KB to one key. */
async function overwrite(store: TestStore, versions: number): Promise<TestStore> {
  for (let count = 0; count < versions; count++) store.put("key", "x".repeat(10 * KB));
  await store.checkpoint();
  return store;
}

async function openAt60PercentOfQuota() {
  const store = await overwrite(await TestStore.open(), 6);
  return { store, ...(await createGuardedStore(store, 100 * KB)) };
}

test("space: bytes written since the last measurement count toward the quota", async () => {
  const { store, raised, guard } = await openAt60PercentOfQuota();
  assert.equal(guard.check(30 * KB), undefined);
  await overwrite(store, 2);
  assert.throws(() => guard.check(30 * KB), EXCEEDED);
  assert.equal(raised.length, 1);
});

test("space: during NOSPACE, the reported sizes include unmeasured and pending writes", async () => {
  const { store, state, guard } = await openAt60PercentOfQuota();
  const measured = guard.reportedSizes;
  await overwrite(store, 2);
  store.put("key", "x".repeat(10 * KB));
  assert.equal(guard.reportedSizes.dbSize, measured.dbSize);
  Object.assign(state.alarms, { isActive: () => true });
  const { dbSize, dbSizeInUse } = guard.reportedSizes;
  assert.equal(Math.floor(dbSizeInUse / KB), 90);
  assert.equal(dbSize, dbSizeInUse);
});

test("space: buckets other than the key bucket count toward the quota", async () => {
  const { store, guard } = await openAt60PercentOfQuota();
  store.backend.put(buckets.lease, Buffer.from("1"), Buffer.alloc(50 * KB));
  await store.checkpoint();
  guard.live.tick(0);
  await guard.live.refresh();
  assert.throws(() => guard.check(1), EXCEEDED);
});

test("space: compacted revisions raise no alarm, before or after their removal", async () => {
  const { store, raised, guard } = await openAt60PercentOfQuota();
  await overwrite(store, 6);
  const removed = store.store.compact(store.store.currentRevision);
  assert.equal(guard.check(80 * KB), undefined);
  await removed;
  assert.equal(guard.check(80 * KB), undefined);
  await guard.live.refresh();
  await guard.measure();
  assert.equal(guard.check(80 * KB), undefined);
  assert.ok(guard.sizeBytes > 120 * KB);
  assert.equal(Math.round(guard.sizeInUseBytes / KB), 10);
  assert.deepEqual(raised, []);
  assert.throws(() => guard.check(95 * KB), EXCEEDED);
});

test("space: writes that far outpace a compaction are throttled, and the compaction gets priority", async () => {
  const { store, state, raised, guard } = await openAt60PercentOfQuota();
  const { pins } = store.store.state;

  // A pin stalls a compaction while writes go on.
  pins.pin(1);
  const removed = store.store.compact(store.store.currentRevision);
  await overwrite(store, 500);
  assert.throws(() => guard.check(1), /too many requests/);
  assert.deepEqual(raised, []);

  // The compaction gets priority.
  guard.tick(0);
  assert.equal(state.scheduler.hasCompactionDebt, true);

  // Applying is throttled only once a second compaction is queued.
  await overwrite(store, 3000);
  store.put("key", "x".repeat(600 * KB));
  guard.tick(0);
  assert.equal(guard.isApplyThrottled, false);
  void store.store.compact(store.store.currentRevision);
  guard.tick(0);
  store.put("key", "x".repeat(600 * KB));
  assert.equal(guard.isApplyThrottled, true);

  // The compactions finish, which ends both measures.
  pins.unpin(1);
  while (store.store.compactionsQueued > 0) {
    await store.checkpoint().then(() => yieldToEventLoop(state.clock));
  }
  await removed;
  await guard.live.refresh();
  guard.tick(0);
  assert.equal(state.scheduler.hasCompactionDebt, false);
  assert.equal(guard.isApplyThrottled, false);
});

test("space: a lagging reader does not get writes throttled, and yields to the quota", async () => {
  const clock = new ManualClock();
  const store = await overwrite(await TestStore.open({ clock }), 6);
  const { guard } = await createGuardedStore(store, 45_000 * KB);
  store.store.state.laggingReaders.add({ needsHistoryBelow: () => true });
  void store.store.compact(store.store.currentRevision);
  await overwrite(store, 3500);
  const removed = store.store.compact(store.store.currentRevision);
  guard.tick(0);
  store.put("key", "x".repeat(600 * KB));
  assert.equal(guard.isApplyThrottled, false);
  clock.advance(2000);
  assert.equal(store.store.state.graceRevision, undefined);
  await store.close();
  await removed;
});

test("space: after a snapshot, the replaced store no longer counts toward the quota", async () => {
  const { state, guard } = await openAt60PercentOfQuota();
  const { backend, store, freeze } = await overwrite(await TestStore.open(), 7);
  Object.assign(state, { backend, store, freeze });
  assert.equal(guard.check(1), undefined);
  await guard.live.refresh();
  assert.equal(guard.check(25 * KB), undefined);
  assert.throws(() => guard.check(35 * KB), EXCEEDED);
});

test("space: the cluster's quota overrides the member's, starting with the next write", async () => {
  const { state, guard } = await openAt60PercentOfQuota();
  assert.throws(() => guard.check(50 * KB), EXCEEDED);
  Object.assign(state.settings.values, { quotaBytes: 200 * KB });
  assert.equal(guard.check(50 * KB), undefined);
  assert.equal(guard.quotaBytes, 200 * KB);
  Object.assign(state.settings.values, { quotaBytes: 0 });
  assert.equal(guard.check(1e9), undefined);
});

const HOUR_MS = 3_600_000;

/** Records a sample every ten minutes. `sizes` holds the size at the start of each hour. */
function recordGrowth(sizes: readonly number[]): HourlyGrowth {
  const growth = new HourlyGrowth();
  for (const [hour, size] of sizes.entries()) {
    for (let minute = 0; minute < 60; minute += 10) {
      growth.record(5_000 + (hour + minute / 60) * HOUR_MS, size + minute);
    }
  }
  return growth;
}

test("growth: the estimate is the median of the last 24 hours, which ignores spikes", () => {
  assert.equal(recordGrowth([0, 7, 14, 21, 28, 35]).bytes, undefined, "five hours are too few");
  assert.equal(recordGrowth([0, 7, 14, 21, 28, 35, 42]).bytes, 7);
  assert.equal(recordGrowth([0, 0, 9000, 9000, 9000, 9000, 9000]).bytes, 0);
  const fast = Array.from({ length: 40 }, (_, hour) => hour * 100);
  const slow = Array.from({ length: 25 }, (_, hour) => 4000 + hour);
  assert.equal(recordGrowth([...fast, ...slow]).bytes, 1, "only the last day counts");
});

test("each threshold is reported once, until the store is well below it again", () => {
  const lines: string[] = [];
  const warnings = new QuotaWarnings({ warn: (line) => void lines.push(/\d+%/.exec(line)![0]) });
  const levels = [10, 74, 76, 74, 76, 91, 89, 92, 60, 80, 100].map((size) => {
    warnings.update(size, 100);
    return warnings.level;
  });
  assert.deepEqual(levels, [0, 0, 75, 75, 75, 90, 90, 90, 0, 75, 90]);
  assert.deepEqual(lines, ["75%", "90%", "75%", "90%"]);
  warnings.update(1000, 0);
  assert.equal(warnings.level, 0);
});
