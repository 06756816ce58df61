/** `member update` of all members, long before they are restarted with their new URLs. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { findCommand, waitForFinding } from "../ctl/advice/operator.ts";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { waitFor } from "../harness/wait-for.ts";
import { Writer } from "../harness/writer.ts";

test("the cluster serves through the updates and a power failure, and status says how to revert them", async (t) => {
  const cluster = await Cluster.start({ size: 3, kind: "kvorum" });
  t.after(() => cluster.dispose());
  const ctl = kvorumctl(cluster.endpoints);
  const writer = Writer.to(cluster, { intervalMs: 10 });
  t.after(() => writer.stop());
  for (const { name, peerPort } of cluster.members) {
    await ctl.out("member", "update", name, `--peer-urls=https://127.0.0.1:${peerPort}`);
    await writer.waitForPuts(5);
  }
  await Promise.all(cluster.members.map((member) => member.kill()));
  await cluster.startAll();
  await writer.waitForPuts(5);
  assert.match(await ctl.out("member", "ok-to-stop", "m0", "--wait"), /m0/);
  for (let left = cluster.members.length; left > 0; left--) {
    const output = await waitForFinding(
      ctl,
      /is reached at http:\S+ but not at its listed URL https:/,
    );
    await ctl.out(...(await findCommand(output, "kvorumctl member update")).slice(1));
  }
  await waitFor(() => ctl.out("status"), "a healthy cluster");
  await writer.verify();
});
