/** Failover in a simulated cluster. Durations are simulated time. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { LeaseGrantRequest, RangeRequest } from "@kvorum/proto";
import { caseCount } from "../../testing/cases.ts";
import { get, put, type SimCluster, SimWorld } from "../../testing/sim/sim-cluster.ts";
import type { SimMember } from "../../testing/sim/sim-member.ts";

const ELECTION_TIMEOUT_MS = 1_000;

async function startCluster(world: SimWorld, size: number, preVote = true) {
  const flags = Array.from({ length: size }, () => ({ settings: { preVote } }));
  const cluster = await world.startCluster(...flags);
  return { cluster, ...getRoles(cluster) };
}

function getRoles({ machines }: SimCluster): { leader: SimMember; followers: SimMember[] } {
  const leader = machines.find(({ member }) => member?.isLeader)!;
  return { leader, followers: machines.filter((machine) => machine !== leader) };
}

async function getVersion({ api }: SimMember, key: string): Promise<number | undefined> {
  return (await api!.range(RangeRequest.create({ key: Buffer.from(key) }))).kvs[0]?.version;
}

const SETUPS = [
  [3, true],
  [3, false],
  [5, true],
] as const;

for (const [size, preVote] of SETUPS) {
  test(`requests in flight survive a killed leader: ${size} members, pre-vote ${preVote}`, () =>
    SimWorld.run(async (world) => {
      const { cluster } = await startCluster(world, size, preVote);
      // The delay decides whether the writes have reached the leader, the followers' logs, or a quorum.
      for (const delayMs of [0, 0.5, 1, 1.5, 2, 3]) {
        const { leader, followers } = getRoles(cluster);
        const startMs = world.time.nowMs;
        const writes = followers.map(({ api, name }) => put(api!, `${name}/${delayMs}`, "v"));
        const reads = followers.map(({ api }) => get(api!, "k"));
        await world.clock.sleep(delayMs);
        leader.kill();
        await Promise.all([...writes, ...reads]);
        for (const follower of followers) {
          assert.equal(await getVersion(follower, `${follower.name}/${delayMs}`), 1);
        }
        assert.ok(world.time.nowMs - startMs < ELECTION_TIMEOUT_MS / 4);
        leader.start();
        await world.whenReady(leader);
        await world.clock.sleep(ELECTION_TIMEOUT_MS / 2);
      }
    }));
}

for (const [size, preVote] of SETUPS.slice(0, caseCount(2, 3))) {
  test(`a flapping link does not depose the leader: ${size} members, pre-vote ${preVote}`, () =>
    SimWorld.run(async (world) => {
      const { cluster, leader, followers } = await startCluster(world, size, preVote);
      const { network } = cluster;
      const { id } = leader.api!;
      const term = leader.member!.core.node.term;
      let leaderChanges = 0;
      for (const { member } of cluster.machines) {
        member!.core.driver.onLeaderChange(() => leaderChanges++);
      }
      for (const { api } of followers) {
        for (let flap = 0; flap < 9; flap++) {
          const downMs = 20 + 50 * flap;
          if (flap % 3 !== 1) network.resetStream(id, api!.id, downMs);
          if (flap % 3 !== 2) network.resetStream(api!.id, id, downMs);
          await Promise.all([put(api!, "k", "v"), world.clock.sleep(downMs + 450)]);
        }
      }
      assert.equal(leaderChanges, 0);
      for (const { member } of cluster.machines) assert.equal(member!.core.node.term, term);
    }));
}

test("a read replica follows the failover of an idle cluster, and a lease keeps its TTL", () =>
  SimWorld.run(async (world) => {
    const { cluster, leader } = await startCluster(world, 3);
    // Members are added only once the voters have been connected for a while.
    await world.clock.sleep(6 * ELECTION_TIMEOUT_MS);
    const { api } = await cluster.addLearner("replica");
    const { ID } = await api!.leaseGrant(LeaseGrantRequest.create({ TTL: 3 }));
    await world.clock.sleep(2 * ELECTION_TIMEOUT_MS);
    const { id } = leader.api!;
    leader.kill();
    await world.clock.sleep(ELECTION_TIMEOUT_MS / 4);
    assert.ok(![id, 0n].includes(api!.leaderId));
    assert.ok((await api!.leaseTimeToLive({ ID, keys: false })).TTL >= 3);
  }));

test("a write that a live leader receives after it has been replaced is applied once", () =>
  SimWorld.run(async (world) => {
    const { leader, followers } = await startCluster(world, 3);
    leader.pause(4 * ELECTION_TIMEOUT_MS);
    await put(followers[0]!.api!, "k", "v");
    await world.clock.sleep(5 * ELECTION_TIMEOUT_MS);
    assert.equal(await getVersion(leader, "k"), 1);
  }));

test("writes that are forwarded during a leader transfer are applied once", () =>
  SimWorld.run(async (world) => {
    const { leader, followers } = await startCluster(world, 3);
    const transfer = leader.member!.transferLeadership();
    await Promise.all([transfer, ...followers.map(({ api }) => put(api!, "k", "v"))]);
    await world.clock.sleep(ELECTION_TIMEOUT_MS);
    assert.equal(await getVersion(leader, "k"), followers.length);
  }));

test("a leader that resigns stays until its successor has committed an entry", () =>
  SimWorld.run(async (world) => {
    const { cluster, leader } = await startCluster(world, 3);
    cluster.network.faults = { loss: 0, duplicate: 0, delayMinMs: 20, delayMeanMs: 20 };
    await leader.member!.transferLeadership();
    const { node } = cluster.leader.core;
    assert.notEqual(cluster.leader, leader.member);
    assert.equal(node.termAt(node.basicStatus().commit), node.term);
  }));

test("a write that has waited for its member's election commits with the term's first entry", () =>
  SimWorld.run(async (world) => {
    const { cluster, leader, followers } = await startCluster(world, 3);
    cluster.network.faults = { loss: 0, duplicate: 0, delayMinMs: 20, delayMeanMs: 20 };
    const { api, member } = followers[0]!;
    const { node } = member!.core;
    leader.member!.core.driver.run((old) => old.transferLeader(api!.id));
    while (node.raft.state !== "StateCandidate") await world.clock.sleep(1);
    const before = node.raft.log.lastIndex();
    const write = put(api!, "k", "v");
    while (node.basicStatus().commit <= before) await world.clock.sleep(1);
    assert.ok(node.basicStatus().commit >= before + 2);
    await write;
  }));

for (const frozen of [0, 1]) {
  test(`a leader that resigns passes over the frozen follower ${frozen}`, () =>
    SimWorld.run(async (world) => {
      const { leader, followers } = await startCluster(world, 3);
      await world.clock.sleep(3 * ELECTION_TIMEOUT_MS);
      followers[frozen]!.pause(20 * ELECTION_TIMEOUT_MS);
      await leader.member!.transferLeadership();
      assert.ok(followers[1 - frozen]!.member!.isLeader);
      await world.clock.sleep(20 * ELECTION_TIMEOUT_MS);
    }));
}

test("a removed leader is replaced before an election timeout", () =>
  SimWorld.run(async (world) => {
    const { leader, followers } = await startCluster(world, 3);
    await world.clock.sleep(6 * ELECTION_TIMEOUT_MS);
    const startMs = world.time.nowMs;
    await leader.member!.membership.memberRemove(leader.api!.id);
    await put(followers[0]!.api!, "k", "v");
    assert.equal(await getVersion(followers[0]!, "k"), 1);
    assert.ok(world.time.nowMs - startMs < ELECTION_TIMEOUT_MS / 2);
  }));
