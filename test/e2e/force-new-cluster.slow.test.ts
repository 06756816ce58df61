/**
 * Two of three members are lost permanently. The last one continues alone with all its data and accepts new members.
 * The lost members cannot rejoin.
 */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { serverKind } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";

test("the last member continues with --force-new-cluster, and the old members cannot rejoin", async () => {
  const cluster = await Cluster.start({ size: 3, flags: { "strict-reconfig-check": "false" } });
  after(() => cluster.dispose());
  const [last, second] = [cluster.member(0), cluster.member(1)];
  const client = cluster.clientOf(last);
  const admin = client.cluster;
  await admin.memberAdd({ peerURLs: ["http://127.0.0.1:1"], isLearner: true });
  for (let i = 0; i < 20; i++) await client.put(`key/${i}`).value("kept");
  await Promise.all(cluster.members.map((member) => member.kill()));

  last.flags["force-new-cluster"] = "true";
  await last.start();
  const { members } = await admin.memberList({});
  assert.deepEqual(
    members.map(({ name }) => name),
    [last.name],
  );
  assert.equal(await client.getAll().prefix("key/").count(), 20);
  await client.put("alone").value("1");

  // A second start with the same flag finds no member to remove.
  await last.stop();
  await last.start();
  assert.ok(!last.hasLogged("forced a new single-member cluster"));

  // With etcd, a removed member that comes back keeps requesting votes without success.
  second.spawn();
  if (serverKind() === "kvorum") await second.exited();
  const joined = await cluster.newMember("joined");
  await admin.memberAdd({ peerURLs: [joined.peerUrl] });
  joined.flags["initial-cluster"] = `${last.name}=${last.peerUrl},joined=${joined.peerUrl}`;
  joined.flags["initial-cluster-state"] = "existing";
  await joined.start();
  const found = await waitFor(
    () => cluster.clientOf(joined).get("alone").string(),
    "the new member to serve the key",
  );
  assert.equal(found, "1");

  // The flag is still set. With etcd it would remove the new member.
  if (serverKind() !== "kvorum") return;
  await last.stop();
  await last.start();
  const { members: finalMembers } = await admin.memberList({});
  assert.deepEqual(finalMembers.map(({ name }) => name).sort(), ["joined", last.name].sort());
  const { stdout } = await kvorumctl(last.endpoint).run(["status"]);
  assert.match(stdout, /ignored\s+--force-new-cluster/);
});
