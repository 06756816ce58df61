/** The life of a read replica: invited, used, lost, replaced, and finally the survivor of a rescue. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, test } from "node:test";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { type Ctl, kvorumctl } from "../harness/ctl.ts";
import type { Member } from "../harness/member.ts";
import { waitFor } from "../harness/wait-for.ts";
import { joinError, memberFromCommand } from "./invitation-helpers.ts";

interface Replica {
  readonly daemon: Member;
  readonly url: string;
  readonly dataDir: string;
}

async function startReplica(admin: Ctl, line: string): Promise<Replica> {
  const dir = makeTempDir("replica");
  const daemon = memberFromCommand(line, dir);
  after(() => (daemon.running ? daemon.kill() : undefined));
  daemon.spawn();
  const waited = JSON.parse(await admin.out("member", "wait", "r1", "-o", "json")) as {
    clientUrls: [string];
    isReadReplica?: boolean;
  };
  assert.equal(waited.isReadReplica, true);
  return { daemon, url: waited.clientUrls[0], dataDir: join(dir, "r1.etcd") };
}

async function checkServes(url: string): Promise<void> {
  const ctl = kvorumctl(url);
  await ctl.out("put", "k", "v");
  assert.equal(await ctl.out("get", "k"), "k\nv\n");
  assert.match(await ctl.out("lock", "mutex", "echo", "held"), /held/);
  assert.match(await ctl.out("history", "k"), /\bv\b/);
  assert.match(await ctl.out("status"), /^r1 +replica +ok/m);
  assert.doesNotMatch((await ctl.run(["doctor"])).stdout, /learner|--read-replica/);
  assert.match(await ctl.out("endpoint", "status", "-o", "json"), /"isReadReplica": ?true/);
  assert.doesNotMatch(await ctl.out("member", "list", "-w", "json"), /replica/i);
  const post = (path: string, body: string) => fetch(url + path, { method: "POST", body });
  assert.match(await (await post("/v3/kv/range", '{"key":"aw=="}')).text(), /"value":"dg=="/);
  const headers = { "content-type": "application/x-www-form-urlencoded" };
  assert.equal(
    (await fetch(`${url}/v2/keys/a`, { method: "PUT", body: "value=1", headers })).ok,
    true,
  );
  for (const path of ["/readyz", "/health"]) assert.equal((await fetch(url + path)).status, 200);
  assert.match(await (await fetch(`${url}/metrics`)).text(), /^kvorum_server_is_read_replica 1$/m);
}

test("a read replica serves clients, is replaced by a replica, and survives the voters", async () => {
  const cluster = await Cluster.start({ size: 1, flags: { "enable-v2": "true" } });
  after(() => cluster.dispose());
  const [voter] = cluster.members as [Member];
  const admin = kvorumctl(voter.clientUrl);
  assert.match(await joinError("kvorum --read-replica"), /a read replica cannot bootstrap/);
  const first = await startReplica(
    admin,
    await admin.out("member", "invite", "--name=r1", "--read-replica"),
  );
  await checkServes(first.url);
  assert.match((await admin.run(["move-leader", "r1"])).stderr, /a read replica cannot lead/);

  await first.daemon.kill();
  const isReported = async () =>
    /quorum is\s+unaffected/.test((await admin.run(["status"])).stdout);
  await waitFor(isReported, "status to report the replica", { timeoutMs: 60_000 });
  const plan = await admin.out("member", "replace", "r1", "--no-wait", "-o", "json");
  const second = await startReplica(admin, (JSON.parse(plan) as { command: string }).command);
  assert.match(await admin.out("member", "replace", "r1"), /is a running read replica/);
  const added = await admin.out(
    "member",
    "add",
    "r2",
    "--read-replica",
    "--peer-urls=http://127.0.0.1:1",
  );
  assert.match(added, /added as read replica[^]*ETCD_READ_REPLICA="true"/);
  const ctl = kvorumctl(second.url);
  await ctl.out("put", "k", "last");

  await voter.kill();
  const isUnready = async () =>
    /NO LEADER/.test(await (await fetch(`${second.url}/health`)).text());
  await waitFor(isUnready, "the replica to lose its leader", { timeoutMs: 60_000 });
  await second.daemon.kill();
  const report = await ctl.out("cluster", "rescue", second.dataDir, "--yes");
  assert.match(
    report,
    /may be missing[^]*r1 is a read replica, and becomes a voter[^]*not compared/,
  );
  second.daemon.spawn();
  await waitFor(() => ctl.out("put", "after", "rescue"), "the rescued member", {
    timeoutMs: 60_000,
  });
  assert.equal(await ctl.out("get", "k"), "k\nlast\n");
  assert.doesNotMatch(await ctl.out("member", "list", "-o", "json"), /isReadReplica/);
});
