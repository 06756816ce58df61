import assert from "node:assert/strict";
import { test } from "node:test";
import type { RangeResponse } from "@kvorum/proto";
import { alwaysYieldClock, rangeRequest, TestStore } from "../testing/test-store.ts";

const KEYS = 600;
const RECORD_BYTES = 1000;

/** The cache can grow to four times `cacheBytesMax`. */
async function openPopulatedStore(cacheBytesMax: number): Promise<TestStore> {
  // With a real clock, the interleaving of concurrent reads would depend on the load of the host.
  const t = await TestStore.open({ cacheBytesMax, clock: alwaysYieldClock() });
  for (let i = 0; i < KEYS; i++) {
    t.put(`k${i}`, `${i}`.padEnd(RECORD_BYTES, "v"), i % 50 === 0 ? 7n : 0n);
  }
  await t.checkpoint();
  return t;
}

/** Returns the number of records that a range request reads from the engine. */
async function countEngineReads(t: TestStore): Promise<number> {
  const { backend } = t;
  const getMany = backend.getMany.bind(backend);
  let read = 0;
  backend.getMany = (bucket, keys, memory) => {
    read += keys.length;
    return getMany(bucket, keys, memory);
  };
  const response = await t.store.range(rangeRequest("k", "l"));
  backend.getMany = getMany;
  assert.deepEqual(response.kvs, t.store.rangeSync(rangeRequest("k", "l")).kvs);
  return read;
}

test("a repeated range is served from memory", async () => {
  const t = await openPopulatedStore((KEYS * RECORD_BYTES) / 2);
  const first = await countEngineReads(t);
  assert.ok(first > KEYS / 3, `${first} records`);
  assert.equal(await countEngineReads(t), first);
  assert.equal(await countEngineReads(t), 0);
  t.put("k5", "changed");
  await t.checkpoint();
  assert.equal(await countEngineReads(t), 0);
  await t.close();
});

async function listConcurrently(t: TestStore): Promise<void> {
  const list = async (): Promise<RangeResponse> => t.store.range(rangeRequest("k", "l"));
  await Promise.all(Array.from({ length: 8 }, list));
}

test("a range that several clients repeat concurrently is served from memory", async () => {
  const t = await openPopulatedStore((KEYS * RECORD_BYTES) / 2);
  await listConcurrently(t);
  await listConcurrently(t);
  assert.equal(await countEngineReads(t), 0);
  await t.close();
});

test("a repeated range that does not fit does not evict the rest of the cache", async () => {
  const t = await openPopulatedStore((KEYS * RECORD_BYTES) / 5);
  const { cache } = t.store.state;
  const { bytes } = cache;
  const first = await countEngineReads(t);
  for (let i = 0; i < 3; i++) assert.equal(await countEngineReads(t), first);
  await listConcurrently(t);
  assert.equal(await countEngineReads(t), first);
  assert.equal(cache.bytes, bytes);
  await t.close();
});
