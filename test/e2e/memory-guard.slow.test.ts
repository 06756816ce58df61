/** Tests the memory guard on real members whose memory is filled by data or by leaking clients. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:http2";
import { type TestContext, test } from "node:test";
import { type Client, createClient, prefixRange, putOp } from "@kvorum/client";
import { longTest } from "../../packages/server/src/testing/long-test.ts";
import { openWatchStream, watchFrame } from "../growth/watch-frames.ts";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import type { Member } from "../harness/member.ts";
import { waitFor } from "../harness/wait-for.ts";

const WAIT = { timeoutMs: 90_000, intervalMs: 10 };
const SMALL = { "memory-limit": "128MiB" };
const PADDING = "x".repeat(8000);

/** Only the first member is small. */
async function startCluster(t: TestContext, size: number, flags = SMALL): Promise<Cluster> {
  const cluster = await Cluster.create({ size });
  t.after(() => cluster.dispose());
  Object.assign(cluster.member(0).flags, flags);
  await cluster.startAll();
  return cluster;
}

function connectTo(t: TestContext, ...members: Member[]): Client {
  const endpoints = members.map(({ endpoint }) => endpoint);
  const client = createClient({ endpoints, balancing: "ordered", commandTimeoutMs: 60_000 });
  t.after(() => client.close());
  return client;
}

let nextKey = 0;

function putLongKeys(client: Client): Promise<unknown> {
  const puts = Array.from({ length: 50 }, () => putOp(`/fill/${nextKey++}${PADDING}`, ""));
  return client
    .txn()
    .success(...puts)
    .commit();
}

const status = async ({ endpoint }: Member): Promise<string> =>
  (await kvorumctl(endpoint).run(["status"])).stdout.replace(/\s+/g, " ");

const probe = async ({ clientUrl }: Member, path: string): Promise<number> =>
  (await fetch(clientUrl + path, { headers: { connection: "close" } })).status;

test("a full voter stops puts and fails /health, and the way out stays open", async (t) => {
  const cluster = await startCluster(t, 2);
  const [small, large] = [cluster.member(0), cluster.member(1)];
  const client = connectTo(t, large);
  const fill = () => putLongKeys(client).then(() => undefined, String);
  assert.match(await waitFor(fill, "a rejection", WAIT), /"m0" is near its memory limit of 128/);
  assert.match(await status(large), /so the cluster rejects puts/);
  for (const member of [small, large]) {
    assert.equal(await probe(member, "/health"), 503);
    for (const path of ["livez", "readyz", "health?exclude=NOSPACE", "health?serializable=true"]) {
      assert.equal(await probe(member, `/${path}`), 200, path);
    }
  }
  const watch = connectTo(t, small).watch({ key: "compact_rev_key" });
  await watch.next();
  await client.txn().success(putOp("compact_rev_key", "1")).commit();
  assert.equal((await watch.next()).value?.events.length, 1);

  await assert.rejects(client.kv.deleteRange(prefixRange("/fill/")), /"m0" cannot delete/);
  await assert.rejects(client.lease.grant({ TTL: 30 }), /not enough memory/);
  const ctl = kvorumctl(large.endpoint);
  const roll = await ctl.run(["cluster", "roll", "--allow-downtime", "--", "false", "{name}"]);
  assert.match(roll.stdout, /Failed: m\d/, roll.stderr);
  await ctl.out("del", "--prefix", "/fill/", "--in-batches");
  assert.equal((await client.kv.range(prefixRange("/fill/"))).count, 0);
  await client.kv.compact({ revision: (await cluster.statusOf(large)).revision });
  await waitFor(() => client.kv.put({ key: "a" }), "writes to be accepted", WAIT);
  assert.equal(await probe(large, "/health"), 200);
});

test("a client that leaks watchers is refused, and others stay", async (t) => {
  const cluster = await startCluster(t, 2);
  const [small, large] = [cluster.member(0), cluster.member(1)];
  const [leaking, other] = [connectTo(t, small, large), connectTo(t, small)];
  const earlier = other.watch({ key: "a" });
  await earlier.next();
  const leak = () =>
    leaking
      .watch({ key: PADDING.repeat(8), endpoint: small.endpoint })
      .next()
      .then(() => undefined, String);
  assert.match(await waitFor(leak, "a refusal", WAIT), /this connection holds too many watchers/);
  assert.match(await status(large), /rejects new watchers from 127\.0\.0\.1:\d+/);

  const later = other.watch({ key: "a" });
  await later.next();
  await other.kv.put({ key: "a" });
  for (const watch of [earlier, later]) assert.equal((await watch.next()).value?.events.length, 1);
  leaking.close();
  await waitFor(async () => !(await status(large)).includes("watchers"), "the end", WAIT);
});

test("leaked connections are closed, while another client writes and watches", async (t) => {
  const member = (await startCluster(t, 1)).member(0);
  const client = connectTo(t, member);
  // The data leaves room for fewer connections than any limit on open files does.
  for (let batch = 0; batch < 40; batch++) await putLongKeys(client);
  const watch = client.watch({ key: "a" });
  await watch.next();
  let closed = 0;
  const leak = async (): Promise<void> => {
    const session = connect(member.clientUrl).on("error", () => undefined);
    session.once("goaway", () => closed++);
    t.after(() => session.destroy());
    const stream = openWatchStream(session).on("error", () => undefined);
    stream.write(watchFrame(PADDING.repeat(2)));
    await once(stream, "data");
  };
  for (let round = 0; round < 25; round++) {
    await Promise.all(Array.from({ length: 25 }, leak));
    await client.kv.put({ key: "a" });
    assert.equal((await watch.next()).value?.events.length, 1);
  }
  assert.ok(closed > 0);
  assert.match(await status(member), /limits the connections from 127\.0\.0\.1/);
});

longTest("a read replica that is too small stops serving until it has more memory", async (t) => {
  const cluster = await startCluster(t, 1, { "memory-limit": "1GiB" });
  const voter = cluster.member(0);
  const ctl = kvorumctl(voter.endpoint);
  const addReplica = async (name: string): Promise<Member> => {
    const added = await cluster.newMember(name);
    await ctl.out("member", "add", name, "--read-replica", `--peer-urls=${added.peerUrl}`);
    Object.assign(added.flags, SMALL, {
      "initial-cluster": cluster.members.map((each) => `${each.name}=${each.peerUrl}`).join(),
      "initial-cluster-state": "existing",
      "read-replica": "true",
    });
    added.spawn();
    return added;
  };
  const replica = await addReplica("r1");
  await replica.ready();
  const watch = connectTo(t, replica, voter).watch({ key: "a", hasLeader: true });
  await watch.next();
  const client = connectTo(t, voter);
  for (let batch = 0; batch < 90; batch++) await putLongKeys(client);
  await replica.waitForLog("has stopped serving");
  await client.kv.put({ key: "a" });
  assert.equal((await watch.next()).value?.events.length, 1);
  assert.deepEqual([await probe(replica, "/readyz"), await probe(replica, "/livez")], [503, 200]);
  await (await addReplica("r2")).waitForLog("has stopped serving");
  const report = await status(voter);
  assert.doesNotMatch(report, /partitioned|catch/);
  assert.equal(report.match(/data does not fit its memory limit of 128 MiB/g)?.length, 2, report);
  assert.match((await ctl.run(["member", "promote", "r1"])).stderr, /does not fit member "r1"/);

  await replica.kill();
  replica.flags["memory-limit"] = "off";
  await replica.start();
  assert.equal((await connectTo(t, replica).kv.range({ key: "a" })).count, 1);
});
