import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../base/env/testing/manual-clock.ts";
import { put, SimWorld } from "../../testing/sim/sim-cluster.ts";
import { MaintenanceService, type MaintenanceServiceOptions } from "./maintenance-service.ts";

test("a leader transfer fails early if the transferee becomes unavailable", async () => {
  const clock = new ManualClock();
  const driver = { leader: 1n, run() {} };
  const options = { clock, driver, transferTimeoutMs: 7_000 };
  const service = new MaintenanceService(options as unknown as MaintenanceServiceOptions);
  let isPresent = true;
  let outcome = "waits";
  const transfer = service
    .transferLeadership(2n, () => isPresent)
    .catch((error: Error) => {
      outcome = error.message;
    });
  const advance = async (): Promise<void> => {
    clock.advance(100);
    await new Promise(setImmediate);
  };
  await advance();
  assert.equal(outcome, "waits");
  isPresent = false;
  await advance();
  assert.equal(outcome, "too few members remain");
  await transfer;
});

test("a snapshot gives up on its own stalled checkpoint, but not because of a later one", () =>
  SimWorld.run(async (world) => {
    const checkpointed = Promise.withResolvers<void>();
    const opened = Promise.withResolvers<never>();
    const openSnapshotFile = async (_directory: string, checkpoint: () => Promise<unknown>) => {
      await checkpoint();
      checkpointed.resolve();
      return opened.promise;
    };
    const { api, machines } = await world.startCluster({ deps: () => ({ openSnapshotFile }) });
    const machine = machines[0]!;
    await put(api, "k", "1");
    const fromFiles = api.snapshot();
    await checkpointed.promise;
    await put(api, "k", "2");
    machine.stallDisk(5_000);
    await machine.member!.core.state.checkpoint();
    opened.reject(new Error("the thread has read the files"));
    await assert.rejects(fromFiles, /the thread has read the files/);

    await put(api, "k", "3");
    machine.stallDisk(60_000);
    assert.ok((await api.snapshot()).totalBytes > 0);
  }));
