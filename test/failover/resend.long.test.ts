/** Tests the resending of writes while real members are frozen, killed or slow, and with servers that take no write IDs. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { type Client, isOutcomeUnknown } from "@kvorum/client";
import { EtcdErrors } from "@kvorum/proto";
import { connect, startCluster } from "../client/connect.ts";
import { Cluster } from "../harness/cluster.ts";
import { goTools } from "../harness/go-tools.ts";
import { startLinkRelay } from "../harness/link-relay.ts";
import type { Member } from "../harness/member.ts";
import { waitFor } from "../harness/wait-for.ts";
import { failNext, startFaultProxy } from "./fault-proxy.ts";

/** No timeout and no ping ends a write. */
const UNLIMITED = { commandTimeoutMs: 0, keepaliveTimeMs: 0 };

async function findFollower(cluster: Cluster): Promise<Member> {
  const leader = await cluster.leader();
  return cluster.members.find((member) => member !== leader)!;
}

/** Returns a client whose next write goes to `first`. */
async function connectTo(t: TestContext, cluster: Cluster, first: string): Promise<Client> {
  const endpoints = [...new Set([first, ...cluster.endpoints.split(",")])];
  const client = connect(t, cluster, { ...UNLIMITED, endpoints, balancing: "ordered" });
  await client.kv.get("k", { endpoint: first });
  return client;
}

async function sumMetric({ members }: Cluster, pattern: RegExp): Promise<number> {
  const pages = members.map(async ({ clientUrl }) => (await fetch(`${clientUrl}/metrics`)).text());
  const lines = (await Promise.all(pages)).flatMap((page) => page.split("\n"));
  return lines.reduce(
    (sum, line) => sum + (pattern.test(line) ? Number(line.split(" ").at(-1)) : 0),
    0,
  );
}

const countPuts = (cluster: Cluster) =>
  sumMetric(cluster, /^grpc_server_started_total\{grpc_method="Put"/);

async function startWithIds(t: TestContext, size: number): Promise<Cluster> {
  const cluster = await startCluster(t, { size });
  await waitFor(
    async () => (await sumMetric(cluster, /^kvorum_write_ids_enabled /)) === size,
    "an epoch",
  );
  return cluster;
}

/** Puts a key from concurrent writers, and checks that each put was applied once. */
async function putAll(
  { kv }: Client,
  key: string,
  writers: number,
  rounds = 1,
  bytes = 0,
): Promise<void> {
  const write = async (): Promise<void> => {
    for (let round = 0; round < rounds; round++) await kv.put({ key, value: Buffer.alloc(bytes) });
  };
  await Promise.all(Array.from({ length: writers }, write));
  assert.equal((await kv.range({ key, keysOnly: true })).kvs[0]?.version, writers * rounds);
}

test("small and large writes leave a frozen follower and a frozen leader", async (t) => {
  const cluster = await startWithIds(t, 3);
  for (const member of [await findFollower(cluster), await cluster.leader()]) {
    const client = await connectTo(t, cluster, member.endpoint);
    member.pause();
    await Promise.all([
      putAll(client, member.name, 100),
      putAll(client, `large ${member.name}`, 2, 1, 1e6),
    ]);
    member.resume();
    await client.kv.put({ key: "other" }, { endpoint: member.endpoint });
    assert.equal((await client.kv.get(member.name))?.version, 100);
  }
});

test("a write survives the restart of the only member, but fails if that stays down", async (t) => {
  const cluster = await startWithIds(t, 1);
  const member = cluster.member(0);
  const client = await connectTo(t, cluster, member.endpoint);
  member.pause();
  await Promise.all([
    putAll(client, "k", 10),
    sleep(100)
      .then(() => member.kill())
      .then(() => member.start()),
  ]);
  member.pause();
  await Promise.all([
    assert.rejects(client.kv.put({ key: "k" }), isOutcomeUnknown),
    sleep(100).then(() => member.kill()),
  ]);
});

for (const dropsMetadata of [false, true]) {
  test(`a slow upload ${dropsMetadata ? "without" : "with"} an ID is neither repeated nor abandoned`, async (t) => {
    const cluster = await startWithIds(t, 1);
    const proxy = await startFaultProxy(t, cluster.member(0).clientUrl);
    proxy.dropsMetadata = dropsMetadata;
    const port = Number(proxy.endpoint.split(":")[1]);
    const relay = await startLinkRelay(
      { host: "127.0.0.1", port },
      { roundTripMs: 50, bitsPerSecond: 5e5 },
    );
    t.after(() => relay.close());
    await putAll(await connectTo(t, cluster, `127.0.0.1:${relay.port}`), "k", 1, 1, 5e5);
    assert.equal(await countPuts(cluster), 1);
  });
}

test("etcd gets no resend, and a write does not wait for a frozen member", async (t) => {
  const { skip } = await goTools("etcd");
  if (skip !== false) return t.skip(skip);
  const cluster = await Cluster.create({ size: 3, kind: "etcd" });
  t.after(() => cluster.dispose());
  await cluster.startAll();
  const proxy = await startFaultProxy(
    t,
    cluster.member(2).clientUrl,
    failNext("Put", "lose response"),
  );
  const proxied = await connectTo(t, cluster, proxy.endpoint);
  await assert.rejects(proxied.kv.put({ key: "k" }), isOutcomeUnknown);
  assert.equal((await proxied.kv.get("k"))?.version, 1);

  const follower = await findFollower(cluster);
  const { kv } = await connectTo(t, cluster, follower.endpoint);
  follower.pause();
  await assert.rejects(kv.put({ key: "k" }), {
    ...EtcdErrors.contextDeadlineExceeded,
    isOutcomeUnknown: true,
  });
  assert.equal((await kv.put({ key: "k", prevKv: true })).prevKv?.version, 1);
});

test("a write that may be applied does not fail with a status that denies it", async (t) => {
  const cluster = await startWithIds(t, 1);
  const { endpoint } = await startFaultProxy(t, cluster.member(0).clientUrl, (method) =>
    method === "Put" ? sleep(5500, EtcdErrors.noLeader) : undefined,
  );
  const put = connect(t, cluster).kv.put({ key: "k" }, { endpoint, hasLeader: true });
  await assert.rejects(put, { ...EtcdErrors.contextDeadlineExceeded, isOutcomeUnknown: true });
});

for (const isListed of [false, true]) {
  test(`a large put leaves a silent connection to ${isListed ? "one of two endpoints" : "the only endpoint"}`, async (t) => {
    const cluster = await startWithIds(t, 1);
    const decide = failNext("Put", "go silent");
    const { endpoint } = await startFaultProxy(t, cluster.member(0).clientUrl, decide);
    const { kv } = isListed
      ? await connectTo(t, cluster, endpoint)
      : connect(t, cluster, { ...UNLIMITED, endpoints: [endpoint] });
    await kv.put({ key: "k", value: Buffer.alloc(1e6) }, { timeoutMs: 8000 });
    assert.deepEqual([(await kv.get("k"))?.version, await countPuts(cluster)], [1, 2]);
  });
}

test("an upload that fills its link for more than half of its timeout is not repeated", async (t) => {
  const cluster = await startWithIds(t, 1);
  const relay = await startLinkRelay(
    { host: "127.0.0.1", port: cluster.member(0).clientPort },
    { roundTripMs: 50, bitsPerSecond: 1.5e6 },
  );
  t.after(() => relay.close());
  const { kv } = await connectTo(t, cluster, `127.0.0.1:${relay.port}`);
  await kv.put({ key: "k", value: Buffer.alloc(1.5e6) }, { timeoutMs: 12_000 });
  assert.equal(await countPuts(cluster), 1);
});
