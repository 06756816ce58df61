/** Tests what a cluster serves to a certificate that names no user. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { LeaseGrantRequest, PutRequest } from "@kvorum/proto";
import { addAdmin, logIn, type SimCluster, SimWorld } from "../../testing/sim/sim-cluster.ts";

const FLAGS = { settings: { usesCertificates: true } };
const DENIED = /permission denied/;

const grant = (ID: bigint): LeaseGrantRequest => LeaseGrantRequest.create({ ID, TTL: 600 });

async function enableAuth({ api }: SimCluster) {
  await addAdmin(api, "root", "pw");
  await api.changeAuth("authEnable", {});
  const probe = api.withCredentials({ token: undefined, certificateName: "probe" });
  return { root: await logIn(api, "root", "pw"), probe };
}

test("every member applies its grants and revocations, unless the lease has keys by then", () =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster(FLAGS, FLAGS, FLAGS);
    const { root, probe } = await enableAuth(cluster);
    for (const id of [1n, 2n]) await probe.leaseGrant(grant(id));
    const put = root.put(PutRequest.create({ key: Buffer.from("a"), lease: 1n }));
    await assert.rejects(async () => probe.leaseRevoke({ ID: 1n }), DENIED);
    await put;
    await probe.leaseRevoke({ ID: 2n });
    const { index } = cluster.machines[0]!.member!.core.state.applied;
    for (const { member } of cluster.machines) {
      const { state } = member!.core;
      await world.waitFor("the entries", () => state.applied.index >= index);
      assert.deepEqual([state.lessor.has(1n), state.lessor.has(2n)], [true, false]);
      assert.deepEqual(state.cluster.neededCapabilities, ["non-user-requests"]);
    }
  }));
