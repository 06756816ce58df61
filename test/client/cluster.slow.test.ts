import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { type EtcdError, EtcdErrors } from "@kvorum/proto";
import { bytes, connect, startCluster, text } from "./connect.ts";

describe("members", () => {
  test("memberList returns every member with its URLs", async (t) => {
    const cluster = await startCluster(t, { size: 3 });
    const { members } = await connect(t, cluster).cluster.memberList();
    const listed = members.map((member) => [member.name, [member.peerURLs, member.isLearner]]);
    const expected = cluster.members.map((member) => [member.name, [[member.peerUrl], false]]);
    assert.deepEqual(Object.fromEntries(listed), Object.fromEntries(expected));
  });

  test("a learner is added and removed", async (t) => {
    const client = connect(t, await startCluster(t, { size: 1 }));
    const peerURLs = ["http://127.0.0.1:1"];
    const added = await client.cluster.memberAdd({ peerURLs, isLearner: true });
    const id = added.member?.ID ?? 0n;
    assert.deepEqual([added.member?.isLearner, added.members.length], [true, 2]);
    const overlapping = [...peerURLs, "http://127.0.0.1:2"];
    const duplicateAdd = client.cluster.memberAdd({ peerURLs: overlapping, isLearner: true });
    await assert.rejects(duplicateAdd, (error: EtcdError) => error.is(EtcdErrors.peerUrlExists));
    const earlyPromote = client.cluster.memberPromote(id);
    await assert.rejects(earlyPromote, (error: EtcdError) => error.is(EtcdErrors.learnerNotReady));
    const removed = await client.cluster.memberRemove(id);
    assert.equal(removed.members.length, 1);
    const secondRemove = client.cluster.memberRemove(id);
    await assert.rejects(secondRemove, (error: EtcdError) => error.is(EtcdErrors.memberNotFound));
  });
});

describe("failover", () => {
  test("reads never fail and writes continue while members are killed in turn", async (t) => {
    const cluster = await startCluster(t, { size: 3 });
    const client = connect(t, cluster);
    for (const [i, member] of cluster.members.entries()) {
      await client.kv.put({ key: bytes("k"), value: bytes(String(i)) });
      await member.kill();
      const { kvs } = await client.kv.range({ key: bytes("k") });
      assert.equal(text(kvs[0]?.value), String(i));
      await client.kv.put({ key: bytes("k"), value: bytes("after") });
      await cluster.startAll();
    }
  });

  test("a stalled member delays one request, but not later ones", async (t) => {
    const cluster = await startCluster(t, { size: 3 });
    const client = connect(t, cluster);
    const leader = await cluster.leader();
    const stalled = cluster.members.find((member) => member !== leader);
    const endpoint = stalled?.endpoint ?? "";
    stalled?.pause();
    const call = client.kv.range({ key: bytes("k") }, { endpoint, timeoutMs: 300 });
    await assert.rejects(call, (error: EtcdError) => error.is(EtcdErrors.contextDeadlineExceeded));
    const others = connect(t, cluster);
    for (let i = 0; i < 10; i++) {
      await others.kv.put({ key: bytes("k") }, { timeoutMs: 5_000 });
    }
    stalled?.resume();
  });

  test("without quorum, a request that requires a leader fails immediately", async (t) => {
    const cluster = await startCluster(t, { size: 3 });
    const client = connect(t, cluster);
    const [survivor, ...others] = cluster.members;
    const endpoint = survivor?.endpoint ?? "";
    // Only the member that responds is certain to have applied the put.
    await client.kv.put({ key: bytes("k") }, { endpoint });
    for (const member of others) {
      await member.kill();
    }
    const serializableRange = { key: bytes("k"), serializable: true };
    assert.equal((await client.kv.range(serializableRange, { endpoint })).count, 1);
    const watcher = client.watch({ key: bytes("k"), hasLeader: true, endpoint });
    const drainWatcher = async (): Promise<void> => {
      while ((await watcher.next()).done !== true);
    };
    await assert.rejects(drainWatcher, (error: EtcdError) => error.is(EtcdErrors.noLeader));
    const write = client.kv.put({ key: bytes("k") }, { hasLeader: true, endpoint });
    await assert.rejects(write, (error: EtcdError) => error.is(EtcdErrors.noLeader));
  });
});
