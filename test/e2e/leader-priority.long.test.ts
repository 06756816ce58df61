/** Tests `--leader-priority`: the member with the highest priority is the leader whenever it is healthy. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { serverKind } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";

/** After a leader transfer, a member waits thirty election timeouts before the next one. */
const LONG_WAIT = { timeoutMs: 40_000 };
const skip = serverKind() === "etcd" && "etcd has no --leader-priority";

test("the highest-priority member becomes leader, and regains leadership after a restart", {
  skip,
}, async (t) => {
  const cluster = await Cluster.create({ size: 3, flags: { "election-timeout": "500" } });
  t.after(() => cluster.dispose());
  const preferred = cluster.member(1);
  preferred.flags["leader-priority"] = "1";
  cluster.member(2).flags["leader-priority"] = "-1";
  await cluster.startAll();
  const waitForPreferredLeader = (): Promise<boolean> =>
    waitFor(async () => (await cluster.leader()) === preferred, "the preferred leader", LONG_WAIT);
  await waitForPreferredLeader();

  await preferred.stop();
  assert.equal(
    await cluster.leader(),
    cluster.member(0),
    "the member with the next highest priority should lead",
  );
  await cluster.clientOf(cluster.member(0)).put("k").value("meanwhile");
  await preferred.start();
  await waitForPreferredLeader();
  assert.equal(await cluster.clientOf(preferred).get("k").string(), "meanwhile");
});
