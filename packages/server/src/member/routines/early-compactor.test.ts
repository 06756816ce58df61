import assert from "node:assert/strict";
import { test } from "node:test";
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { runEventLoop } from "../../base/env/testing/manual-clock.ts";
import { silentLog } from "../../base/env/testing/silent-log.ts";
import { TestStore } from "../../store/mvcc/testing/test-store.ts";
import type { Proposals } from "../log/proposals.ts";
import { measureOldVersions } from "../space/measure-old-versions.ts";
import { createGuardedStore } from "../testing/guarded-store.ts";
import { EarlyCompactor, type EarlyCompactorOptions } from "./early-compactor.ts";

const VALUE_BYTES = 10_000;

/** The quota holds about 100 values. */
async function setUp(
  keys: readonly string[],
  minRevisions: number,
  overrides: Partial<EarlyCompactorOptions> = {},
) {
  const store = await TestStore.open();
  for (const key of keys) store.put(key, "x".repeat(VALUE_BYTES));
  const { guard: space, state, raised } = await createGuardedStore(store, 100 * VALUE_BYTES);
  Object.assign(state.settings.values, { earlyCompactionRevisions: minRevisions });
  const compacted: number[] = [];
  const submit = ((_kind: string, { revision }: { revision: number }) => {
    compacted.push(revision);
    return store.store.compact(revision);
  }) as unknown as Proposals["submit"];
  const compactor = new EarlyCompactor({
    state,
    space,
    proposals: { submit },
    reads: { wait: () => Promise.resolve() },
    isLeader: () => true,
    memory: { shortage: undefined },
    log: silentLog,
    ...overrides,
  });
  const run = async (): Promise<number[]> => {
    compactor.tick(0);
    while (compactor.isRunning) await store.checkpoint().then(() => runEventLoop(1));
    await space.live.refresh();
    space.tick(0);
    return compacted;
  };
  return { store, state, space, raised, run };
}

const hot = (length: number): string[] => Array.from({ length }, () => "hot");
const distinct = (length: number): string[] => Array.from({ length }, (_, i) => `key${i}`);

for (const [name, keys, minRevisions, expected] of [
  ["keeps the newest quarter of what it could remove", hot(80), 8, [56]],
  ["keeps the minimum", hot(80), 72, [8]],
  ["does nothing if the minimum leaves too little to remove", hot(80), 76, []],
  ["does nothing if current values fill the quota", [...hot(3), ...distinct(80)], 8, []],
  ["does nothing below the threshold", hot(70), 8, []],
  ["does nothing if it is off", hot(99), 0, []],
] as const) {
  test(`early compaction ${name}`, async () => {
    assert.deepEqual(await (await setUp(keys, minRevisions)).run(), expected);
  });
}

test("early compaction: a follower acts only for a write that waits", async () => {
  const { space, raised, run } = await setUp(hot(100), 8, { isLeader: () => false });
  assert.deepEqual(await run(), []);
  const [, compacted] = await Promise.all([space.check(1), run()]);
  assert.deepEqual(compacted, [71]);
  assert.deepEqual(raised, []);
});

test("early compaction: a waiting write raises the alarm if no compaction helps", async () => {
  const { space, raised, run } = await setUp(distinct(100), 8);
  await Promise.all([assert.rejects(space.check(1)!, /database space exceeded/), run()]);
  assert.equal(raised.length, 1);
});

test("early compaction: without a leader, a waiting write fails and raises no alarm", async () => {
  const reads = { wait: () => Promise.reject(EtcdError.from(EtcdErrors.noLeader)) };
  const { space, raised, run } = await setUp(hot(100), 8, { reads });
  await Promise.all([assert.rejects(space.check(1)!, /no leader/), run()]);
  assert.deepEqual(raised, []);
});

test("early compaction is off beside etcd members", async () => {
  const { state, space, run } = await setUp(hot(100), 8);
  Object.assign(state.cluster, { isMigrating: true });
  assert.deepEqual(await run(), []);
  assert.throws(() => space.check(1), /database space exceeded/);
});

async function setUpShortage(budgetBytes: number, isLeader = true) {
  const shortage = { budgetBytes, isHeapOnly: false, isExhausted: false };
  const fixture = await setUp([], 1, { memory: { shortage }, isLeader: () => isLeader });
  Object.assign(fixture.state.settings.values, { quotaBytes: 0 });
  const addDeletedKeys = (count: number): void => {
    for (let i = 0; i < count; i++) {
      const key = `${fixture.store.store.currentRevision}`.padEnd(1000, "x");
      fixture.store.put(key, "");
      fixture.store.delete(key);
    }
  };
  return { ...fixture, shortage, addDeletedKeys };
}

test("early compaction for memory goes by the bytes that it frees, not by the versions", async () => {
  const { store, addDeletedKeys, run } = await setUpShortage(1_000_000);
  for (let i = 0; i < 5000; i++) store.put("hot", "");
  assert.deepEqual(await run(), []);
  addDeletedKeys(50);
  assert.equal((await run()).length, 1);
});

test("early compaction for a full heap counts only the heap that it frees", async () => {
  const { shortage, addDeletedKeys, run } = await setUpShortage(100_000);
  shortage.isHeapOnly = true;
  addDeletedKeys(20);
  assert.deepEqual(await run(), []);
  addDeletedKeys(40);
  assert.equal((await run()).length, 1);
});

test("the leader compacts for a smaller gain as soon as the memory is exhausted", async () => {
  for (const isLeader of [true, false]) {
    const { shortage, addDeletedKeys, run } = await setUpShortage(1_000_000, isLeader);
    addDeletedKeys(20);
    assert.deepEqual(await run(), []);
    shortage.isExhausted = true;
    assert.equal((await run()).length, Number(isLeader));
  }
});

for (const [keys, keyBytes, versions, isDeleted] of [
  [300, 20, 1, true],
  [30, 5000, 2, true],
  [50, 20, 10, false],
  [10, 20, 70, false],
  [1, 20, 1000, false],
] as const) {
  test(`compacting ${versions} versions of ${keys} keys frees the predicted memory`, async () => {
    const { store, state } = await setUp([], 1);
    for (let i = 0; i < keys * versions; i++) store.put(`${i % keys}`.padEnd(keyBytes), "");
    if (isDeleted) store.delete("0", "a");
    store.put("last", "");
    const { revision, memoryBytes } = (
      await measureOldVersions(state, state.store.currentRevision)
    ).at(-1)!;
    const before = state.store.state.index.memory;
    await state.store.compact(revision);
    const after = state.store.state.index.memory;
    const freed = before.dataBytes + before.heapBytes - after.dataBytes - after.heapBytes;
    assert.ok(Math.abs(freed / memoryBytes - 1) < 0.05, `${freed} instead of ${memoryBytes}`);
  });
}

test("early compaction ends its backoff once the store has grown", async () => {
  const { store, run } = await setUp(hot(80), 76);
  assert.deepEqual(await run(), []);
  for (const key of hot(10)) store.put(key, "x".repeat(VALUE_BYTES));
  assert.equal((await run()).length, 1);
});
