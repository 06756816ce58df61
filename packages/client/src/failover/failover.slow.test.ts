/** The failover policy against scripted members, which behave like etcd: they know none of Kvorum's metadata. */
import assert from "node:assert/strict";
import { describe, test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { type Client, type ClientOptions, createClient } from "../client.ts";
import { type CallError, isOutcomeUnknown } from "../diagnostics/errors.ts";
import { FakeMember } from "../testing/fake-member.ts";
import { mayBeApplied } from "./classify-failure.ts";
import { ClusterIdentity } from "./cluster-identity.ts";

async function setUp(t: TestContext, options: Partial<ClientOptions> = {}) {
  const leases = new Set<bigint>();
  const members = [0, 1, 2].map((id) => new FakeMember(id, leases)) as [
    FakeMember,
    FakeMember,
    FakeMember,
  ];
  for (const { server } of members) {
    t.after(() => server.stop());
    await server.start();
  }
  const endpoints = members.map(({ server }) => server.endpoint);
  const client = createClient({ endpoints, balancing: "ordered", ...options });
  t.after(() => client.close());
  // On a busy host, the first endpoint could otherwise lose its head start.
  await client.kv.range({}, { endpoint: endpoints[0] });
  members[0].calls.length = 0;
  return { client, members, leases, puts: () => members.map(({ puts }) => puts) };
}

const readFrom = async (client: Client) => (await client.kv.range({})).header?.memberId;

async function until(condition: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await condition())) await sleep(10);
}

describe("failover", () => {
  test("a healthy write is the first request, and reaches no other member", async (t) => {
    const { client, members } = await setUp(t);
    await client.kv.put({});
    assert.deepEqual(
      members.map(({ calls }) => calls[0]),
      ["Put", undefined, undefined],
    );
  });

  for (const state of ["leaderless", "learner"] as const) {
    test(`a write that a ${state} member refuses is applied once, elsewhere`, async (t) => {
      const { client, members, puts } = await setUp(t);
      members[0].state = state;
      await client.kv.put({});
      assert.equal(puts()[0], 0, "the refusing member applies nothing");
      assert.deepEqual(
        puts().toSorted((a, b) => a - b),
        [0, 0, 1],
        "one member applies the write once",
      );
    });
  }

  test("a failed member gets no call until it passes a probe", async (t) => {
    const { client, members } = await setUp(t, { balancing: "roundRobin", probeIntervalMs: 20 });
    const [member] = members;
    await until(async () => (await readFrom(client)) === 0n);
    member.state = "leaderless";
    member.calls.length = 0;
    await until(async () => (await readFrom(client), member.calls.length > 4));
    assert.deepEqual(member.calls.slice(3, 5), ["MemberList", "MemberList"]);
    member.state = "healthy";
    await until(async () => (await readFrom(client)) === 0n);
  });

  test("a read without a timeout and a watch both leave a frozen member", async (t) => {
    const { client, members } = await setUp(t);
    const watcher = client.watch({ key: "k" });
    await watcher.next();
    const next = watcher.next();
    members[0].state = "frozen";
    assert.notEqual(await readFrom(client), 0n);
    await until(() => members.some(({ watchStarts }) => watchStarts.includes(6)));
    watcher.cancel();
    assert.equal((await next).done, true);
  });

  test("a read that stalls on a member that passes its probes is hedged", async (t) => {
    const { client, members } = await setUp(t);
    members[0].state = "stalled";
    assert.notEqual((await client.kv.range({}, { timeoutMs: 6000 })).header?.memberId, 0n);
  });

  test("a write without a response is not sent again, and its error names the endpoint", async (t) => {
    const { client, members, puts } = await setUp(t);
    members[0].lostResponse = EtcdErrors.timeout;
    await assert.rejects(client.kv.put({}), (error: CallError) => {
      const faults = error.faults.map(({ endpoint, text }) => [endpoint, text]);
      assert.deepEqual(faults, [[members[0].server.endpoint, "request timed out"]]);
      return error.is(EtcdErrors.timeout) && isOutcomeUnknown(error);
    });
    assert.deepEqual(puts(), [1, 0, 0]);
  });

  test("a write whose response exceeds the size limit may have been applied", async (t) => {
    const { members, puts } = await setUp(t);
    const client = createClient({ endpoints: [members[0].server.endpoint], maxRecvBytes: 1 });
    t.after(() => client.close());
    await assert.rejects(client.kv.put({}), isOutcomeUnknown);
    assert.deepEqual(puts(), [1, 0, 0]);
  });

  test("a watch that requires a leader settles for a member that lags", async (t) => {
    const { client, members } = await setUp(t);
    for (const member of members) member.state = "leaderless";
    members[1].state = "lagging";
    await client.kv.range({ serializable: true });
    assert.equal((await client.watch({ hasLeader: true }).next()).value?.header?.memberId, 1n);
  });

  test("without a quorum, serializable reads and watches work, and a write certainly fails", async (t) => {
    const { client, members } = await setUp(t);
    for (const member of members) member.state = "leaderless";
    assert.equal((await client.kv.range({ serializable: true })).header?.revision, 5);
    assert.equal((await client.watch({}).next()).value?.created, true);
    await assert.rejects(client.watch({ hasLeader: true }).next(), EtcdErrors.noLeader);
    await assert.rejects(client.kv.put({}, { timeoutMs: 100 }), (error: CallError) => {
      assert.deepEqual(
        error.faults.map(({ text }) => text),
        ["no leader", "no leader", "no leader"],
      );
      return !isOutcomeUnknown(error);
    });
    const waiting = client.kv.put({});
    members[2].state = "healthy";
    assert.equal((await waiting).header?.memberId, 2n);
  });

  test("a grant and a revocation whose responses are lost succeed, with one lease", async (t) => {
    const { client, members, leases } = await setUp(t);
    for (const member of members) member.lostResponse = EtcdErrors.timeout;
    const { ID, TTL } = await client.lease.grant({ TTL: 60 });
    assert.deepEqual([...leases], [ID]);
    assert.equal(TTL, 60);
    await client.lease.revoke(ID);
    await assert.rejects(client.lease.revoke(ID), EtcdErrors.leaseNotFound);
  });

  test("a keep-alive stream replaces a rejected token", async (t) => {
    const tokens = ["expired", "new"];
    const { client } = await setUp(t, { authToken: () => Promise.resolve(tokens.shift()) });
    assert.equal((await client.lease.keepAlive(1n).next()).value?.TTL, 60);
    assert.deepEqual(tokens, []);
  });

  test("a denied renewal does not block those of other leases", async (t) => {
    const { client } = await setUp(t);
    client.lease.keepAlive(13n, { firstResponseTimeoutMs: 600_000 });
    assert.equal((await client.lease.keepAlive(1n).next()).value?.TTL, 60);
  });

  test("only a prompt 'no leader' shows that a write was not applied", () => {
    const noLeader = EtcdError.from(EtcdErrors.noLeader);
    assert.equal(mayBeApplied(noLeader), false);
    assert.equal(mayBeApplied(new EtcdError(14, "read ECONNRESET")), true);
    assert.equal(mayBeApplied(new EtcdError(14, "No connection established")), false);
    assert.equal(mayBeApplied(EtcdError.from(EtcdErrors.unhealthy)), false);
  });
});

describe("one cluster", () => {
  test("the majority decides, and the other cluster gets no write even during an outage", async (t) => {
    const { client, members, puts } = await setUp(t, {
      balancing: "roundRobin",
      clusterId: "majority",
    });
    members[0].clusterId = 9n;
    await until(async () => (await client.kv.put({}), members[1].puts > 2 && members[2].puts > 2));
    for (const member of members.slice(1)) member.state = "leaderless";
    await assert.rejects(client.kv.put({}, { hasLeader: true }), (error: CallError) =>
      error.faults.some(({ text }) => text === "belongs to cluster 9, not to 7"),
    );
    assert.equal(puts()[0], 0);
  });

  test("evenly split endpoints get no write", async (t) => {
    const { client, members, puts } = await setUp(t, { clusterId: "majority" });
    for (const [index, member] of members.entries()) member.clusterId += BigInt(index);
    await assert.rejects(client.kv.put({}), EtcdErrors.clusterIdMismatch);
    assert.deepEqual(puts(), [0, 0, 0]);
  });

  test("a write that another cluster has applied is an error", async (t) => {
    const { client, members, puts } = await setUp(t, { clusterId: 7n });
    members[0].clusterId = 9n;
    await assert.rejects(client.kv.put({}), EtcdErrors.clusterIdMismatch);
    assert.deepEqual(puts(), [1, 0, 0]);
  });

  test("a cluster that was restored under a new ID stays usable", async (t) => {
    const ids = new Set<bigint>();
    const { client, puts } = await setUp(t, { clusterId: 3n, onClusterId: (id) => ids.add(id) });
    await client.kv.put({});
    assert.deepEqual(puts(), [1, 0, 0]);
    assert.deepEqual([...ids], [7n]);
  });

  test("a lone endpoint brings a new ID only if it was a member, and the others are down", () => {
    const vote = (members: string[], isComplete: boolean) =>
      new ClusterIdentity(7n, members).vote(
        new Map([
          ["a", 9n],
          ["b", undefined],
          ["c", undefined],
        ]),
        isComplete,
      );
    assert.equal(
      vote(["a"], true),
      "adopted",
      "the endpoint was a member, and the others are down",
    );
    assert.equal(vote(["a"], false), "unchanged", "the others may still respond");
    assert.equal(vote(["b"], true), "unchanged", "the endpoint was not a member");
  });
});
