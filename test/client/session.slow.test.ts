import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Event_EventType, type EtcdError, EtcdErrors } from "@kvorum/proto";
import { Session } from "@kvorum/client";
import { connect, sharedCluster, startCluster } from "./connect.ts";

const singleMember = sharedCluster({ size: 1 });

describe("sessions", () => {
  test("a session's keys are deleted when it is closed", async (t) => {
    const client = connect(t, await singleMember());
    const session = await client.session({ ttlSeconds: 20 });
    await client.kv.put({ key: "here", lease: session.leaseId });
    assert.equal(session.isAlive, true);
    await session.close();
    assert.equal(await client.kv.get("here"), undefined);
    assert.deepEqual([session.isAlive, session.signal.aborted], [false, true]);
    assert.equal(await session.done, undefined);
  });

  test("revocation of a session's lease is reported once, with the reason", async (t) => {
    const client = connect(t, await singleMember());
    const session = await client.session({ ttlSeconds: 2 });
    const reasons: EtcdError[] = [];
    session.onLost((reason) => reasons.push(reason));
    await client.lease.revoke(session.leaseId);
    const reason = await session.done;
    assert.ok(reason?.is(EtcdErrors.leaseNotFound));
    assert.equal(session.signal.reason, reason);
    assert.deepEqual(reasons, [reason]);
    await session.close();
  });

  test("an orphaned lease stays alive, and another session can adopt it", async (t) => {
    const client = connect(t, await singleMember());
    const first = await client.session({ ttlSeconds: 20 });
    await client.kv.put({ key: "here", lease: first.leaseId });
    await first.orphan();
    assert.equal(first.loss, undefined);
    const second = await Session.create(client, { leaseId: first.leaseId });
    assert.deepEqual([second.leaseId, second.ttlSeconds], [first.leaseId, 20]);
    assert.ok(await client.kv.get("here"));
    await second.close();
    const adoptRevoked = Session.create(client, { leaseId: first.leaseId });
    await assert.rejects(adoptRevoked, (error: EtcdError) => error.is(EtcdErrors.leaseNotFound));
  });

  for (const [title, stallMs] of [
    ["most of", 1500],
    ["more than", 3000],
  ] as const) {
    test(`a session whose grant takes ${title} its TTL starts with a fresh one`, async (t) => {
      const client = connect(t, await singleMember());
      const grant = client.lease.grant.bind(client.lease);
      const slowGrant = async (...args: Parameters<typeof grant>) =>
        sleep(stallMs, await grant(...args));
      t.mock.method(client.lease, "grant", slowGrant, { times: 1 });
      const renewal = t.mock.method(client.lease, "keepAliveOnce");
      const session = await client.session({ ttlSeconds: 2 });
      assert.deepEqual([session.isAlive, renewal.mock.callCount() > 0], [true, true]);
      await client.kv.put({ key: "here", lease: session.leaseId });
    });
  }

  test("a session survives while every member is killed in turn", async (t) => {
    const cluster = await startCluster(t, { size: 3 });
    const client = connect(t, cluster);
    const session = await client.session({ ttlSeconds: 15 });
    await client.kv.put({ key: "here", lease: session.leaseId });
    for (const member of cluster.members) {
      await member.kill();
      assert.ok(await client.kv.get("here"));
      await cluster.startAll();
    }
    assert.equal(session.isAlive, true);
    await session.close();
    assert.equal(await client.kv.get("here"), undefined);
  });

  test("a session survives a member that stalls for longer than the lease TTL", async (t) => {
    const cluster = await startCluster(t, { size: 3 });
    const client = connect(t, cluster);
    const leader = await cluster.leader();
    const session = await client.session({ ttlSeconds: 6 });
    await client.kv.put({ key: "here", lease: session.leaseId });
    const [stalled, ...others] = cluster.members.filter((member) => member !== leader);
    stalled?.pause();
    const endpoints = [leader, ...others].map((member) => member.endpoint);
    const otherClient = connect(t, cluster, { endpoints });
    const { ID } = await otherClient.lease.grant({ TTL: 9 });
    const { header } = await otherClient.kv.put({ key: "clock", lease: ID });
    const startRevision = (header?.revision ?? 0) + 1;
    const expired = await otherClient.watch({ key: "clock", startRevision }).events().next();
    assert.equal(expired.value?.type, Event_EventType.DELETE);
    assert.ok(await otherClient.kv.get("here"));
    assert.equal(session.isAlive, true);
    stalled?.resume();
    await session.close({ timeoutMs: 30_000 });
    assert.equal(await otherClient.kv.get("here"), undefined);
  });

  test("a session that cannot reach any member is lost after its TTL", async (t) => {
    const cluster = await startCluster(t, { size: 1 });
    const client = connect(t, cluster);
    const session = await client.session({ ttlSeconds: 3 });
    await cluster.member(0).kill();
    assert.ok((await session.done)?.is(EtcdErrors.leaseNotFound));
  });
});
