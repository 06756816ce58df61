import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { Event_EventType, type EtcdError, EtcdErrors } from "@kvorum/proto";
import {
  allKeys,
  compare,
  deleteOp,
  fromKey,
  getOp,
  keyMissing,
  Mutex,
  prefixRange,
  putOp,
  toText,
  txnOp,
} from "@kvorum/client";
import { connect, sharedCluster, startCluster, text } from "./connect.ts";

const singleMember = sharedCluster({ size: 1 });

describe("namespaces", () => {
  test("keys are relative to the prefix, and other keys are not visible", async (t) => {
    const client = connect(t, await singleMember());
    const namespaced = client.namespace("app/");
    await client.kv.put({ key: "a", value: "outside" });
    await client.kv.put({ key: "app0", value: "after" });
    await namespaced.kv.put({ key: "a", value: "1" });
    const { prevKv } = await namespaced.kv.put({ key: "a", value: "2", prevKv: true });
    assert.deepEqual([text(prevKv?.key), text(prevKv?.value)], ["a", "1"]);
    assert.equal(toText((await client.kv.get("app/a"))?.value), "2");
    await namespaced.kv.put({ key: "b", value: "3" });
    for (const range of [allKeys(), fromKey("a"), prefixRange("")]) {
      const { kvs } = await namespaced.kv.range(range);
      assert.deepEqual(
        kvs.map((kv) => text(kv.key)),
        ["a", "b"],
      );
    }
    const chunks: string[] = [];
    for await (const { kvs } of namespaced.kv.rangeStream(allKeys())) {
      chunks.push(...kvs.map((kv) => text(kv.key)));
    }
    assert.deepEqual(chunks, ["a", "b"]);
    const deleted = await namespaced.kv.deleteRange({ ...allKeys(), prevKv: true });
    assert.deepEqual(
      deleted.prevKvs.map((kv) => text(kv.key)),
      ["a", "b"],
    );
    assert.equal((await client.kv.range(allKeys())).count, 2);
  });

  test("history is limited to the namespace", async (t) => {
    const client = connect(t, await startCluster(t, { size: 1 }));
    const { kv, history } = client.namespace("app/");
    await client.kv.put({ key: "a", value: "outside" });
    const { header } = await kv.put({ key: "a", value: "1" });
    await kv.put({ key: "a", value: "2" });
    const seen: string[] = [];
    for await (const { changes } of history.changes({ ...allKeys(), prevKv: true })) {
      for (const { event } of changes) {
        seen.push([event!.kv!, event!.prevKv].map((item) => text(item?.key)).join(" "));
      }
    }
    assert.deepEqual(seen, ["a ", "a a"]);
    const { kvs } = await history.rangeAt({ ...allKeys(), revision: header!.revision });
    assert.deepEqual(
      kvs.map(({ key, value }) => `${text(key)}=${text(value)}`),
      ["a=1"],
    );
    await client.kv.compact({ revision: header!.revision + 1, physical: true });
    assert.equal((await history.purge(allKeys())).removed, 1);
    const { revision } = header!;
    for (const range of [allKeys(), prefixRange("a"), { key: "a", rangeEnd: "" }]) {
      const { unknown } = await history.rangeAt({ ...range, revision });
      const bounds = [range, ...unknown].map(({ key, rangeEnd }) =>
        [key, rangeEnd].map((end) => Buffer.from(end).toString("hex")),
      );
      assert.deepEqual(bounds.slice(1), [bounds[0]]);
    }
  });

  test("an empty key is rejected, as without a namespace", async (t) => {
    const client = connect(t, await singleMember());
    for (const view of [client, client.namespace("app/")]) {
      const isEmptyKey = (error: EtcdError): boolean => error.is(EtcdErrors.emptyKey);
      await assert.rejects(view.kv.put({ value: "v" }), isEmptyKey);
      await assert.rejects(view.kv.range({}), isEmptyKey);
    }
  });

  test("nested transactions and nested namespaces stay within the prefix", async (t) => {
    const client = connect(t, await singleMember());
    const namespaced = client.namespace("app/").namespace("x/");
    await client.kv.put({ key: "k", value: "outside" });
    const inner = namespaced
      .txn()
      .if(keyMissing("k"), compare(prefixRange("n"), "version", "<", 5))
      .success(putOp("k", "inside"), getOp(allKeys()));
    const outer = await namespaced
      .txn()
      .if(keyMissing("k"))
      .success(putOp("n", "1"), txnOp(inner.request))
      .failure(deleteOp(allKeys()))
      .commit();
    const nested = outer.responses[1]?.responseTxn;
    assert.deepEqual([outer.succeeded, nested?.succeeded], [true, true]);
    const seen = nested?.responses[1]?.responseRange?.kvs.map((kv) => text(kv.key));
    assert.deepEqual(seen, ["k", "n"]);
    const { kvs } = await client.kv.range(allKeys());
    assert.deepEqual(
      kvs.map((kv) => text(kv.key)),
      ["app/x/k", "app/x/n", "k"],
    );
  });

  test("watches see the namespace only", async (t) => {
    const client = connect(t, await singleMember());
    const namespaced = client.namespace("app/");
    const { header } = await client.kv.put({ key: "app0", value: "after" });
    const watcher = namespaced.watch({
      ...allKeys(),
      prevKv: true,
      startRevision: header?.revision ?? 0,
    });
    await client.kv.put({ key: "a", value: "outside" });
    await namespaced.kv.put({ key: "a", value: "1" });
    await namespaced.kv.deleteRange({ key: "a" });
    const events = watcher.events();
    const put = (await events.next()).value;
    const deletion = (await events.next()).value;
    assert.deepEqual([put?.type, text(put?.kv?.key)], [Event_EventType.PUT, "a"]);
    assert.deepEqual([deletion?.type, text(deletion?.prevKv?.key)], [Event_EventType.DELETE, "a"]);
  });

  test("a lease lists only the namespace's keys, and the namespace has its own locks", async (t) => {
    const client = connect(t, await singleMember());
    const namespaced = client.namespace("app/");
    const session = await namespaced.session({ ttlSeconds: 20 });
    const other = await client.session({ ttlSeconds: 20 });
    await namespaced.kv.put({ key: "k", lease: session.leaseId });
    await client.kv.put({ key: "k", lease: session.leaseId });
    const { keys } = await namespaced.lease.timeToLive({ ID: session.leaseId, keys: true });
    assert.deepEqual(keys.map(text), ["k"]);
    await new Mutex(session, "lock").lock();
    assert.equal(await new Mutex(other, "lock").tryLock(), true);
    assert.equal(await new Mutex(other, "app/lock").tryLock(), false);
    await session.close();
    await other.close();
  });
});
