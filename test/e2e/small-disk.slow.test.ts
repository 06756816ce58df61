// @repeat rocksdb
/** Another process fills a member's disk under load and then frees the space. No member exits, and no write is lost. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { type EtcdError, EtcdErrors } from "@kvorum/proto";
import { bytes, connect } from "../client/connect.ts";
import { Cluster } from "../harness/cluster.ts";
import { serverKind } from "../harness/server-kind.ts";
import { SmallDisk } from "../harness/small-disk.ts";
import { waitFor } from "../harness/wait-for.ts";
import { Writer } from "../harness/writer.ts";

const unsupported = serverKind() === "kvorum" ? undefined : "etcd does not guarantee this";
const disk = unsupported ?? SmallDisk.create(200);
const skip = typeof disk === "string" && disk;
/** Large enough that the store writes tables while the disk fills up. */
const VALUE_BYTES = 4_000;

/** Starts a cluster whose first member stores its data on the small disk. */
async function startOnSmallDisk(t: TestContext, size: number): Promise<Cluster> {
  assert.ok(disk instanceof SmallDisk);
  const cluster = await Cluster.create({ size });
  t.after(() => cluster.dispose());
  cluster.member(0).flags["data-dir"] = join(disk.dir, `of-${size}`);
  await cluster.startAll();
  return cluster;
}

async function assertNoWritesLost(cluster: Cluster, { acknowledged }: Writer): Promise<void> {
  const stored = await cluster.clientOf(cluster.member(0)).getAll().prefix("load/").keys();
  const all = new Set(stored);
  assert.deepEqual(
    acknowledged.filter((key) => !all.has(key)),
    [],
    "acknowledged writes are lost",
  );
}

test("a single member rejects puts while its disk is full, and recovers on its own", {
  skip,
}, async (t) => {
  assert.ok(disk instanceof SmallDisk);
  const cluster = await startOnSmallDisk(t, 1);
  const { pid } = cluster.member(0);
  const { kv, maintenance } = connect(t, cluster);
  const load = Writer.to(cluster, { concurrency: 4, valueBytes: VALUE_BYTES });
  for (let round = 1; round <= 2; round++) {
    await load.waitForPuts(200, `before the disk is full for the ${round}. time`);
    disk.fill();
    await waitFor(async () => (await maintenance.alarm({})).alarms.length === 1, "the alarm");
    const put = kv.put({ key: bytes("refused"), value: bytes("x") });
    await assert.rejects(put, (error: EtcdError) => error.is(EtcdErrors.noSpace));
    const [first = ""] = load.acknowledged.splice(0, 1);
    assert.equal((await kv.deleteRange({ key: bytes(first) })).deleted, 1);
    disk.freeSpace();
  }
  await load.waitForPuts(200, "after the disk was full");
  await load.stop();
  assert.deepEqual((await maintenance.alarm({})).alarms, []);
  assert.equal(cluster.member(0).pid, pid);
  await assertNoWritesLost(cluster, load);
  await cluster.member(0).kill();
  await cluster.member(0).start();
  await assertNoWritesLost(cluster, load);
});

test("the other members continue while one member's disk is full", { skip }, async (t) => {
  assert.ok(disk instanceof SmallDisk);
  const cluster = await startOnSmallDisk(t, 3);
  const pids = cluster.members.map(({ pid }) => pid);
  const fullMember = cluster.member(0);
  const { maintenance } = connect(t, cluster);
  const { header } = await maintenance.status(fullMember.endpoint);
  const leader = await cluster.leader();
  if (leader !== fullMember) await maintenance.moveLeader(leader.endpoint, header?.memberId ?? 0n);
  const load = Writer.to(cluster, { concurrency: 4, valueBytes: VALUE_BYTES });
  await load.waitForPuts(200, "before the disk is full");
  disk.fill();
  await waitFor(async () => (await cluster.leader()) !== fullMember, "another leader");
  await load.waitForPuts(200, "while the disk is full");
  assert.deepEqual((await maintenance.alarm({})).alarms, []);
  disk.freeSpace();
  await load.waitForPuts(200, "after the disk was full");
  await load.stop();
  assert.deepEqual(
    cluster.members.map(({ pid }) => pid),
    pids,
  );
  assert.equal(new Set((await cluster.hashes()).values()).size, 1);
  await assertNoWritesLost(cluster, load);
});
