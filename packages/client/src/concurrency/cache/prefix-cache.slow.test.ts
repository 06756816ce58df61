/** Tests restores that leave no trace in the headers, and members that only look restored. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import * as rpc from "@kvorum/proto";
import { createClient } from "../../client.ts";
import { ScriptedServer, toStatus } from "../../testing/scripted-server.ts";
import type { CacheChange } from "./key-set.ts";

const kv = (key: string, value: string, modRevision: number) =>
  rpc.KeyValue.create({ key: Buffer.from(key), value: Buffer.from(value), modRevision });
const header = (revision: number) =>
  rpc.ResponseHeader.create({ clusterId: 7n, raftTerm: 2, revision });

/** Breaks the first watch stream, and serves `after` from then on. The second stream reports `streamRevision`. */
async function serve(t: TestContext, after: rpc.KeyValue[], streamRevision = 9) {
  let kvs = [kv("a", "1", 3), kv("b", "2", 5)];
  let streams = 0;
  const server = new ScriptedServer()
    // Without this, a probe would open a watch stream of its own.
    .unary(rpc.Cluster.memberList, () => rpc.MemberListResponse.create({ header: header(9) }))
    .unary(rpc.KV.range, ({ minModRevision }) =>
      rpc.RangeResponse.create({
        header: header(9),
        count: kvs.length,
        kvs: kvs.filter(({ modRevision }) => modRevision >= minModRevision),
      }),
    )
    .bidi(rpc.Watch.watch, (stream) =>
      stream.once("data", () => {
        stream.write(
          rpc.WatchResponse.create({
            header: header(++streams === 2 ? streamRevision : 9),
            created: true,
          }),
        );
        kvs = after;
        const events = [rpc.Event.create({ kv: kv("next", "", 10) })];
        if (streams === 1) stream.emit("error", toStatus({ code: 14, message: "connection lost" }));
        else stream.write(rpc.WatchResponse.create({ header: header(10), events }));
      }),
    );
  await server.start();
  const client = createClient({ endpoints: [server.endpoint] });
  t.after(() => {
    client.close();
    server.stop();
  });
  return client;
}

const CASES = {
  "nothing has changed": [[kv("a", "1", 3), kv("b", "2", 5)], "next"],
  "a value differs at the same revision": [[kv("a", "1", 3), kv("b", "other", 5)], "b"],
  "an old key is missing": [[kv("b", "2", 5)], "a"],
  "a key was written before the watch's revision": [[kv("a", "new", 7), kv("b", "2", 5)], "a"],
} satisfies Record<string, [rpc.KeyValue[], string]>;

for (const [title, [after, key]] of Object.entries(CASES)) {
  test(`a cache that resumes its watch finds out that ${title}`, async (t) => {
    const cache = await (await serve(t, after)).cache("");
    const { events, isRelist } = await new Promise<CacheChange>((resolve) =>
      cache.onChange(resolve),
    );
    assert.deepEqual(
      [events.map((event) => rpc.toText(event.kv.key)), isRelist],
      [[key], key !== "next"],
    );
  });
}

test("a watch that resumes on a lagging member reports no restore", async (t) => {
  const { value } = await (await serve(t, [], 4)).watch(rpc.allKeys()).events().next();
  assert.equal(rpc.toText(value?.kv?.key), "next");
});

/** Serves reads at revision 10, after the first list. Its watch streams say nothing after their first response. */
async function serveSilentWatch(t: TestContext, after: rpc.KeyValue[]) {
  let [revision, kvs] = [9, [kv("a", "1", 3)]];
  const counts = { comparisons: 0 };
  const server = new ScriptedServer()
    .unary(rpc.Cluster.memberList, () => rpc.MemberListResponse.create({ header: header(9) }))
    .unary(rpc.KV.range, ({ minModRevision }) => {
      if (minModRevision > 0) counts.comparisons++;
      const newer = kvs.filter(({ modRevision }) => modRevision >= minModRevision);
      return rpc.RangeResponse.create({ header: header(revision), count: kvs.length, kvs: newer });
    })
    .bidi(rpc.Watch.watch, (stream) =>
      stream.once("data", () => {
        [revision, kvs] = [10, after];
        stream.write(rpc.WatchResponse.create({ header: header(9), created: true }));
      }),
    );
  await server.start();
  const client = createClient({ endpoints: [server.endpoint] });
  t.after(() => {
    client.close();
    server.stop();
  });
  return { cache: await client.cache("", { staleAfterMs: 400 }), counts };
}

for (const [title, after] of Object.entries({ put: [kv("a", "2", 10)], delete: [] })) {
  test(`a cache whose watch has missed a ${title} is stale, although reads succeed`, async (t) => {
    const { cache } = await serveSilentWatch(t, after);
    assert.equal(await new Promise((resolve) => cache.onStale(resolve)), true);
  });
}

test("a cache whose watch reports no progress is current if its keys equal the cluster's", async (t) => {
  const { cache, counts } = await serveSilentWatch(t, [kv("a", "1", 3)]);
  const firstListExpiresAt = performance.now() + 400;
  while (performance.now() < firstListExpiresAt || cache.isStale) await sleep(20);
  assert.ok(counts.comparisons > 0);
});
