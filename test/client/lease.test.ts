import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { type EtcdError, EtcdErrors, type EtcdStatus } from "@kvorum/proto";
import { bytes, connect, sharedCluster, startCluster, text } from "./connect.ts";

const singleMember = sharedCluster({ size: 1 });

describe("leases", () => {
  test("a lease is granted, listed, queried and revoked with its keys", async (t) => {
    const client = connect(t, await singleMember());
    const { ID, TTL, error } = await client.lease.grant({ TTL: 60 });
    assert.deepEqual([TTL, error], [60, ""]);
    await client.kv.put({ key: bytes("k"), lease: ID });
    const explicit = await client.lease.grant({ TTL: 60, ID: 0x1234n });
    assert.equal(explicit.ID, 0x1234n);
    const { leases } = await client.lease.leases();
    assert.deepEqual(new Set(leases.map((lease) => lease.ID)), new Set([ID, 0x1234n]));
    const leaseInfo = await client.lease.timeToLive({ ID, keys: true });
    assert.equal(leaseInfo.grantedTTL, 60);
    assert.deepEqual(leaseInfo.keys.map(text), ["k"]);
    await client.lease.revoke(ID);
    assert.equal((await client.kv.range({ key: bytes("k") })).count, 0);
    assert.equal((await client.lease.timeToLive({ ID })).TTL, -1);
  });

  test("errors have etcd's codes and messages", async (t) => {
    const client = connect(t, await singleMember());
    await client.lease.grant({ TTL: 60, ID: 7n });
    const isError = (entry: EtcdStatus) => (error: EtcdError) => error.is(entry);
    await assert.rejects(client.lease.grant({ TTL: 60, ID: 7n }), isError(EtcdErrors.leaseExists));
    await assert.rejects(
      client.lease.grant({ TTL: 9e9 + 1 }),
      isError(EtcdErrors.leaseTtlTooLarge),
    );
    await assert.rejects(client.lease.revoke(8n), isError(EtcdErrors.leaseNotFound));
    await assert.rejects(client.lease.keepAliveOnce(8n), isError(EtcdErrors.leaseNotFound));
  });

  test("a lease that is kept alive outlives its TTL, and its loss is reported", async (t) => {
    const client = connect(t, await singleMember());
    const { ID } = await client.lease.grant({ TTL: 2 });
    await client.kv.put({ key: bytes("k"), lease: ID });
    const started = performance.now();
    const responses = client.lease.keepAlive(ID);
    while (performance.now() - started < 4_500) {
      const { value } = await responses.next();
      assert.equal(value?.TTL, 2);
    }
    assert.equal((await client.kv.range({ key: bytes("k") })).count, 1);
    await client.lease.revoke(ID);
    const drain = async (): Promise<never> => {
      for (;;) {
        await responses.next();
      }
    };
    await assert.rejects(drain, (error: EtcdError) => error.is(EtcdErrors.leaseNotFound));
  });

  test("a lease that is not kept alive expires with its keys", async (t) => {
    const client = connect(t, await singleMember());
    const { ID } = await client.lease.grant({ TTL: 2 });
    const watcher = client.watch({ key: bytes("k") });
    await watcher.next();
    await client.kv.put({ key: bytes("k"), lease: ID });
    await watcher.next();
    assert.equal((await watcher.next()).value?.events.length, 1);
    await assert.rejects(client.lease.keepAliveOnce(ID), (error: EtcdError) =>
      error.is(EtcdErrors.leaseNotFound),
    );
  });

  test("a lease stays alive when a member dies", async (t) => {
    const cluster = await startCluster(t, { size: 3 });
    const client = connect(t, cluster);
    const { ID } = await client.lease.grant({ TTL: 10 });
    const responses = client.lease.keepAlive(ID);
    await responses.next();
    for (const member of cluster.members) {
      await member.kill();
      await responses.next();
      await cluster.startAll();
    }
    assert.ok((await client.lease.timeToLive({ ID })).TTL > 0);
  });
});
