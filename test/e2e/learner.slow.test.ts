/**
 * Simulates a disk replacement: a member is removed, wiped, and re-added as a learner while writes continue. The
 * entries that it needs are compacted, so it catches up from a snapshot. It is then promoted and takes over.
 */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { waitFor } from "../harness/wait-for.ts";
import { Writer } from "../harness/writer.ts";

test("a wiped member rejoins as a learner via snapshot and is promoted", async () => {
  const flags = { "snapshot-count": "50", "snapshot-catchup-entries": "20" };
  const cluster = await Cluster.start({ size: 3, flags });
  after(() => cluster.dispose());
  const leader = await cluster.leader();
  const victim = cluster.members.find((member) => member !== leader);
  assert.ok(victim);
  const { cluster: admin } = cluster.clientOf(leader);
  const load = Writer.to(cluster, { concurrency: 4 });
  try {
    await load.waitForPuts(300, "before the loss");
    const { id } = await cluster.statusOf(victim);
    await victim.kill();
    victim.wipe();
    await admin.memberRemove({ ID: id });
    await load.waitForPuts(200, "with two members");

    // After the removal, it takes a while until the remaining members count as healthy.
    const added = await waitFor(
      () => admin.memberAdd({ peerURLs: [victim.peerUrl], isLearner: true }),
      "the learner to be added",
    );
    const initialCluster = cluster.members.map((member) => `${member.name}=${member.peerUrl}`);
    victim.flags["initial-cluster"] = initialCluster.join(",");
    victim.flags["initial-cluster-state"] = "existing";
    await victim.start();
    await load.waitForPuts(100, "with a learner");
    assert.ok(victim.hasLogged("applied snapshot"), "the learner caught up without a snapshot");

    const learner = added.member.ID;
    await waitFor(() => admin.memberPromote({ ID: learner }), "the learner to be promoted");
    await load.waitForPuts(100, "with three members again");
  } finally {
    await load.stop();
  }

  // With the old leader dead, the new voter is needed for a quorum.
  await leader.kill();
  await waitFor(
    () => cluster.clientOf(victim).put("last").value("word"),
    "a put committed by two members",
  );
  const found = new Set(await cluster.clientOf(victim).getAll().prefix("load/").keys());
  const missing = load.acknowledged.filter((key) => !found.has(key));
  assert.deepEqual(missing, [], "acknowledged puts are missing on the new member");
  assert.equal(new Set((await cluster.hashes()).values()).size, 1, "members disagree");
});
