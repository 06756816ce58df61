/** A rescued member without the CA key needs a new CA, which the old members do not trust. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { waitFor } from "../harness/wait-for.ts";
import { ManagedCluster } from "./managed-cluster.ts";

test("the rescued side reports the old side, although that can no longer be fenced", async (t) => {
  const cluster = await ManagedCluster.start();
  t.after(() => cluster.stop());
  await cluster.out(
    "put",
    "key",
    "value",
    `--endpoints=${cluster.urls.get("m3")}`,
    "--context=kvorum",
  );
  await cluster.stop();
  assert.match(await cluster.out("cluster", "rescue", "m3", "--yes"), /cert rotate-ca/);
  const rescued = [`--endpoints=${cluster.urls.get("m3")}`, "--context=kvorum"];
  await cluster.startMember("m3");
  await cluster.out("cert", "rotate-ca", ...rescued);
  await cluster.stopMember("m3");
  // A shorter lifetime makes the member's certificate due, so that it moves to the new CA.
  await cluster.startMember("m3", "--member-cert-ttl=1h");
  const hasMoved = async (): Promise<boolean> => {
    const { stdout } = await cluster.ctl("endpoint", "status", "-w", "fields", ...rescued);
    return /peer server" : 0$/m.test(stdout);
  };
  await waitFor(hasMoved, "a certificate of the new CA");
  await Promise.all(["m1", "m2"].map((name) => cluster.startMember(name)));
  const findSplit = async () =>
    /split brain.*/s.exec((await cluster.ctl("status", ...rescued)).stdout)?.[0];
  assert.match(
    await waitFor(findSplit, "status to report the split"),
    /rescued from m3.*not\s+fenced/s,
  );
});
