import assert from "node:assert/strict";
import { test } from "node:test";
import { SimWorld } from "../../testing/sim/sim-cluster.ts";

test("the quota limits the result table before a restarted member replays its log", () =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster({ settings: { quotaBytes: 320_000 } });
    const machine = cluster.machines[0]!;
    machine.crash();
    machine.start();
    await world.waitFor("the member", () => machine.member !== undefined, 1);
    assert.equal(machine.member!.core.state.writeResults.bytesMax, 10_000);
  }));
