import assert from "node:assert/strict";
import { test } from "node:test";
import { EtcdErrors, InvitationCreateRequest, JoinRequest, RangeRequest } from "@kvorum/proto";
import { parseJoinToken } from "../../base/lib/join-token.ts";
import { Prng } from "../../base/lib/testing/prng.ts";
import { randomSettings } from "../../testing/sim/cluster-config.ts";
import { get, put, type SimCluster, SimWorld } from "../../testing/sim/sim-cluster.ts";
import type { SimMember } from "../../testing/sim/sim-member.ts";

const FLAGS = randomSettings(new Prng(1)).flags;
const WITH_FLAG = { settings: { flags: { ...FLAGS, "read-replica": true } } };
const OPEN = { isOpen: true, prepareFiles: () => Promise.resolve(() => Promise.resolve([])) };
/** Longer than the time for which the voters must be connected before a learner is added. */
const SETTLE_MS = 6_000;

function isolate({ machines, network }: SimCluster, victim: SimMember): void {
  for (const other of machines.filter((machine) => machine !== victim)) {
    network.disconnect(victim.api!.id, other.api!.id);
    network.disconnect(other.api!.id, victim.api!.id);
  }
}

test("a partitioned replica loses its leader and serves no linearizable read", () =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster({});
    const replica = await cluster.addLearner("replica");
    const learner = await cluster.addLearner("learner");
    assert.deepEqual([replica.api!.isLearner, learner.api!.isLearner], [false, true]);
    await put(replica.api!, "k", "forwarded");
    assert.equal(await get(replica.api!, "k"), "forwarded");
    let isLost = false;
    replica.api!.onLeaderLost(() => (isLost = true));
    isolate(cluster, replica);
    isolate(cluster, learner);
    await put(cluster.api, "k", "new");
    await assert.rejects(get(replica.api!, "k"), { message: EtcdErrors.timeout.message });
    await world.waitFor("the loss of the leader", () => isLost);
    assert.deepEqual([replica.api!.leaderId, learner.api!.leaderId], [0n, cluster.api.id]);
    const stale = await replica.api!.range(
      RangeRequest.create({ key: Buffer.from("k"), serializable: true }),
    );
    assert.equal(Buffer.from(stale.kvs[0]!.value).toString(), "forwarded");
    cluster.network.heal();
    assert.equal(await get(replica.api!, "k"), "new");
  }));

test("replicas can be added while a voter is down, and a dead one blocks no change", () =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster({}, {}, {});
    (await cluster.addLearner("replica")).crash();
    await world.clock.sleep(SETTLE_MS);
    const learner = await cluster.addLearner("learner");
    await world.clock.sleep(SETTLE_MS);
    const { membership } = cluster.leader;
    await membership.memberPromote(learner.api!.id);
    await world.clock.sleep(SETTLE_MS);
    await membership.memberRemove(learner.api!.id);
    const follower = cluster.machines.slice(1, 3).find(({ member }) => !member!.isLeader)!;
    follower.crash();
    await world.clock.sleep(SETTLE_MS);
    await assert.rejects(membership.memberAdd(["http://x:1"], false), {
      message: EtcdErrors.unhealthy.message,
    });
    const { member } = await membership.addReadReplica(["http://x:1"]);
    assert.deepEqual([member.isLearner, member.isReadReplica], [true, true]);
  }));

test("only an operator makes a replica a voter, and a flag that contradicts the role is reported", () =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster({});
    const flagged = await cluster.addLearner("replica", {
      settings: { ...WITH_FLAG.settings, leaderPriority: 9 },
    });
    const unflagged = await cluster.addLearner("replica");
    const reported = () =>
      [flagged, unflagged].map(({ member }) => member!.featureDetails().readReplicaFlag);
    await world.clock.sleep(30_000);
    assert.deepEqual(reported(), [undefined, false]);
    assert.equal(cluster.api.leaderId, cluster.api.id);
    await assert.rejects(cluster.api.moveLeader(flagged.api!.id), {
      message: EtcdErrors.badLeaderTransferee.message,
    });
    await unflagged.api!.memberPromote(flagged.api!.id);
    await get(flagged.api!, "k");
    const { isLearner, isReadReplica } = flagged.api!.status();
    assert.deepEqual([isLearner, isReadReplica], [false, false]);
    assert.deepEqual(reported(), [true, false]);
  }));

test("a join must agree with the role of its invitation and of the member that was added for it", () =>
  SimWorld.run(async (world) => {
    const { api } = await world.startCluster({});
    const { service } = api.features.join;
    const issue = () =>
      Promise.resolve({
        secret: Uint8Array.of(1),
        caFingerprint: "",
        certificate: new Uint8Array(),
      });
    const { token } = await service.create(
      InvitationCreateRequest.create({ readReplica: true }),
      issue,
      api.getCaller,
    );
    const { invitation, secret, clusterId, isReadReplica } = parseJoinToken(token);
    assert.equal(isReadReplica, true);
    const request = (fields: Partial<JoinRequest>): JoinRequest =>
      JoinRequest.create({
        name: "r",
        peerUrls: ["http://r:1"],
        time: Math.floor(world.clock.wallMs()),
        ...fields,
      });
    const join = (fields: Partial<JoinRequest>) => service.admissions.join(request(fields), OPEN);
    const invited = { invitation, secret, clusterId };
    await join({ ...invited, readReplica: true });
    // A withdrawal reopens the invitation with the same restriction.
    await service.admissions.withdraw(request(invited), OPEN);
    await assert.rejects(join(invited), /admits only a read replica/);
    const { members, memberId } = await join({ ...invited, readReplica: true });
    assert.equal(members.find(({ ID }) => ID === memberId)?.isReadReplica, true);
    await api.memberAdd(["http://l:1"], true);
    await assert.rejects(
      join({ peerUrls: ["http://l:1"], readReplica: true }),
      /was added as a learner: join without/,
    );
  }));
