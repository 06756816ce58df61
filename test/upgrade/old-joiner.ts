/** Adds a member of an old release to a cluster whose log contains requests that it does not support. */
import assert from "node:assert/strict";
import { createClient } from "@kvorum/client";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { waitFor } from "../harness/wait-for.ts";

export interface OldJoinerOptions {
  readonly from: readonly string[];
  readonly to: readonly string[];
}

/** Rejects if the member participates before its upgrade, or lacks data after it. */
export async function addOldJoiner({ from, to }: OldJoinerOptions): Promise<void> {
  const cluster = await Cluster.start({ size: 1, command: to });
  const leader = cluster.member(0);
  const client = createClient({ endpoints: [leader.endpoint], commandTimeoutMs: 15_000 });
  try {
    await client.cluster.changeSettings({ set: { "max-txn-ops": "200" } });
    const joiner = await cluster.newMember("late");
    const { member } = await client.cluster.memberAdd({
      peerURLs: [joiner.peerUrl],
      isLearner: true,
    });
    joiner.flags["initial-cluster"] = cluster.members
      .map(({ name, peerUrl }) => `${name}=${peerUrl}`)
      .join(",");
    joiner.flags["initial-cluster-state"] = "existing";
    joiner.command = from;
    joiner.spawn();
    await leader.waitForLog(
      "rejected a member whose release does not support all entries in the log",
    );
    await joiner.waitForLog("peer refused the stream with status 426");
    const { stdout } = await kvorumctl(leader.endpoint).run(["status"]);
    assert.match(stdout, /runs Kvorum 0\.1\.0, so the other members reject it/);
    await joiner.stop();
    joiner.command = to;
    await joiner.start();
    await client.cluster.memberPromote(member?.ID ?? 0n);
    // The joiner responds only once it has applied its own promotion.
    await waitFor(async () => {
      const { settings } = await client.cluster.settings({ endpoint: joiner.endpoint });
      return settings.some(({ name, cluster: value }) => name === "max-txn-ops" && value === "200");
    }, "the joiner to serve the settings");
  } catch (error) {
    console.error(cluster.logs(15));
    throw error;
  } finally {
    client.close();
    await cluster.dispose();
  }
}
