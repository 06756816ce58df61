/** Lost streams and slow links in a simulated cluster. Durations are simulated time. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { get, put, SimWorld } from "../../testing/sim/sim-cluster.ts";
import type { SimMember } from "../../testing/sim/sim-member.ts";
import type { StreamLoss } from "../../testing/sim/stream-losses.ts";

const LARGE = "x".repeat(20_000);
const LARGE_PACKETS: StreamLoss = { connection: "bulk", bytesMin: 1400 };
const LOSSES: Readonly<Record<string, StreamLoss>> = {
  "large packets": LARGE_PACKETS,
  "bulk streams": { connection: "bulk", bytesMin: 0 },
  "control streams": { connection: "control", bytesMin: 0 },
};
const SETTLE_MS = 15_000;

async function start(world: SimWorld) {
  const cluster = await world.startCluster({}, {}, {});
  const { machines, network } = cluster;
  await Promise.all(machines.map(({ api }) => get(api!, "k")));
  const leader = machines.find(({ member }) => member === cluster.leader)!;
  const followers = machines.filter((machine) => machine !== leader) as [SimMember, SimMember];
  const lose = (from: SimMember, to: SimMember, loss = LARGE_PACKETS): void =>
    network.streamLosses.add(from.api!.id, to.api!.id, loss);
  const tryLargePuts = async (...through: SimMember[]): Promise<void> => {
    const puts = through.map(({ api }) => put(api!, "large", LARGE));
    await Promise.allSettled([...puts, world.clock.sleep(SETTLE_MS)]);
  };
  return { machines, network, leader, followers, lose, tryLargePuts };
}

const faultsOf = ({ member }: SimMember): string[] => member!.health.faults.map(({ kind }) => kind);

for (const [name, loss] of Object.entries(LOSSES)) {
  for (const direction of ["outgoing", "incoming"]) {
    test(`a leader that loses its ${direction} ${name} is replaced for good`, () =>
      SimWorld.run(async (world) => {
        const { machines, network, leader, followers, lose, tryLargePuts } = await start(world);
        for (const follower of followers) {
          if (direction === "outgoing") lose(leader, follower, loss);
          else lose(follower, leader, loss);
        }
        await tryLargePuts(...machines);
        const { node } = followers[0].member!.core;
        const { term } = node;
        await world.clock.sleep(SETTLE_MS);
        for (const { api } of followers) await put(api!, "k", LARGE);
        assert.equal(node.term, term);
        assert.notDeepEqual(faultsOf(leader), []);
        assert.deepEqual(followers.flatMap(faultsOf), []);

        network.heal();
        await world.waitFor("health", () => faultsOf(leader).length === 0);
        await world.waitFor("clients to be served", () => !leader.member!.redirector.error);
        assert.equal(await get(leader.api!, "k"), LARGE);
      }));
  }
}

test("a follower whose proposals vanish gives up its leader, until the quorum needs it", () =>
  SimWorld.run(async (world) => {
    const { leader, followers, lose, tryLargePuts } = await start(world);
    const [victim, other] = followers;
    lose(victim, leader);
    await tryLargePuts(victim);
    assert.deepEqual([leader, victim, other].map(faultsOf), [[], ["noLeader"], []]);
    assert.ok(leader.member!.isLeader);

    other.kill();
    await world.clock.sleep(SETTLE_MS);
    await put(victim.api!, "k", "small");
    assert.equal(await get(leader.api!, "k"), "small");
  }));

test("a leader that nobody can replace serves reads, and reports that it cannot commit", () =>
  SimWorld.run(async (world) => {
    const { leader, followers, lose, tryLargePuts } = await start(world);
    followers[1].kill();
    lose(leader, followers[0]);
    await tryLargePuts(leader);
    for (const machine of [leader, followers[0]]) {
      assert.deepEqual(faultsOf(machine), ["replicationStalled"]);
      assert.match(machine.api!.failoverReason!, /log entries/);
      assert.equal(await get(machine.api!, "large"), undefined);
    }
  }));

test("a follower that hears its leader but cannot send to it reports a fault", () =>
  SimWorld.run(async (world) => {
    const { network, leader, followers } = await start(world);
    network.disconnect(followers[0].api!.id, leader.api!.id);
    await world.clock.sleep(SETTLE_MS);
    assert.deepEqual(followers.map(faultsOf), [["replicationStalled"], []]);
  }));

for (const cause of ["links", "disks"]) {
  test(`a leader stays and no link is faulty if all followers have slow ${cause}`, () =>
    SimWorld.run(async (world) => {
      const { machines, network, leader, followers, tryLargePuts } = await start(world);
      const profile = { roundTripMs: 300, bytesPerMs: 2, jitterMs: 0, loss: 0 };
      if (cause === "links") network.drawProfile = () => profile;
      else for (const follower of followers) follower.stallDisk(10_000);
      void tryLargePuts(leader);
      await world.waitFor("the commit", () => {
        assert.ok(
          leader.member!.isLeader && !machines.flatMap(faultsOf).includes("replicationStalled"),
        );
        return leader.api!.currentRevision > 1;
      });
    }));
}

test("a follower that is far behind sends clients elsewhere, but keeps its streams", () =>
  SimWorld.run(async (world) => {
    const { network, leader, followers } = await start(world);
    const api = followers[0].api!;
    network.drawProfile = (...ends) => {
      return { roundTripMs: 1, bytesPerMs: ends.includes(api.id) ? 2 : 1e5, jitterMs: 0, loss: 0 };
    };
    let losses = 0;
    api.onLeaderLost(() => losses++);
    await put(leader.api!, "k", LARGE);
    await world.clock.sleep(9_000);
    assert.notEqual(api.failoverReason, undefined);
    assert.deepEqual([api.leaderId, faultsOf(followers[0])], [leader.api!.id, []]);
    await world.waitFor("it to catch up", () => api.failoverReason === undefined);
    assert.equal(losses, 0);
  }));

const DISTURBANCES: Readonly<Record<string, (machine: SimMember) => void>> = {
  "has a stalled disk": (machine) => machine.stallDisk(13_000),
  "is paused": (machine) => machine.pause(13_000),
};

for (const [name, disturb] of Object.entries(DISTURBANCES)) {
  for (const role of ["leader", "follower"]) {
    test(`no member reports a missing leader to clients if a ${role} ${name}`, () =>
      SimWorld.run(async (world) => {
        const { machines, leader, followers, tryLargePuts } = await start(world);
        const victim = role === "leader" ? leader : followers[0];
        let reports = 0;
        for (const { api } of machines) api!.onLeaderLost(() => reports++);
        victim.member!.core.driver.onLeaderChange(() => {
          if (victim.api!.leaderId === 0n && !victim.api!.expectsLeader) reports++;
        });
        disturb(victim);
        await tryLargePuts(followers[1]);
        assert.equal(await get(victim.api!, "large"), LARGE);
        assert.equal(reports, 0);
      }));
  }
}

test("members that lose their leader to a timeout expect no other", () =>
  SimWorld.run(async (world) => {
    const { machines, network } = await start(world);
    const expectations: boolean[] = [];
    for (const { api, member } of machines) {
      member!.core.driver.onLeaderChange(() => expectations.push(api!.expectsLeader));
      for (const other of machines) network.disconnect(api!.id, other.api!.id);
    }
    await world.clock.sleep(SETTLE_MS);
    assert.deepEqual(expectations, [false, false, false]);
  }));

test("a member sends clients elsewhere before it loses its leader, and not while it is healthy", () =>
  SimWorld.run(async (world) => {
    const { machines, leader, followers, lose } = await start(world);
    const reasons = () => [leader, ...followers].map(({ api }) => api!.failoverReason);
    for (let round = 0; round < 50; round++) {
      await Promise.all([put(leader.api!, "k", "v"), world.clock.sleep(round * 10)]);
      assert.deepEqual(reasons(), [undefined, undefined, undefined]);
    }
    for (const follower of followers) lose(leader, follower, LOSSES["control streams"]);
    await world.waitFor("the reasons", () => !reasons().includes(undefined));
    assert.deepEqual(reasons(), [
      "no contact with a quorum",
      "no contact with the leader",
      "no contact with the leader",
    ]);
    assert.ok(machines.every(({ api }) => api!.leaderId === leader.api!.id));
  }));
