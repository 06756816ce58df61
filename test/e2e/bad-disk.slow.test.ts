/** A bad disk costs one member, and never the backup: etcdctl moves to the other members, and a snapshot needs no free space. */
import assert from "node:assert/strict";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { Health, HealthCheckResponse_ServingStatus as ServingStatus } from "@kvorum/proto";
import { connect, startCluster } from "../client/connect.ts";
import { runInBackground } from "../ctl/background.ts";
import { Cluster } from "../harness/cluster.ts";
import { Ctl, kvorumctl } from "../harness/ctl.ts";
import { goTools } from "../harness/go-tools.ts";
import { serverKind } from "../harness/server-kind.ts";
import { SmallDisk } from "../harness/small-disk.ts";
import { STALLED_DISK_COMMAND } from "../harness/stalled-disk.ts";
import { waitFor } from "../harness/wait-for.ts";
import { Writer } from "../harness/writer.ts";

const tools = await goTools("etcdctl");
const skip = serverKind() === "etcd" ? "etcd does not guarantee this" : tools.skip;
const CAUSE = /use another member: disk stall/;
/** etcdctl names the cause in the log of its attempts, and in its error once it has made all 100. */
const LONG_TIMEOUT = "--command-timeout=30s";

function etcdctl(endpoints: string): Ctl {
  assert.ok(tools.skip === false);
  return new Ctl("etcdctl", [tools.path.etcdctl], endpoints);
}

test("a follower with a stalled disk sends etcdctl to the others", { skip }, async (t) => {
  const cluster = await startCluster(t, { size: 3, command: STALLED_DISK_COMMAND });
  const leader = await cluster.leader();
  const [stalled, healthy] = cluster.members.filter((member) => member !== leader);
  assert.ok(stalled && healthy);
  const [all, only] = [etcdctl(cluster.endpoints), etcdctl(stalled.endpoint)];
  const client = connect(t, cluster);
  const checkHealth = async () =>
    (await client.call(Health.check, {}, { endpoint: stalled.endpoint })).status;
  const put = (value: string) => etcdctl(leader.endpoint).out("put", "key", value);

  await put("before");
  const { id } = await cluster.statusOf(stalled);
  const watch = (ctl: Ctl) => {
    const command = runInBackground(ctl, "watch", "key", "--rev=1", "-w", "fields");
    t.after(() => command.interrupt());
    return command;
  };
  const watches = [watch(all)];
  // The client chooses a watch's member, so watches are added until the member that will stall has one.
  await waitFor(
    () => {
      const output = watches.at(-1)!.output();
      if (output.includes("before") && !output.includes(id)) watches.push(watch(all));
      return output.includes(id);
    },
    "a watch on the follower",
    { timeoutMs: 60_000, intervalMs: 50 },
  );
  const pinnedWatch = watch(only);

  const post = (url: string, body: object) =>
    fetch(url, { method: "POST", body: JSON.stringify(body) });
  const name = btoa("lock");
  const countQueue = async () => (await client.kv.range({ key: "lock/", rangeEnd: "lock0" })).count;
  await post(`${leader.clientUrl}/v3/lock/lock`, { name });
  const { ID } = await client.lease.grant({ TTL: 600 });
  const waiter = post(`${stalled.clientUrl}/v3/lock/lock`, { name, lease: String(ID) });
  await waitFor(async () => (await countQueue()) === 2, "a waiter on the follower");

  const stallFile = `${stalled.dataDir}.hangs`;
  writeFileSync(stallFile, "");
  await put("first");
  await stalled.waitForLog("sending clients to other members");

  await t.test("a waiting lock is refused, and leaves its queue", async () => {
    assert.match(await (await waiter).text(), CAUSE);
    await waitFor(async () => (await countQueue()) === 1, "the waiter's key to be deleted");
  });

  await t.test("puts, gets and watches succeed on all endpoints", async () => {
    watches.push(watch(all));
    for (let round = 0; round < 6; round++) {
      await all.out("put", "key", `during-${round}`);
      assert.equal(await all.out("get", "key", "--print-value-only"), `during-${round}\n`);
    }
    for (const { output } of watches) {
      await waitFor(() => output().includes("during-5"), "the last event");
      assert.equal(output().match(/^"Value" : /gm)?.length, 8);
    }
  });

  await t.test("a put and a get on its endpoint name the cause", async () => {
    const calls = [
      ["put", "refused", "1"],
      ["get", "key"],
    ].map((args) => only.run([LONG_TIMEOUT, ...args]));
    for (const { code, stderr } of await Promise.all(calls)) {
      assert.notEqual(code, 0);
      assert.match(stderr.trim().split("\n").at(-1)!, CAUSE);
    }
    assert.equal(await all.out("get", "refused"), "");
  });

  await t.test("it is not serving, but is alive and reports its status", async () => {
    assert.equal(await checkHealth(), ServingStatus.NOT_SERVING);
    assert.equal((await fetch(`${stalled.clientUrl}/livez`)).status, 200);
    assert.match(await only.out("endpoint", "status"), new RegExp(BigInt(id).toString(16)));
  });

  await t.test("it refuses a snapshot, and names the members that have one", async () => {
    const { code, stderr } = await only.run(["snapshot", "save", join(cluster.dir, "refused.db")]);
    assert.notEqual(code, 0);
    assert.match(stderr, CAUSE);
    const named = /; try (\w+) or (\w+)/.exec(stderr)?.slice(1);
    assert.deepEqual(new Set(named), new Set([leader.name, healthy.name]));
  });

  await t.test("kvorumctl reports that refusal too, unless it has another endpoint", async () => {
    const save = ["snapshot", "save", join(cluster.dir, "other.db")];
    assert.match((await kvorumctl(stalled.endpoint).run(save)).stderr, CAUSE);
    await kvorumctl(`${stalled.endpoint},${healthy.endpoint}`).out(...save);
  });

  await t.test("it serves again after the stall", async () => {
    rmSync(stallFile);
    await stalled.waitForLog("serving all clients again");
    await only.out("put", "key", "after");
    assert.equal(await only.out("get", "key", "--print-value-only"), "after\n");
    await waitFor(() => pinnedWatch.output().includes("after"), "the watch on its endpoint");
    await waitFor(async () => (await checkHealth()) === ServingStatus.SERVING, "a serving member");
  });
});

test("a single member with a full disk saves every acknowledged write", { skip }, async (t) => {
  const disk = SmallDisk.create(200);
  if (typeof disk === "string") return t.skip(disk);
  const cluster = await Cluster.create({ size: 1 });
  t.after(() => cluster.dispose());
  cluster.member(0).flags["data-dir"] = join(disk.dir, "data");
  await cluster.startAll();
  const load = Writer.to(cluster, { concurrency: 4, valueBytes: 4000 });
  t.after(() => load.stop());
  await load.waitForPuts(200);
  disk.fill();
  // The member frees a reserve, which a runaway log would take too.
  const filler = setInterval(() => disk.fill(), 10);
  t.after(() => clearInterval(filler));
  await waitFor(
    () => load.failures.some((error) => error.includes("space exceeded")),
    "a refused put",
  );
  await load.stop();

  for (const ctl of [etcdctl(cluster.endpoints), kvorumctl(cluster.endpoints)]) {
    const file = join(cluster.dir, `${ctl.name}.db`);
    await ctl.out("snapshot", "save", file);
    const restored = await Cluster.create({ size: 1 });
    t.after(() => restored.dispose());
    const { flags } = restored.member(0);
    const names = ["name", "data-dir", "initial-cluster", "initial-advertise-peer-urls"];
    await kvorumctl(restored.endpoints).out(
      "snapshot",
      "restore",
      file,
      ...names.map((name) => `--${name}=${flags[name]}`),
    );
    await restored.startAll();
    await load.verify({ client: connect(t, restored) });
  }
});
