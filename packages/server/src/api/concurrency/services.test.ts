import assert from "node:assert/strict";
import { test } from "node:test";
import { Election, Lock } from "@kvorum/proto";
import { type ApiClient, serveApi } from "../testing/api-client.ts";
import { type LocalMember, openLocalMember } from "../testing/local-member.ts";
import { CLUSTER_ID, MEMBER_ID } from "../testing/scripted-member.ts";

const name = Buffer.from("n");

async function serve(
  body: (api: ApiClient, local: LocalMember) => Promise<void>,
  ...leases: bigint[]
): Promise<void> {
  const local = await openLocalMember(...leases);
  const api = await serveApi(local.member);
  try {
    await body(api, local);
  } finally {
    await api.close();
  }
}

/** Resolves once a blocked call has created its key and is watching its predecessor. */
async function waitUntilBlocked(local: LocalMember): Promise<void> {
  while (local.watch.watchable.counts.watchers < 2) {
    await new Promise((resolve) => setImmediate(resolve));
  }
}

test("Lock returns its key and a complete header, and Unlock releases it by key", () =>
  serve(async (api, local) => {
    const { key, header } = await api.call(Lock.lock, { name, lease: 1n });
    assert.equal(Buffer.from(key).toString(), "n/1");
    assert.deepEqual(header, {
      clusterId: CLUSTER_ID,
      memberId: MEMBER_ID,
      revision: 2,
      raftTerm: 7,
    });
    assert.equal((await api.call(Lock.unlock, { key })).header?.revision, 3);
    assert.deepEqual(local.keys(), []);
  }, 1n));

test("a stopping server cancels waiting calls immediately and deletes their keys", () =>
  serve(
    async (api, local) => {
      await api.call(Lock.lock, { name, lease: 1n });
      const waiting = api.failure(Lock.lock, { name, lease: 2n });
      await waitUntilBlocked(local);
      // The grace period exceeds the test timeout, so this passes only if the waiting call is canceled.
      const stopped = api.server.stop(600_000);
      assert.deepEqual(await waiting, { code: 14, text: "etcdserver: server stopped" });
      await stopped;
      await local.watch.settle();
      assert.deepEqual(local.keys(), ["n/1"]);
    },
    1n,
    2n,
  ));

test("a candidate that requires a leader keeps its place when the leader is lost", () =>
  serve(
    async (api, local) => {
      const { leader } = await api.call(Election.campaign, { name, lease: 1n });
      const waiting = api.call(Election.campaign, { name, lease: 2n }, { hasleader: "true" });
      await waitUntilBlocked(local);
      local.member.loseLeader();
      await api.call(Election.resign, { leader });
      assert.equal((await waiting).leader?.lease, 2n);
    },
    1n,
    2n,
  ));

test("a call that can also fail over stops waiting when the leader is lost", () =>
  serve(
    async (api, local) => {
      await api.call(Election.campaign, { name, lease: 1n });
      const metadata = { hasleader: "true", "kvorum-failover": "true" };
      const waiting = api.failure(Election.campaign, { name, lease: 2n }, metadata);
      await waitUntilBlocked(local);
      local.member.loseLeader();
      assert.deepEqual(await waiting, { code: 14, text: "etcdserver: no leader" });
    },
    1n,
    2n,
  ));

test("a candidate whose key was deleted while waiting does not become leader", () =>
  serve(
    async (api, local) => {
      await api.call(Election.campaign, { name, lease: 1n });
      const waiting = api.failure(Election.campaign, { name, lease: 2n });
      await waitUntilBlocked(local);
      local.revokeLease(2n);
      assert.deepEqual(await waiting, { code: 2, text: "election: not leader" });
    },
    1n,
    2n,
  ));

test("Proclaim without a lease keeps the leader's existing lease", () =>
  serve(async (api, local) => {
    const { leader } = await api.call(Election.campaign, { name, lease: 1n });
    assert.ok(leader !== undefined);
    const value = Buffer.from("new");
    await api.call(Election.proclaim, { leader: { ...leader, lease: 0n }, value });
    const { kv } = await api.call(Election.leader, { name });
    assert.deepEqual([kv?.lease, Buffer.from(kv!.value).toString()], [1n, "new"]);
    assert.deepEqual([...local.leases], [1n]);
  }, 1n));
