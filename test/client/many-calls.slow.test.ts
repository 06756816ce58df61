// @minutes 15
/** 50,000 concurrent calls of each kind complete, with one stream each. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { prefixRange, putOp } from "@kvorum/client";
import { burst, CALLS, startSecured } from "./burst.ts";
import { connect, startCluster, text } from "./connect.ts";

const cluster = await startCluster({ after }, { size: 1 });
const client = connect({ after }, cluster, { commandTimeoutMs: undefined });
await client.kv.put({ key: "key", value: "value" });

test("puts in a namespace, with mTLS and authentication, on a client that has yet to connect", async (t) => {
  const { kv } = (await startSecured(t)).client.namespace("tenant/");
  await burst((index) => kv.put({ key: `put/${index}`, value: "" }));
  const { count, header } = await kv.range({ ...prefixRange("put/"), countOnly: true });
  assert.deepEqual([count, header?.revision], [CALLS, CALLS + 1]);
});

test("gets", async () => {
  const responses = await burst(async () => (await client.kv.range({ key: "key" })).count);
  assert.deepEqual(new Set(responses), new Set([1]));
});

test("transactions", async () => {
  const revisions = await burst(async (index) => {
    const { header } = await client
      .txn()
      .success(putOp(`txn/${index}`, ""))
      .commit();
    return header?.revision;
  });
  assert.equal(new Set(revisions).size, CALLS);
});

test("streamed ranges", async () => {
  const values = await burst(async () => {
    let found = "";
    for await (const { kvs } of client.kv.rangeStream({ key: "key" })) found += text(kvs[0]?.value);
    return found;
  });
  assert.deepEqual(new Set(values), new Set(["value"]));
});

test("lease grants, whose keep-alives share a signal", async (t) => {
  const stop = new AbortController();
  t.after(() => stop.abort());
  const options = { signal: stop.signal, firstResponseTimeoutMs: 600_000 };
  const isDone = await burst(async () => {
    const { ID } = await client.lease.grant({ TTL: 600 });
    return (await client.lease.keepAlive(ID, options).next()).done;
  });
  assert.deepEqual(new Set(isDone), new Set([false]));
});
