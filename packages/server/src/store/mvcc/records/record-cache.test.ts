import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { KeyIndex } from "../index/key-index.ts";
import { TestWatch } from "../testing/test-watch.ts";
import { RecordCache } from "./record-cache.ts";
import { SLOTS_PER_PAGE } from "./record-page.ts";

const createRecord = (main: number, bytes: number): Buffer => Buffer.alloc(bytes, main);

test("the cache returns the stored record or nothing, and stays within its limit", async () => {
  const step = fc.record({
    key: fc.nat(9),
    bytes: fc.constantFrom(0, 1, 30, 100, 400, 3000),
    shouldCache: fc.boolean(),
  });
  await fc.assert(
    fc.property(
      fc.constantFrom(0, 500, 5000),
      fc.array(step, { maxLength: 200 }),
      (bytesMax, steps) => {
        const cache = new RecordCache(bytesMax);
        const keys = Array.from({ length: 10 }, () => new KeyIndex());
        const cached = new Map<KeyIndex, Buffer>();
        let main = 1;
        for (const { key, bytes, shouldCache: isCached } of steps) {
          const keyIndex = keys[key]!;
          keyIndex.put((main += 1), 0);
          cached.delete(keyIndex);
          if (isCached) {
            const record = createRecord(main, bytes);
            cached.set(keyIndex, Buffer.from(record));
            const copy = cache.put(keyIndex, record);
            record.fill(0xff);
            assert.deepEqual(copy, cached.get(keyIndex));
            assert.equal(cache.get(keyIndex) !== undefined, bytes + 20 <= bytesMax / 2);
          }
          for (const candidate of keys) {
            const found = cache.get(candidate);
            if (found !== undefined) assert.deepEqual(found, cached.get(candidate));
          }
          assert.ok(cache.bytes <= bytesMax);
        }
      },
    ),
    { numRuns: 100 },
  );
});

test("no handle resolves to another key's record, also while the page numbers wrap around", () => {
  const cache = new RecordCache(4000);
  const keys = Array.from({ length: 7 }, () => new KeyIndex());
  const [unwritten, uncached, deleted] = [new KeyIndex(), new KeyIndex(), new KeyIndex()];
  uncached.put(2, 0);
  deleted.tombstone(3, 0);
  const handles = new Set<number>();
  for (let main = 4; main < 100; main++) {
    // Some keys are written only once, so that pages with obsolete records stay allocated.
    const keyIndex = main % 3 === 0 ? new KeyIndex() : keys[main % keys.length]!;
    keyIndex.put(main, 0);
    cache.put(keyIndex, createRecord(main, 80));
    assert.deepEqual(cache.get(keyIndex), createRecord(main, 80));
    handles.add(keyIndex.cacheHandle);
    for (const other of [unwritten, uncached, deleted]) {
      for (other.cacheHandle of handles) assert.equal(cache.get(other), undefined);
    }
  }
  assert.ok(handles.has(0) && handles.has(2 ** 31 - SLOTS_PER_PAGE));
});

test("a returned record stays intact after eviction", () => {
  const cache = new RecordCache(1000);
  const keyIndex = new KeyIndex();
  keyIndex.put(2, 0);
  const record = cache.put(keyIndex, createRecord(2, 90));
  for (let main = 3; main < 100; main++) {
    const other = new KeyIndex();
    other.put(main, 0);
    cache.put(other, createRecord(main, 90));
  }
  assert.equal(cache.get(keyIndex), undefined);
  assert.deepEqual(record, createRecord(2, 90));
});

test("frequently overwritten keys use little memory", () => {
  const cache = new RecordCache(1_000_000);
  const keys = Array.from({ length: 10 }, () => new KeyIndex());
  for (let main = 2; main < 10_000; main++) {
    const keyIndex = keys[main % keys.length]!;
    keyIndex.put(main, 0);
    cache.put(keyIndex, createRecord(main, 100));
  }
  for (const keyIndex of keys) assert.ok(cache.get(keyIndex) !== undefined);
  assert.ok(cache.bytes < 50_000, `${cache.bytes} bytes`);
});

test("the cache grows only while lookups miss", () => {
  const mib = 1024 * 1024;
  const cache = new RecordCache(8 * mib);
  const record = createRecord(1, 64 * 1024);
  const add = (count: number, isMiss: boolean): number => {
    for (let i = 0; i < count; i++) {
      const keyIndex = new KeyIndex();
      keyIndex.put(2, 0);
      if (isMiss) cache.onMiss(record);
      cache.put(keyIndex, record);
    }
    return Math.round(cache.bytes / mib);
  };
  assert.deepEqual([add(200, false), add(200, true), add(600, false)], [4, 8, 4]);
});

test("a limited cache frees its pages at once, and grows again when the limit ends", () => {
  const mib = 1024 * 1024;
  const cache = new RecordCache(20 * mib);
  const fill = (): number => {
    for (let main = 1; main <= 40; main++) {
      const [keyIndex, record] = [new KeyIndex(), createRecord(main, mib / 2)];
      keyIndex.put(main, 0);
      cache.onMiss(record);
      cache.put(keyIndex, record);
    }
    return cache.bytes;
  };
  assert.ok(fill() > 15 * mib);
  cache.limitTo(0.25);
  assert.ok(cache.bytes <= 5 * mib && fill() <= 5 * mib);
  cache.limitTo(1);
  assert.ok(fill() > 15 * mib);
});

test("writes bypass a cache that nobody uses, until the next read or watch", async (context) => {
  const w = await TestWatch.open({ cacheBytesMax: 64 * 1024 });
  const put = context.mock.method(w.t.store.state.cache, "put");
  const isCached = (value: string): boolean => {
    put.mock.resetCalls();
    w.t.put("k", value);
    return put.mock.callCount() > 0;
  };
  const load = (): void => {
    for (let i = 0; i < 1000; i++) w.t.put(`k${i}`, "v".repeat(100));
  };
  assert.ok(isCached("1"));
  load();
  assert.ok(!isCached("2"));
  assert.equal(Buffer.from(w.t.range("k").kvs[0]!.value).toString(), "2");
  assert.ok(isCached("3"));
  load();
  const client = w.client();
  client.watch("k", "");
  assert.ok(isCached("4"));
  assert.deepEqual(client.formatEvents(), [`PUT k=4@${w.t.store.currentRevision}`]);
});

for (const bytes of [10, 10_000]) {
  test(`the first watch gets an uncached value of ${bytes} bytes from a transaction in progress`, async () => {
    const w = await TestWatch.open({ cacheBytesMax: 64 * 1024 });
    for (let i = 0; i < 1000; i++) w.t.put(`k${i}`, "v".repeat(100));
    const txn = w.t.store.beginIncrementalWrite();
    txn.put(Buffer.from("k"), Buffer.alloc(bytes, "v"), 0n);
    const client = w.client();
    client.watch("k", "");
    txn.end();
    await w.settle();
    assert.deepEqual(client.formatEvents(), [`PUT k=${"v".repeat(bytes)}@1002`]);
  });
}
