import assert from "node:assert/strict";
import { test } from "node:test";
import {
  EtcdError,
  EtcdErrors,
  type EtcdStatus,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
} from "@kvorum/proto";
import { formatKvs, alwaysYieldClock, rangeRequest, TestStore } from "./testing/test-store.ts";

const { ASCEND, DESCEND, NONE } = RangeRequest_SortOrder;

function isStatus(status: EtcdStatus): (error: unknown) => boolean {
  return (error) => error instanceof EtcdError && error.is(status);
}

test("the first write to an empty store creates revision 2", async () => {
  const t = await TestStore.open();
  assert.equal(t.store.currentRevision, 1);
  assert.equal(t.put("a", "1"), 2);
  assert.deepEqual(formatKvs(t.range("a").kvs), ["a=1@2,2,1"]);
});

test("putting the same value creates a revision, and a delete starts a new generation", async () => {
  const t = await TestStore.open();
  t.put("a", "1");
  t.put("a", "1");
  assert.deepEqual(formatKvs(t.range("a").kvs), ["a=1@2,3,2"]);
  assert.equal(t.delete("a"), 1);
  assert.equal(t.store.currentRevision, 4);
  assert.deepEqual(t.range("a").kvs, []);
  t.put("a", "2");
  assert.deepEqual(formatKvs(t.range("a").kvs), ["a=2@5,5,1"]);
  assert.deepEqual(formatKvs(t.range("a", "", { revision: 3 }).kvs), ["a=1@2,3,2"]);
  assert.equal(t.range("a", "", { revision: 3 }).header?.revision, 5);
});

test("a delete that matches nothing does not advance the revision", async () => {
  const t = await TestStore.open();
  t.put("a", "1");
  assert.equal(t.delete("b", "z"), 0);
  assert.equal(t.store.currentRevision, 2);
});

test("all deletes of one request share the main revision", async () => {
  const t = await TestStore.open();
  for (const key of ["a", "b", "c"]) {
    t.put(key, key);
  }
  assert.equal(t.delete("a", "c"), 2);
  assert.equal(t.store.currentRevision, 5);
  assert.equal(t.store.keysTotal, 1);
});

test("an empty range_end selects one key, \\0 is unbounded, and an inverted range is empty", async () => {
  const t = await TestStore.open();
  for (const key of ["a", "b", "c", "\u00ff"]) {
    const txn = t.store.beginWrite();
    txn.put(Buffer.from(key, "latin1"), Buffer.from("v"), 0n);
    txn.end();
  }
  const keys = (key: string, end: string): number => t.range(key, end).kvs.length;
  assert.equal(keys("b", ""), 1);
  assert.equal(keys("b", "\0"), 3);
  assert.equal(keys("\0", "\0"), 4);
  assert.equal(keys("a", "c"), 2);
  assert.equal(keys("c", "a"), 0);
});

test("count ignores limit and filters; more reports that the limit truncated the result", async () => {
  const t = await TestStore.open();
  for (const key of ["a", "b", "c", "d"]) {
    t.put(key, key);
  }
  const limited = t.range("a", "z", { limit: 2 });
  assert.equal(limited.kvs.length, 2);
  assert.equal(limited.count, 4);
  assert.equal(limited.more, true);
  const exact = t.range("a", "z", { limit: 4 });
  assert.equal(exact.kvs.length, 4);
  assert.equal(exact.count, 4);
  assert.equal(exact.more, false);
  const filtered = t.range("a", "z", { minModRevision: 4, limit: 1 });
  assert.deepEqual(formatKvs(filtered.kvs), ["c=c@4,4,1"]);
  assert.equal(filtered.count, 4);
  assert.equal(filtered.more, true);
  const counted = t.range("a", "z", { countOnly: true });
  assert.equal(counted.kvs.length, 0);
  assert.equal(counted.count, 4);
  assert.equal(counted.more, false);
});

for (const count of [2, 300]) {
  test(`keys_only omits only the values of ${count} keys, in any order and at any revision`, async () => {
    const t = await TestStore.open();
    for (let i = 0; i < count; i++) t.put(`k${i}`, `old ${i}`, i % 3 === 1 ? 0n : 7n);
    const past = t.store.currentRevision;
    for (let i = 0; i < count; i += 2) t.put(`k${i}`, `new ${i}`, i % 4 === 0 ? 0n : 8n);
    const { KEY, MOD, VALUE } = RangeRequest_SortTarget;
    for (const revision of [past, 0]) {
      for (const sortTarget of [KEY, MOD, VALUE]) {
        const request = rangeRequest("k", "l", { revision, sortTarget, keysOnly: true });
        const results = [t.range("k", "l", request), await t.store.range(request)];
        const full = formatKvs(t.range("k", "l", { revision, sortTarget }).kvs);
        const expected = full.map((kv) => kv.replace(/=(old|new) \d+@/, "=@"));
        assert.notDeepEqual(expected, full);
        for (const { kvs } of results) assert.deepEqual(formatKvs(kvs), expected);
      }
    }
  });
}

test("sorting works for each target, and order NONE sorts ascending", async () => {
  const t = await TestStore.open();
  t.put("a", "3");
  t.put("b", "2");
  t.put("c", "1");
  t.put("b", "9");
  const { KEY, VERSION, CREATE, MOD, VALUE } = RangeRequest_SortTarget;
  const cases: [number, number, string][] = [
    [KEY, NONE, "abc"],
    [KEY, DESCEND, "cba"],
    [VERSION, DESCEND, "bac"],
    [CREATE, DESCEND, "cba"],
    [MOD, ASCEND, "acb"],
    [MOD, NONE, "acb"],
    [VALUE, ASCEND, "cab"],
    [VALUE, DESCEND, "bac"],
  ];
  for (const [sortTarget, sortOrder, expected] of cases) {
    const { kvs } = t.range("a", "z", { sortTarget, sortOrder });
    assert.equal(kvs.map(({ key }) => key.toString()).join(""), expected);
  }
  const descending = { sortTarget: KEY, sortOrder: DESCEND, limit: 1 };
  assert.equal(t.range("a", "z", descending).kvs[0]?.key.toString(), "c");
  // With order NONE the limit is applied before sorting.
  const limitedBeforeSort = t.range("a", "z", { sortTarget: VALUE, sortOrder: NONE, limit: 1 });
  assert.equal(limitedBeforeSort.kvs[0]?.key.toString(), "a");
  assert.equal(limitedBeforeSort.more, true);
});

test("future and compacted revisions are rejected, but the compact revision itself is readable", async () => {
  const t = await TestStore.open();
  t.put("a", "1");
  t.put("a", "2");
  t.put("a", "3");
  assert.throws(() => t.range("a", "", { revision: 5 }), isStatus(EtcdErrors.futureRevision));
  await t.store.compact(3);
  assert.throws(() => t.range("a", "", { revision: 2 }), isStatus(EtcdErrors.compacted));
  assert.deepEqual(formatKvs(t.range("a", "", { revision: 3 }).kvs), ["a=2@2,3,2"]);
  assert.throws(() => t.store.compact(3), isStatus(EtcdErrors.compacted));
  assert.throws(() => t.store.compact(9), isStatus(EtcdErrors.futureRevision));
});

test("a store that was never compacted accepts a compaction to 0, once", async () => {
  const t = await TestStore.open();
  await t.store.compact(0);
  assert.throws(() => t.store.compact(0), isStatus(EtcdErrors.compacted));
});

test("a restart recovers the last checkpoint, including the leases of keys", async () => {
  const t = await TestStore.open();
  t.put("a", "1", 5n);
  t.put("b", "2");
  t.delete("b");
  t.put("c", "3", 6n);
  t.put("c", "4");
  await t.checkpoint();
  t.put("lost", "x");
  await t.restart();
  assert.equal(t.store.currentRevision, 6);
  assert.deepEqual(formatKvs(t.range("\0", "\0").kvs), ["a=1@2,2,1#5", "c=4@5,6,2"]);
  assert.deepEqual(formatKvs(t.range("b", "", { revision: 3 }).kvs), ["b=2@3,3,1"]);
  assert.deepEqual([...t.leases.keys], [["a", 5n]]);
  assert.equal(t.store.keysTotal, 2);
});

test("a key's lease follows its newest put", async () => {
  const t = await TestStore.open();
  t.put("a", "1", 5n);
  t.put("a", "2", 6n);
  assert.deepEqual([...t.leases.keys], [["a", 6n]]);
  t.put("a", "3");
  assert.deepEqual([...t.leases.keys], []);
  t.put("a", "4", 5n);
  t.delete("a");
  assert.deepEqual([...t.leases.keys], []);
});

test("the revision never decreases, even if compaction has removed everything", async () => {
  // The newest revision is a tombstone, which is removed entirely after two compactions.
  const t = await TestStore.open();
  t.put("a", "1");
  t.delete("a");
  t.put("b", "1");
  t.delete("b");
  await t.store.compact(5);
  await t.checkpoint();
  await t.restart();
  assert.equal(t.store.currentRevision, 5);
  assert.equal(t.store.compactRevision, 5);
});

test("a compaction interrupted by a crash is resumed, and reads below it are rejected immediately", async () => {
  const t = await TestStore.open();
  for (let i = 0; i < 10; i++) {
    t.put("a", String(i));
  }
  t.store.state.pins.pin(1);
  const done = t.store.compact(11);
  await t.checkpoint();
  await t.restart();
  assert.equal(t.store.compactRevision, 11);
  assert.throws(() => t.range("a", "", { revision: 10 }), isStatus(EtcdErrors.compacted));
  await new Promise((resolve) => setImmediate(resolve));
  assert.equal(t.store.state.index.get("a")?.length, 1);
  assert.deepEqual(t.errors, []);
  void done;
});

test("a key with only a tombstone stays in the index across a restart", async () => {
  const t = await TestStore.open();
  t.put("a", "1");
  t.delete("a");
  await t.store.compact(3);
  await t.checkpoint();
  await t.restart();
  const keyIndex = t.store.state.index.get("a");
  assert.equal(keyIndex?.main, 3);
  assert.equal(keyIndex?.isDeleted, true);
  assert.equal(keyIndex?.length, 1);
  t.put("a", "2");
  assert.deepEqual(formatKvs(t.range("a").kvs), ["a=2@4,4,1"]);
});

test("a long read keeps its revision while all keys are deleted and compacted", async () => {
  const t = await TestStore.open({ cacheBytesMax: 0, clock: alwaysYieldClock() });
  for (let i = 0; i < 3000; i++) {
    t.put(`k${String(i).padStart(5, "0")}`, String(i));
  }
  await t.checkpoint();
  const pendingRead = t.store.range(rangeRequest("k", "l"));
  assert.ok(pendingRead instanceof Promise);
  t.delete("k", "l");
  t.put("k1", "new");
  const compacted = t.store.compact(t.store.currentRevision);
  const response = await pendingRead;
  assert.equal(response.kvs.length, 3000);
  assert.equal(response.header?.revision, 3001);
  await compacted;
  assert.equal(t.store.state.index.size, 1);
});

test("a point read is synchronous if the value is cached and asynchronous otherwise", async () => {
  const t = await TestStore.open();
  t.put("a", "1");
  assert.ok(!(t.store.range(rangeRequest("a")) instanceof Promise));
  await t.checkpoint();
  await t.restart();
  const first = t.store.range(rangeRequest("a"));
  assert.ok(first instanceof Promise);
  assert.deepEqual(formatKvs((await first).kvs), ["a=1@2,2,1"]);
  assert.ok(!(t.store.range(rangeRequest("a")) instanceof Promise));
});

test("closing cancels a running compaction without a fatal error, and a restart finishes it", async () => {
  const t = await TestStore.open({ clock: alwaysYieldClock() });
  for (let i = 0; i < 2000; i++) {
    t.put(`k${i % 1000}`, String(i));
  }
  void t.store.compact(2001);
  await new Promise((resolve) => setImmediate(resolve));
  await t.checkpoint();
  await t.close();
  await t.restart();
  assert.equal(t.store.compactRevision, 2001);
  await t.store.compact(t.put("z", "1"));
  assert.equal(t.store.state.index.get("k1")?.length, 1);
  assert.equal(t.store.removedTotal, 1000);
  assert.deepEqual(t.errors, []);
});
