import assert from "node:assert/strict";
import { test } from "node:test";
import { PutRequest } from "@kvorum/proto";
import { MEMBER } from "../../store/auth/caller.ts";
import { addAdmin, logIn, put, SimWorld } from "../../testing/sim/sim-cluster.ts";
import type { SimMember } from "../../testing/sim/sim-member.ts";

/** Keeps a member from applying entries, as a long apply does, until the result is called. */
function holdApply({ member }: SimMember): () => void {
  const queue = member!.core.applyQueue;
  const push = queue.push.bind(queue);
  const held: Parameters<typeof push>[] = [];
  queue.push = (...batch) => void held.push(batch);
  return () => {
    queue.push = push;
    for (const batch of held) push(...batch);
  };
}

async function setUp(world: SimWorld) {
  const flags = { settings: { snapshotCount: 10_000, catchupEntries: 5_000 } };
  const { machines } = await world.startCluster(flags, flags, flags);
  const leader = machines.find(({ member }) => member!.isLeader)!;
  const [follower, other] = machines.filter((machine) => machine !== leader);
  return { machines, leader, follower: follower!, other: other! };
}

test("renewals reflect grants and revocations that the leader has not applied", () =>
  SimWorld.run(async (world) => {
    const { leader, follower } = await setUp(world);
    const api = follower.api!;
    await api.leaseGrant({ ID: 1n, TTL: 2 });
    await api.leaseGrant({ ID: 2n, TTL: 60 });

    // A grant and a revocation commit while the leader applies nothing.
    const release = holdApply(leader);
    await api.leaseGrant({ ID: 3n, TTL: 30 });
    await api.leaseRevoke({ ID: 2n });

    // Renewals continue for longer than the shortest TTL.
    for (let round = 0; round < 8; round++) {
      for (const via of [api, leader.api!]) {
        assert.equal(await via.leaseRenew(1n), 2);
        assert.equal(await via.leaseRenew(3n), 30);
        await assert.rejects(async () => via.leaseRenew(2n), /lease not found/);
        await assert.rejects(async () => via.leaseRenew(4n), /lease not found/);
      }
      await world.clock.sleep(600);
    }

    // The leader catches up, and no renewed lease has expired.
    release();
    assert.equal((await api.leaseLeases()).leases.length, 2);
  }));

test("a client logs in and renews on any member while none applies entries", () =>
  SimWorld.run(async (world) => {
    const { machines, follower, other } = await setUp(world);
    const api = follower.api!;
    await api.leaseGrant({ ID: 1n, TTL: 60 });
    await addAdmin(api, "root", "secret");
    await api.changeAuth("authEnable", {});
    await world.clock.sleep(500);
    machines.forEach(holdApply);
    const { token } = await api.authenticate({ name: "root", password: "secret" });
    const client = other.api!.withCredentials({ token, certificateName: undefined });
    await client.verifyCredentials();
    assert.equal(await client.leaseRenew(1n), 60);
  }));

test("a login waits for a password change that is committed but not applied", () =>
  SimWorld.run(async (world) => {
    const { leader, follower } = await setUp(world);
    await addAdmin(leader.api!, "root", "old");
    await leader.api!.changeAuth("authEnable", {});
    const root = await logIn(leader.api!, "root", "old");
    await world.clock.sleep(500);
    world.clock.setTimer(1_000, holdApply(follower));
    const change = { name: "root", password: "new", hashedPassword: "" };
    await root.changeAuth("authUserChangePassword", change);
    await assert.rejects(logIn(follower.api!, "root", "old"), /authentication failed/);
  }));

test("a renewal clears a checkpoint through the log, even one that is not applied yet", () =>
  SimWorld.run(async (world) => {
    const { leader, follower } = await setUp(world);
    const { core } = follower.member!;
    await follower.api!.leaseGrant({ ID: 1n, TTL: 1000 });
    holdApply(leader);
    const checkpoints = [{ ID: 1n, remainingTTL: 5 }];
    await core.proposals.submit("leaseCheckpoint", { checkpoints }, MEMBER);
    assert.equal(await leader.api!.leaseRenew(1n), 1000);
    await core.reads.wait();
    assert.equal(core.state.lessor.hasCheckpoint(1n), false);
  }));

test("a member that has stopped applying fails its health check", () =>
  SimWorld.run(async (world) => {
    const { leader, follower } = await setUp(world);
    holdApply(follower);
    await put(leader.api!, "key", "value");
    await assert.rejects(follower.api!.checkLinearizable(), /too long/);
    assert.equal(follower.member!.health.faults[0]?.kind, "applyStalled");
    let steps = 0;
    Object.defineProperty(follower.member!.core.applyQueue, "progress", { get: () => ++steps });
    await follower.api!.checkLinearizable();
    await world.clock.sleep(200);
    assert.deepEqual(follower.member!.health.faults, []);
  }));

test("a follower lists many leases and keys, and they all expire soon after their TTL", () =>
  SimWorld.run(async (world) => {
    const { leader, follower } = await setUp(world);
    const api = follower.api!;
    const ids = Array.from({ length: 600 }, (_none, i) => BigInt(i + 1));
    await Promise.all(ids.map(async (ID) => api.leaseGrant({ ID, TTL: 3 })));
    const keys = ids.map((id) => Buffer.from(`k${id}`));
    await Promise.all(keys.map(async (key) => api.put(PutRequest.create({ key, lease: 1n }))));
    const listed = await api.leaseTimeToLive({ ID: 1n, keys: true });
    assert.deepEqual(
      listed.keys,
      keys.toSorted((a, b) => a.compare(b)),
    );
    assert.deepEqual(
      (await api.leaseLeases()).leases.map(({ ID }) => ID),
      ids,
    );
    await world.clock.sleep(4_000);
    assert.equal(leader.member!.core.state.lessor.size, 0);
  }));
