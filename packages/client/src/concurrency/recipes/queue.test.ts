/** Tests the queue with lost responses, which are rare with real servers. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { toText } from "@kvorum/proto";
import * as rpc from "@kvorum/proto";
import { createClient } from "../../client.ts";
import { ScriptedServer, toStatus } from "../../testing/scripted-server.ts";
import { Queue } from "./queue.ts";

const ITEM = { key: Buffer.from("jobs/1"), value: Buffer.from("wash"), modRevision: 3 };

/**
 * A server that stores idempotency keys and one item. It applies transactions that put an idempotency key, but
 * drops the response to the first one. The item appears with the first watch, which fails as compacted.
 */
async function openQueue(t: TestContext, first?: Partial<rpc.KeyValue>) {
  let item = first;
  const idempotencyKeys = new Map<string, rpc.KeyValue>();
  const applied: rpc.TxnRequest[] = [];
  const rangeOp = (...kvs: rpc.KeyValue[]): rpc.ResponseOp =>
    rpc.ResponseOp.create({ responseRange: rpc.RangeResponse.create({ kvs }) });
  const txn = (request: rpc.TxnRequest): rpc.TxnResponse => {
    const [change] = request.success;
    idempotencyKeys.delete(toText(change?.requestDeleteRange?.key));
    if (change?.requestPut === undefined) {
      const items = item === undefined ? [] : [rpc.KeyValue.create(item)];
      return rpc.TxnResponse.create({ succeeded: true, responses: [rangeOp(...items), rangeOp()] });
    }
    const { key, value } = change.requestPut;
    const idempotencyKey = idempotencyKeys.get(toText(key));
    if (idempotencyKey !== undefined) {
      return rpc.TxnResponse.create({ responses: [rangeOp(idempotencyKey)] });
    }
    idempotencyKeys.set(toText(key), rpc.KeyValue.create({ key, value }));
    if (applied.push(request) === 1) throw toStatus({ code: 14, message: "connection lost" });
    return rpc.TxnResponse.create({ succeeded: true });
  };
  const server = new ScriptedServer()
    .unary(rpc.Lease.leaseGrant, () => rpc.LeaseGrantResponse.create({ ID: 0xabn, TTL: 60 }))
    .unary(rpc.KV.txn, txn)
    .bidi(rpc.Watch.watch, (stream) => {
      stream.on("data", () => {
        item = ITEM;
        stream.write(rpc.WatchResponse.create({ created: true }));
        stream.write(rpc.WatchResponse.create({ canceled: true, compactRevision: 5 }));
      });
    });
  await server.start();
  const client = createClient({ endpoints: [server.endpoint], commandTimeoutMs: 10_000 });
  t.after(() => {
    client.close();
    server.stop();
  });
  return { queue: new Queue(await client.session(), "jobs"), applied, txn };
}

test("an item whose first response is lost is added once", async (t) => {
  const { queue, applied } = await openQueue(t);
  const key = await queue.add("wash");
  const [, put] = applied[0]?.success.map(({ requestPut }) => requestPut) ?? [];
  assert.deepEqual([applied.length, toText(put?.value)], [1, "wash"]);
  assert.equal(toText(put?.key), toText(key));
  assert.match(toText(key), /^jobs\/\d{19}$/);
});

test("a first attempt that is applied after its retry has no effect", async (t) => {
  const { queue, applied, txn } = await openQueue(t);
  await queue.add("wash");
  await queue.add("dry");
  txn(applied[0] ?? rpc.TxnRequest.create());
  assert.equal(applied.length, 2);
});

test("an item is delivered even if the response to its removal is lost", async (t) => {
  const { queue, applied } = await openQueue(t, ITEM);
  assert.equal(toText((await queue.take()).value), "wash");
  assert.equal(applied.length, 1);
});

test("a consumer reads again when its watch is compacted", async (t) => {
  const { queue } = await openQueue(t);
  assert.equal(toText((await queue.take()).value), "wash");
});
