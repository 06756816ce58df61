/** Misconfiguring one member must not bring down another. A member that has to stop explains what to do. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { Cluster as ClusterService, KV } from "@kvorum/proto";
import { createClient } from "@kvorum/client";
import { Cluster } from "../harness/cluster.ts";
import type { Member } from "../harness/member.ts";
import { serverKind } from "../harness/server-kind.ts";

const skip = serverKind() === "kvorum" ? false : "etcd logs different messages";

/** Starts the member and expects it to exit on its own, with all these messages in its log. */
async function assertExitsWith(member: Member, ...messages: string[]): Promise<void> {
  member.spawn();
  await member.exited();
  for (const text of messages) {
    assert.ok(member.hasLogged(text), `"${text}" was not logged:\n${member.logTail()}`);
  }
}

test("adding a peer URL that points to another cluster does not stop any member", {
  skip,
}, async () => {
  const cluster = await Cluster.start({ size: 1 });
  after(() => cluster.dispose());
  const other = await Cluster.start({ size: 1 });
  after(() => other.dispose());
  const member = cluster.member(0);
  const client = createClient({ endpoints: [member.endpoint] });
  after(() => client.close());
  const key = Buffer.from("kept");
  const put = (value: string): Promise<unknown> =>
    client.call(KV.put, { key, value: Buffer.from(value) });
  await put("1");
  await client.call(ClusterService.memberAdd, { peerURLs: [other.member(0).peerUrl] });
  await member.waitForLog("a new member's URL points to another cluster");
  // One member of two is no quorum. The error depends on whether it was still the leader when the put arrived.
  await assert.rejects(put("2"), /etcdserver: (no leader|request timed out)/);
  const { kvs } = await client.call(KV.range, { key, serializable: true });
  assert.equal(Buffer.from(kvs[0]?.value ?? []).toString(), "1");

  member.flags["force-new-cluster"] = "true";
  await member.stop();
  await member.start();
  await put("3");
});

test("a member that has lost its data and a removed member both explain what to do", {
  skip,
}, async () => {
  const cluster = await Cluster.start({ size: 3, flags: { "strict-reconfig-check": "false" } });
  after(() => cluster.dispose());
  const [first, , victim] = cluster.members;
  assert.ok(first && victim);
  const admin = cluster.clientOf(first).cluster;
  const { id } = await cluster.statusOf(victim);
  const hex = BigInt(id).toString(16);
  await victim.kill();
  victim.wipe();
  victim.flags["initial-cluster-state"] = "existing";
  const add = `kvorumctl member add ${victim.name} --peer-urls=${victim.peerUrl}`;
  await assertExitsWith(victim, `kvorumctl member remove ${hex}`, add, victim.dataDir);

  // Follow the advice in the log.
  await admin.memberRemove({ ID: id });
  const added = await admin.memberAdd({ peerURLs: [victim.peerUrl] });
  await victim.start();

  await victim.kill();
  await admin.memberRemove({ ID: added.member.ID });
  await assertExitsWith(victim, "this member was removed from the cluster", victim.dataDir);
});

test("members that bootstrap again without data do not form a cluster with the member that kept its data", {
  skip,
}, async () => {
  const cluster = await Cluster.start({ size: 3 });
  after(() => cluster.dispose());
  const [intactMember, ...others] = cluster.members;
  assert.ok(intactMember);
  for (let i = 0; i < 10; i++) await cluster.clientOf(intactMember).put(`old/${i}`).value("1");
  await Promise.all(cluster.members.map((member) => member.kill()));
  // Two members have lost their volumes. They start before the third, with their original flags.
  for (const other of others) {
    other.wipe();
    other.spawn();
  }
  await Promise.all(others.map((other) => other.ready()));
  intactMember.spawn();
  await intactMember.waitForLog("bootstrapped again without the existing data");
  const [other] = others;
  assert.ok(other);
  // The new cluster's log grows longer than that of the member that kept its data.
  for (let i = 0; i < 30; i++) await cluster.clientOf(other).put(`new/${i}`).value("1");

  await Promise.all(others.map((member) => member.kill()));
  intactMember.flags["force-new-cluster"] = "true";
  await intactMember.stop();
  await intactMember.start();
  const keys = await cluster.clientOf(intactMember).getAll().keys();
  assert.deepEqual(
    keys.sort(),
    Array.from({ length: 10 }, (_, i) => `old/${i}`),
  );
});

test("a member started with --force-new-cluster does not stop the others", { skip }, async () => {
  const cluster = await Cluster.start({ size: 3 });
  after(() => cluster.dispose());
  const leader = await cluster.leader();
  const [forced, other] = cluster.members.filter((member) => member !== leader);
  assert.ok(forced && other);
  await forced.kill();
  // The paused members do not respond, as in a network partition.
  for (const member of [leader, other]) member.pause();
  forced.flags["force-new-cluster"] = "true";
  await forced.start();
  for (const member of [leader, other]) member.resume();
  await leader.waitForLog("reports that this member was removed, but its cluster is healthy");
  await cluster.clientOf(other).put("still").value("1");
  assert.equal(await cluster.clientOf(leader).get("still").string(), "1");
});
