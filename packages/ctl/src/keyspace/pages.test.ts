import assert from "node:assert/strict";
import { test } from "node:test";
import { prefixRange } from "../input/key-range.ts";
import { PageSizer, CompactedDuringReadError, retryOnCompaction, readPages } from "./pages.ts";
import { MemoryStore } from "./testing/memory-store.ts";

const numberedKeys = (count: number): string[] =>
  Array.from({ length: count }, (_, i) => `/a/${String(i).padStart(6, "0")}`);

async function readAll(store: MemoryStore): Promise<string[]> {
  const keys: string[] = [];
  for await (const { kvs } of readPages(store.session, prefixRange("/a/"), { keysOnly: true })) {
    keys.push(...kvs.map(({ key }) => Buffer.from(key).toString()));
  }
  return keys;
}

test("all pages use the first page's revision and stay within the range", async () => {
  const keys = numberedKeys(5000);
  const store = new MemoryStore([...keys, "/b", "/"]);
  store.onResponse = () => void store.revision++;
  assert.deepEqual(await readAll(store), keys);
  assert.ok(store.requests.length > 1);
  assert.deepEqual(new Set(store.requests.slice(1).map(({ revision }) => revision)), new Set([10]));
});

test("a read restarts at a newer revision after a compaction", async () => {
  const store = new MemoryStore(numberedKeys(3000));
  store.onResponse = (requests) => {
    if (requests === 1) store.compactRevision = ++store.revision;
  };
  assert.equal((await retryOnCompaction(() => readAll(store))).length, 3000);
  assert.equal(store.requests.at(-1)?.revision, 11);
});

test("a read reports an error after repeated compactions", async () => {
  const store = new MemoryStore(numberedKeys(3000));
  store.onResponse = () => void (store.compactRevision = ++store.revision);
  const reading = retryOnCompaction(() => readAll(store));
  await assert.rejects(reading, CompactedDuringReadError);
});

test("a large page that times out is retried with smaller pages", async () => {
  const keys = numberedKeys(9000);
  const store = new MemoryStore(keys);
  store.maxLimit = 3000;
  assert.deepEqual(await readAll(store), keys);
});

test("a first page that times out on a thin link is retried down to one key", async () => {
  const keys = numberedKeys(50);
  const store = new MemoryStore(keys);
  store.maxLimit = 1;
  assert.deepEqual(await readAll(store), keys);
  store.maxLimit = 0;
  await assert.rejects(readAll(store), /deadline/i);
});

test("pages grow while throughput improves, and shrink when they are large or slow", () => {
  const size = new PageSizer();
  size.observe(1000, 50_000, 500);
  assert.equal(size.keys, 4000, "latency may be dominated by counting the remaining keys");
  size.observe(4000, 200_000, 1250);
  assert.equal(size.keys, 8000, "growth is capped so that latency stays within half the timeout");
  size.observe(8000, 800_000, 600);
  assert.equal(size.keys, 32_000);
  size.observe(16_000, 800_000, 4700);
  assert.equal(size.keys, 16_000);
  size.observe(8000, 400_000, 2400);
  assert.equal(size.keys, 16_000, "the page does not grow when throughput has not improved");
  size.observe(8000, 400_000_000, 10);
  assert.equal(size.keys, 83);
});
