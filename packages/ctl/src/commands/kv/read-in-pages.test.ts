import assert from "node:assert/strict";
import { test } from "node:test";
import { EtcdError, EtcdErrors, KeyValue, RangeRequest } from "@kvorum/proto";
import type { Store } from "../../keyspace/pages.ts";
import { readInPages } from "./read-in-pages.ts";

const TIMEOUT = EtcdError.from(EtcdErrors.contextDeadlineExceeded);
const ALL = RangeRequest.create({ key: Buffer.of(0), rangeEnd: Buffer.of(0), serializable: true });
const PAIRS = Array.from({ length: 3000 }, (_, i) =>
  KeyValue.create({ key: Buffer.from(String(1000 + i)) }),
);

const toStore = (range: (request: RangeRequest) => Promise<unknown>): Store =>
  ({
    client: { kv: { range } },
    call: (rpc: (options: object) => unknown) => rpc({}),
  }) as unknown as Store;

test("the pages form one response at one revision", async () => {
  const revisions: number[] = [];
  const store = toStore(async ({ key, limit, revision, serializable }) => {
    assert.ok(serializable);
    const rest = PAIRS.filter((pair) => Buffer.compare(pair.key, key) >= 0);
    return {
      header: { revision: revisions.push(revision) },
      kvs: rest.slice(0, limit),
      more: rest.length > limit,
    };
  });
  const { kvs, count, header } = await readInPages(store, ALL, TIMEOUT);
  assert.deepEqual([kvs, count, header?.revision], [PAIRS, 3000, 2]);
  assert.deepEqual(new Set(revisions.slice(2)), new Set([2]));
});

test("a member that fails a small read too is not asked for pages", async () => {
  let calls = 0;
  const store = toStore(async () => {
    calls++;
    throw TIMEOUT;
  });
  await assert.rejects(readInPages(store, ALL, TIMEOUT), TIMEOUT);
  assert.equal(calls, 1);
});
