import assert from "node:assert/strict";
import { test } from "node:test";
import { RangeRequest_SortOrder, RangeResponse } from "@kvorum/proto";
import type { LongMessage } from "../../../base/lib/long-message.ts";
import { rangeSync } from "../testing/range-sync.ts";
import { LargeRangeResponse } from "./large-range.ts";
import { rangeRequest, TestStore } from "../testing/test-store.ts";

const KEYS = 1500;

/** Some records are in the cache; most are read from the engine. */
async function openPopulatedStore(): Promise<TestStore> {
  const t = await TestStore.open({ cacheBytesMax: 20_000 });
  for (let i = 0; i < KEYS; i++) t.put(`k${i}`, `v${i}`.repeat(i % 40), BigInt(i % 3));
  await t.checkpoint();
  return t;
}

/** Reads the whole message in chunks with arbitrary boundaries. */
function readAll(message: LongMessage): Buffer {
  const bytes = Buffer.alloc(message.length);
  for (let start = 0, step = 1; start < bytes.length; step = (step * 7) % 1009) {
    const end = Math.min(start + step, bytes.length);
    message.take(bytes, start, end);
    start = end;
  }
  return bytes;
}

test("a large range is pre-encoded and equals the plain response", async () => {
  const t = await openPopulatedStore();
  for (const limit of [0, 1000, KEYS, KEYS + 1]) {
    const request = rangeRequest("", "\0", { limit });
    const large = await t.store.range(request);
    const expected = rangeSync(t.store, request);
    assert.ok(large instanceof LargeRangeResponse);
    const { header, more, count, kvs } = large;
    assert.deepEqual({ header, more, count, kvs }, expected);
    const message = large.encode();
    assert.deepEqual(RangeResponse.decode(readAll(message.preview())), expected);
    assert.deepEqual(RangeResponse.decode(readAll(message)), expected);
  }
  await t.close();
});

test("a large range of small records retains little memory and reports the amount", async () => {
  const t = await openPopulatedStore();
  const large = await t.store.range(rangeRequest("", "\0", { limit: 513 }));
  assert.ok(large instanceof LargeRangeResponse);
  const { length, retainedBytes } = large.encode();
  assert.ok(
    length < retainedBytes && retainedBytes < length + 50_000,
    `${retainedBytes} for ${length} bytes`,
  );
  await t.close();
});

test("widely scattered versions do not retain the memory between them", async () => {
  const t = await TestStore.open({ cacheBytesMax: 1 });
  for (let i = 0; i < 200; i++) {
    t.put(`wanted${i}`, "value");
    for (let j = 0; j < 10; j++) t.put(`other${i}.${j}`, "o".repeat(300));
  }
  await t.checkpoint();
  const { kvs } = await t.store.range(rangeRequest("wanted", "x"));
  assert.equal(kvs.length, 200);
  const memory = new Set(kvs.map(({ value }) => value.buffer));
  const retainedBytes = [...memory].reduce((bytes, { byteLength }) => bytes + byteLength, 0);
  assert.ok(retainedBytes < 100_000, `${retainedBytes} bytes`);
  await t.close();
});

test("a large range that is sorted, filtered or keys-only is also pre-encoded", async () => {
  const t = await openPopulatedStore();
  const requests = [
    { sortOrder: RangeRequest_SortOrder.DESCEND },
    { minModRevision: 100 },
    { keysOnly: true },
    { keysOnly: true, limit: 1000 },
  ];
  for (const options of requests) {
    const request = rangeRequest("", "\0", options);
    const large = await t.store.range(request);
    assert.ok(large instanceof LargeRangeResponse);
    const expected = RangeResponse.encode(rangeSync(t.store, request));
    assert.deepEqual(RangeResponse.decode(readAll(large.encode())), RangeResponse.decode(expected));
  }
  const request = rangeRequest("", "\0", { countOnly: true });
  assert.deepEqual(await t.store.range(request), rangeSync(t.store, request));
  await t.close();
});

test("large records are read a few at a time, because reading them blocks the event loop", async () => {
  const t = await TestStore.open({ cacheBytesMax: 1 });
  for (let i = 0; i < 80; i++) t.put(`k${i}`, "v".repeat(200_000));
  await t.checkpoint();
  const { backend } = t;
  const getMany = backend.getMany.bind(backend);
  let recordsRead = 0;
  backend.getMany = (bucket, keys, memory) => {
    assert.ok(keys.length <= 32, `${keys.length} records`);
    recordsRead += keys.length;
    return getMany(bucket, keys, memory);
  };
  assert.equal((await t.store.range(rangeRequest("k", "l"))).kvs.length, 80);
  assert.equal(recordsRead, 80);
  await t.close();
});
