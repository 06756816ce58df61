/** Tests which snapshots count as backups, and that the cluster remembers them. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { type Ctl, kvorumctl } from "../harness/ctl.ts";
import { freePorts } from "../harness/free-ports.ts";
import { goTools } from "../harness/go-tools.ts";
import { startCommand } from "../harness/run-command.ts";
import { waitFor } from "../harness/wait-for.ts";
import { readLastBackup } from "./last-backup.ts";

const tools = await goTools("etcd");

async function saveSilently(ctl: Ctl, { dir }: Cluster): Promise<void> {
  const { code, stderr } = await ctl.run(["snapshot", "save", join(dir, "a.db"), "--quiet"]);
  assert.deepEqual([code, stderr], [0, ""]);
}

test("a member that was down learns of a backup after its source is lost", async (t) => {
  const cluster = await Cluster.start({ size: 3 });
  t.after(() => cluster.dispose());
  const [source, witness, absent] = [cluster.member(0), cluster.member(1), cluster.member(2)];
  await absent.stop();
  await cluster.leader();
  await saveSilently(kvorumctl(source.endpoint), cluster);
  const time = await waitFor(() => readLastBackup(witness), "the announcement");
  await source.kill();
  await absent.start();
  assert.equal(await waitFor(() => readLastBackup(absent), "the announcement"), time);
});

test("only a stored snapshot counts behind etcd's gRPC proxy", { skip: tools.skip }, async (t) => {
  assert.ok(tools.skip === false);
  const cluster = await Cluster.start({ size: 1 });
  t.after(() => cluster.dispose());
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const flags = [`--endpoints=${cluster.endpoints}`, `--listen-addr=${address}`];
  const args = ["grpc-proxy", "start", ...flags, `--advertise-client-url=${address}`];
  const proxy = startCommand(tools.path.etcd, args);
  t.after(() => proxy.kill("SIGKILL"));
  const ctl = kvorumctl(address);
  await waitFor(() => ctl.out("put", "a", "1"), "the proxy");
  await assert.rejects(ctl.out("snapshot", "save", "/dev/full"), /no space left/);
  assert.equal(await readLastBackup(cluster.member(0)), 0);
  await saveSilently(ctl, cluster);
  assert.notEqual(await readLastBackup(cluster.member(0)), 0);
});

test("only root reports a backup, and only of the member's own cluster", async (t) => {
  const cluster = await Cluster.start({ size: 1 });
  t.after(() => cluster.dispose());
  const [member, ctl] = [cluster.member(0), kvorumctl(cluster.endpoints)];
  const post = async (path: string, body: object, authorization = "") => {
    const request = { method: "POST", body: JSON.stringify(body), headers: { authorization } };
    return JSON.parse(await (await fetch(`${member.clientUrl}/v3/${path}`, request)).text());
  };
  const report = async (name: string, otherId?: string) => {
    const { token, header } = await post("auth/authenticate", { name, password: "p" });
    return post("maintenance/status", { backupClusterId: otherId ?? header.cluster_id }, token);
  };
  for (const line of ["user add root:p", "user add app:p", "auth enable"]) {
    await ctl.out(...line.split(" "));
  }
  assert.match((await report("app")).message, /permission denied/);
  await report("root", "7");
  assert.equal(await readLastBackup(member), 0);
  assert.equal((await report("root")).isBackupRecorded, true);
});
