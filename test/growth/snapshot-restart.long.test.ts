import assert from "node:assert/strict";
import { test } from "node:test";
import { createSecureCluster } from "../harness/secure-cluster.ts";

/** An array of 80 MB stands in for a store that takes over a fifth of the heap. */
const SMALL_HEAP =
  "--max-old-space-size=256 --import=data:text/javascript,globalThis.ballast=Array(1e7).fill(0)";

test("a member with mTLS and auth restarts within its process to load a snapshot", async (t) => {
  const flags = { "snapshot-count": "5", "snapshot-catchup-entries": "2" };
  const { cluster, ctl } = await createSecureCluster({ size: 3, flags });
  t.after(() => cluster.dispose());
  await cluster.startAll();
  await ctl.out("user", "add", "root:secret");
  await ctl.out("auth", "enable");
  const lagging = cluster.member(2);
  await lagging.stop();
  for (let i = 1; i <= 30; i++) await ctl.out("put", "key", String(i));
  lagging.env["NODE_OPTIONS"] = SMALL_HEAP;
  await lagging.start();
  await lagging.waitForLog("restarting the member to load a snapshot");
  const report = await ctl.out("endpoint", "hashkv", "--cluster", "-w", "json");
  const hashes = (JSON.parse(report) as { HashKV: { hash: number } }[]).map(
    ({ HashKV }) => HashKV.hash,
  );
  assert.equal(hashes.length, 3, "every member reports a hash");
  assert.equal(new Set(hashes).size, 1, "the members agree");
  // The write now needs the restarted member for its quorum.
  await cluster.member(1).stop();
  await ctl.out("put", "key", "last");
});
