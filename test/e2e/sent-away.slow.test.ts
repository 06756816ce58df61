/** Clients that a member sends away lose nothing: quiet watches and waiting campaigns resume, and streamed lists move. */
import assert from "node:assert/strict";
import { rmSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { connect, startCluster, text } from "../client/connect.ts";
import { runInBackground } from "../ctl/background.ts";
import { Ctl, kvorumctl } from "../harness/ctl.ts";
import { goTools } from "../harness/go-tools.ts";
import { serverKind } from "../harness/server-kind.ts";
import { STALLED_DISK_COMMAND } from "../harness/stalled-disk.ts";
import { waitFor } from "../harness/wait-for.ts";

const tools = await goTools("etcdctl");
const skip = serverKind() === "etcd" ? "etcd does not guarantee this" : tools.skip;

function etcdctl(endpoints: string): Ctl {
  assert.ok(tools.skip === false);
  return new Ctl("etcdctl", [tools.path.etcdctl], endpoints);
}

test("clients of one member survive its stall and its restart", { skip }, async (t) => {
  const cluster = await startCluster(t, { size: 3, command: STALLED_DISK_COMMAND });
  const leader = await cluster.leader();
  const member = cluster.members.find((each) => each !== leader)!;
  const { kv } = connect(t, cluster, { endpoints: [leader.endpoint] });
  const local = connect(t, cluster, { endpoints: [member.endpoint] });
  const start = (ctl: Ctl, ...args: string[]) => {
    const command = runInBackground(ctl, ...args);
    t.after(() => command.interrupt("SIGKILL"));
    return command;
  };
  const compact = async () => {
    await kv.put({ key: "other" });
    await kv.put({ key: "other" });
    const { revision } = (await kv.put({ key: "other" })).header!;
    await kv.compact({ revision });
  };

  const active = start(etcdctl(leader.endpoint), "elect", "job", "active");
  await waitFor(() => active.output().includes("active"), "a leader");
  const ctls = [etcdctl(member.endpoint), kvorumctl(member.endpoint)];
  const standbys = ctls.map((ctl) => start(ctl, "elect", "job", "standby"));
  const countCandidates = async () => (await kv.range({ key: "job/", rangeEnd: "job0" })).count;
  await waitFor(async () => (await countCandidates()) === 3, "the standbys");

  const watches = ctls.map((ctl) => start(ctl, "watch", "key", "--rev=1"));
  let seen = "";
  void (async () => {
    const watcher = local.watch({ key: "key", startRevision: 1 });
    for await (const event of watcher.events()) seen += `${text(event.kv?.value)}\n`;
  })().catch((error: unknown) => (seen += String(error)));
  const outputs = [...watches.map(({ output }) => output), () => seen];
  const values: string[] = [];
  const expectEvent = async (value: string) => {
    values.push(value);
    await kv.put({ key: "key", value });
    for (const output of outputs) {
      await waitFor(() => output().includes(value), `${value} in each watch`);
      assert.deepEqual(output().match(/^value-.*/gm), values);
    }
    assert.equal(await countCandidates(), 3);
    // A standby that has yet to reconnect would be behind the next compaction.
    const countWatchers = async () => {
      const metrics = await (await fetch(`${member.clientUrl}/metrics`)).text();
      return Number(/^etcd_debugging_mvcc_watcher_total (\d+)/m.exec(metrics)![1]);
    };
    const expected = outputs.length + standbys.length;
    await waitFor(async () => (await countWatchers()) >= expected, "the standbys' watchers");
  };
  await expectEvent("value-first");

  await t.test("a stall, with compactions before and during it", async () => {
    await compact();
    await local.kv.range({ key: "key" });
    const stallFile = `${member.dataDir}.hangs`;
    writeFileSync(stallFile, "");
    await kv.put({ key: "other" });
    await member.waitForLog("sending clients to other members");
    await compact();
    for (let listed = 0; listed < 12;) {
      const list = ["get", "key", "--stream", "--print-value-only"];
      const { stdout, stderr } = await etcdctl(cluster.endpoints).run(list);
      // A new process is refused twice if it has not connected to another member yet.
      if (stderr.includes("the connection is draining")) continue;
      assert.equal(stdout, "value-first\n", stderr);
      listed++;
    }
    rmSync(stallFile);
    await member.waitForLog("serving all clients again");
    await expectEvent("value-after-stall");
  });

  await t.test("a graceful restart", async () => {
    await compact();
    await local.kv.range({ key: "key" });
    await member.stop();
    await member.start();
    await expectEvent("value-after-restart");
  });

  await t.test("a kill of their connections", async () => {
    await compact();
    await local.kv.range({ key: "key" });
    await kvorumctl(member.endpoint).out("client", "kill", "address", "127.0.0.1", "--yes");
    await expectEvent("value-after-kill");
  });

  await t.test("the standbys are elected in turn", async () => {
    await active.interrupt();
    while (standbys.length > 0) {
      const findElected = () => standbys.findIndex(({ output }) => output().includes("standby"));
      await waitFor(() => findElected() >= 0, "the next leader");
      await standbys.splice(findElected(), 1)[0]!.interrupt();
    }
  });
});
