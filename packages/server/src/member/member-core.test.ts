import assert from "node:assert/strict";
import { test } from "node:test";
import { SimClock } from "../testing/sim/sim-clock.ts";
import { put, SimWorld } from "../testing/sim/sim-cluster.ts";

const SETTINGS = { settings: { snapshotCount: 5, catchupEntries: 2 } };
const BACKOFF_MS = 77_777;

test("stopping cancels the retry of a failed snapshot", (t) =>
  SimWorld.run(async (world) => {
    const { machines } = await world.startCluster(SETTINGS, SETTINGS, SETTINGS);
    const leader = machines.find(({ member }) => member!.isLeader)!;
    const follower = machines.find((machine) => machine !== leader)!;
    const { core } = leader.member!;
    follower.crash();
    await world.clock.sleep(6_000);
    for (let i = 0; i < 20; i++) await put(leader.api!, "k", String(i));
    await world.clock.sleep(500);
    core.transport.sendSnapshot = () => Promise.reject(new Error("status 413"));
    core.catchUps.onSnapshotEnd = () => BACKOFF_MS;
    const setTimer = t.mock.method(SimClock.prototype, "setTimer");
    follower.start();
    await world.clock.sleep(3_000);
    const retry = setTimer.mock.calls.find((call) => call.arguments[0] === BACKOFF_MS)!.result!;
    const cancel = t.mock.method(retry, "cancel");
    await leader.member!.stop();
    assert.equal(cancel.mock.callCount(), 1);
  }));
