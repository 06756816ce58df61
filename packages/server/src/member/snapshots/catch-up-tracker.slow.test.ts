import assert from "node:assert/strict";
import { test } from "node:test";
import { get, put, SimWorld } from "../../testing/sim/sim-cluster.ts";

const SETTINGS = { settings: { snapshotCount: 5, catchupEntries: 2 } };

/** Restarts a follower that needs a snapshot, and holds that snapshot back until `deliver` is called. */
async function startTransfer(world: SimWorld) {
  const cluster = await world.startCluster(SETTINGS, SETTINGS, SETTINGS);
  const leader = cluster.machines.find(({ member }) => member!.isLeader)!;
  const follower = cluster.machines.find((machine) => machine !== leader)!;
  const { core } = leader.member!;
  let count = 0;
  const write = async (puts: number): Promise<void> => {
    for (let i = 0; i < puts; i++) await put(leader.api!, "k", String(++count));
    await world.clock.sleep(500);
  };
  follower.crash();
  await world.clock.sleep(6_000);
  await write(20);
  assert.equal(core.retainedLog.bytes, 0, "a member that is down pins nothing");
  const gate = Promise.withResolvers<void>();
  const send = core.transport.sendSnapshot.bind(core.transport);
  const snapshots: number[] = [];
  core.transport.sendSnapshot = async (message, chunks) => {
    snapshots.push(message.snapshot!.metadata.index);
    await gate.promise;
    await send(message, chunks);
  };
  follower.start();
  await world.waitFor("a snapshot", () => snapshots.length > 0);
  await write(20);
  await write(20);
  assert.ok(core.retainedLog.bytes > 0);
  const deliver = async (): Promise<number> => {
    gate.resolve();
    await world.whenReady(follower);
    assert.equal(await get(follower.api!, "k"), String(count));
    return snapshots.length;
  };
  /** Delivers the snapshot, but no entries. */
  const block = (): void => {
    const sendMessages = core.transport.send.bind(core.transport);
    const { memberId } = follower.member!.identity;
    core.transport.send = (messages) =>
      sendMessages(messages.filter(({ type, to }) => type !== "MsgApp" || to !== memberId));
    gate.resolve();
  };
  return { follower, core, write, deliver, block };
}

test("a follower needs one snapshot, although the log is compacted while it is sent", () =>
  SimWorld.run(async (world) => {
    const { follower, core, deliver } = await startTransfer(world);
    const { memberId } = follower.member!.identity;
    await world.clock.sleep(120_000);
    assert.equal(core.catchUps.keepsUp(memberId), false);
    const [{ snapshot, snapshots, entries }] = core.catchUps.details as [
      (typeof core.catchUps.details)[number],
    ];
    assert.deepEqual([snapshot?.sentBytes, snapshots, entries >= 40], [0, 1, true]);
    assert.equal(await deliver(), 1);
    await world.clock.sleep(1_000);
    assert.equal(core.catchUps.keepsUp(memberId), true);
    assert.deepEqual([core.retainedLog.bytes, core.catchUps.details], [0, []]);
  }));

test("a follower that makes no progress does not pin the log", () =>
  SimWorld.run(async (world) => {
    const { core, block } = await startTransfer(world);
    block();
    await world.clock.sleep(62_000);
    assert.deepEqual([core.retainedLog.bytes, core.catchUps.details[0]?.obstacle], [0, "stalled"]);
  }));

test("a follower that receives less than is written is reported", () =>
  SimWorld.run(async (world) => {
    const { follower, core, write, block } = await startTransfer(world);
    block();
    for (let i = 0; i < 40; i++) await write(1);
    assert.equal(core.catchUps.details[0]?.obstacle, "slow");
    assert.equal(core.catchUps.isGaining(follower.member!.identity.memberId), false);
  }));

test("the log is not retained for a follower that has stopped", () =>
  SimWorld.run(async (world) => {
    const { follower, core } = await startTransfer(world);
    follower.crash();
    await world.clock.sleep(16_000);
    assert.deepEqual([core.retainedLog.bytes, core.catchUps.details], [0, []]);
  }));

test("the log is retained for a minute for a follower that stops after its snapshot", () =>
  SimWorld.run(async (world) => {
    const { follower, core, block } = await startTransfer(world);
    // A follower whose snapshot arrives within three election timeouts does not count as lagging.
    await world.clock.sleep(3_000);
    block();
    await world.clock.sleep(1_000);
    follower.crash();
    await world.clock.sleep(30_000);
    assert.ok(core.retainedLog.bytes > 0);
    await world.clock.sleep(32_000);
    assert.equal(core.retainedLog.bytes, 0);
  }));

test("snapshots that keep failing are reported, and repeated with a backoff", () =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster(SETTINGS, SETTINGS, SETTINGS);
    const { core } = cluster.leader;
    const follower = cluster.machines.find(({ member }) => !member!.isLeader)!;
    const { api } = cluster.machines.find(({ member }) => member!.isLeader)!;
    follower.crash();
    await world.clock.sleep(6_000);
    for (let i = 0; i < 20; i++) await put(api!, "k", String(i));
    await world.clock.sleep(500);
    const send = core.transport.sendSnapshot.bind(core.transport);
    core.transport.sendSnapshot = () => Promise.reject(new Error("status 413"));
    follower.start();
    await world.clock.sleep(20_000);
    const { obstacle, error, snapshots } = core.catchUps.details[0]!;
    assert.deepEqual([obstacle, error, snapshots < 20], ["failing", "status 413", true]);
    core.transport.sendSnapshot = send;
    await world.whenReady(follower);
    assert.equal(await get(follower.api!, "k"), "19");
  }));
