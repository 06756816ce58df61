import assert from "node:assert/strict";
import { test } from "node:test";
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { runEventLoop } from "../../env/testing/manual-clock.ts";
import { silentLog } from "../../env/testing/silent-log.ts";
import { TestStore } from "../../mvcc/testing/test-store.ts";
import type { Proposals } from "../log/proposals.ts";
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
    isMemoryLow: () => false,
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
  assert.deepEqual([compacted, raised], [[71], []]);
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

test("early compaction frees memory only if there are many old versions", async () => {
  for (const [versions, compactions] of [
    [100, 0],
    [51_000, 1],
  ] as const) {
    const { store, state, run } = await setUp([], 8, { isMemoryLow: () => true });
    Object.assign(state.settings.values, { quotaBytes: 0 });
    for (let i = 0; i < versions; i++) store.put("hot", "");
    assert.equal((await run()).length, compactions);
  }
});

test("early compaction ends its backoff once the store has grown", async () => {
  const { store, run } = await setUp(hot(80), 76);
  assert.deepEqual(await run(), []);
  for (const key of hot(10)) store.put(key, "x".repeat(VALUE_BYTES));
  assert.equal((await run()).length, 1);
});
