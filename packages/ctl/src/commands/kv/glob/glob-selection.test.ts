import assert from "node:assert/strict";
import { test } from "node:test";
import { EtcdError, EtcdErrors, RangeRequest } from "@kvorum/proto";
import { fromBytes } from "@kvorum/proto/go";
import { KeyGlob } from "../../../input/key-glob.ts";
import { MemoryStore } from "../../../keyspace/testing/memory-store.ts";
import { GlobSelection } from "./glob-selection.ts";

const KEYS = ["a1", "a2", "b1", "b2", "c1", "c2"];

/** The first `streams` streams break after two keys, and later ones at once. */
async function select(memory: MemoryStore, streams: number, limit = 0): Promise<string[]> {
  const store = memory.session;
  let opened = 0;
  store.client.kv.rangeStream = async function* (request) {
    if (opened++ < streams) yield await store.client.kv.range({ ...request, limit: 2 });
    throw EtcdError.from(EtcdErrors.contextDeadlineExceeded);
  };
  const glob = new KeyGlob("?1");
  const selection = new GlobSelection(
    glob,
    RangeRequest.create({ ...glob.narrow(), limit }),
    false,
  );
  await selection.read(store, 0);
  const keys: string[] = [];
  for await (const { kvs } of selection.batches())
    keys.push(...kvs.map(({ key }) => fromBytes(key)));
  return keys;
}

test("a broken or missing stream neither loses nor repeats a key", async () => {
  for (const streams of [0, 1, 9]) {
    assert.deepEqual(await select(new MemoryStore(KEYS), streams), ["a1", "b1", "c1"]);
  }
});

test("a compaction restarts the scan at one newer revision", async () => {
  const memory = new MemoryStore(KEYS);
  memory.onResponse = (count) => {
    if (count === 2)
      Object.assign(memory, { keys: KEYS.slice(1), revision: 11, compactRevision: 11 });
  };
  assert.deepEqual(await select(memory, 9), ["b1", "c1"]);
});

test("the scan stops at the limit", async () => {
  const memory = new MemoryStore(KEYS);
  assert.deepEqual(await select(memory, 9, 1), ["a1"]);
  assert.equal(memory.requests.length, 2);
});
