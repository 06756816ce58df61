import assert from "node:assert/strict";
import { after, test } from "node:test";
import {
  type CacheChange,
  deleteOp,
  type EtcdError,
  EtcdErrors,
  prefixRange,
  putOp,
  toText,
  UnreachableError,
} from "@kvorum/client";
import { freePorts } from "../harness/free-ports.ts";
import { waitFor } from "../harness/wait-for.ts";
import { connect, startCluster } from "./connect.ts";
import { blockEventLoop } from "./lifecycle/site.ts";

const cluster = await startCluster({ after }, { size: 1 });
const client = connect({ after }, cluster);

const format = ({ events }: CacheChange) =>
  events.map(
    ({ kv, prevKv }) => `${toText(kv.key)}: ${toText(prevKv?.value)} > ${toText(kv.value)}`,
  );

test("a listener gets each revision whole, and sees the contents at that revision", async () => {
  const space = client.namespace("whole:");
  await space.kv.put({ key: "c/b", value: "0" });
  const cache = await space.cache("c/");
  const seen: unknown[] = [];
  cache.onChange((change) =>
    seen.push([
      format(change),
      [...cache].map(({ value }) => toText(value)),
      change.revision === cache.revision,
    ]),
  );
  await Promise.all([
    space.kv.txn({ success: [putOp("c/b", "2"), putOp("c/a", "1"), putOp("other", "x")] }),
    space.kv.txn({ success: [deleteOp("c/b")] }),
  ]);
  await waitFor(() => seen.length === 2, "both changes");
  assert.deepEqual(seen, [
    [["c/b: 0 > 2", "c/a:  > 1"], ["1", "2"], true],
    [["c/b: 2 > "], ["1"], true],
  ]);
  cache.close();
  assert.deepEqual([cache.isStale, cache.size], [true, 1]);
});

test("a list fits its pages to the size limit, and starts again after a compaction between them", async (t) => {
  await Promise.all(
    Array.from({ length: 600 }, (_, i) =>
      client.kv.put({ key: `large/${i}`, value: "x".repeat(1000) }),
    ),
  );
  const small = connect(t, cluster, { maxRecvBytes: 100_000 });
  const range = small.kv.range.bind(small.kv);
  let pages = 0;
  t.mock.method(small.kv, "range", async (...args: Parameters<typeof range>) => {
    if (args[0].revision && ++pages === 3) {
      const { header } = await client.kv.deleteRange({ key: "large/0" });
      await client.kv.compact({ revision: header!.revision });
    }
    return range(...args);
  });
  const cache = await small.cache("large/");
  assert.equal(cache.size, 599);
  assert.deepEqual(cache.values(), (await client.kv.range(prefixRange("large/"))).kvs);
});

test("after a compaction, the cache reports the differences", async (t) => {
  const space = client.namespace("compacted:");
  await space.kv.txn({ success: ["kept", "changed", "deleted"].map((key) => putOp(key, "old")) });
  const range = space.kv.range.bind(space.kv);
  const delayed = t.mock.method(space.kv, "range", async (...args: Parameters<typeof range>) => {
    const response = await range(...args);
    if (args[0].countOnly) return response;
    delayed.mock.restore();
    await space.kv.txn({ success: [putOp("changed", "new"), deleteOp("deleted")] });
    await client.kv.compact({
      revision: (await space.kv.put({ key: "added", value: "new" })).header!.revision,
    });
    return response;
  });
  const cache = await space.cache("");
  const change = await new Promise<CacheChange>((resolve) => cache.onChange(resolve));
  assert.deepEqual(
    [change.isRelist, ...format(change)],
    [true, "deleted: old > ", "added:  > new", "changed: old > new"],
  );
});

test("a cache that cannot be opened says why", async (t) => {
  const lost = connect(t, cluster, { endpoints: [`127.0.0.1:${(await freePorts(1))[0]}`] });
  await assert.rejects(
    lost.cache("a", { timeoutMs: 300 }),
    (error: EtcdError) =>
      error.is(EtcdErrors.contextDeadlineExceeded) && error.cause instanceof UnreachableError,
  );
  await assert.rejects(client.cache("a", { staleAfterMs: 0 }), /staleAfterMs must be/);
});

test("a cache is stale directly after a long stall, until it has heard from the cluster", async () => {
  const cache = await client.cache("stalled/", { staleAfterMs: 400 });
  blockEventLoop(401);
  assert.equal(cache.isStale, true);
  await waitFor(() => !cache.isStale, "the cache to recover");
  cache.close();
});
