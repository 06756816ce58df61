import assert from "node:assert/strict";
import { test } from "node:test";
import { nodeClock } from "../../base/env/node-env.ts";
import { yieldToEventLoop } from "../../base/env/sleep.ts";
import { ReplaceableBackend } from "../../store/mvcc/replaceable-backend.ts";
import { TestStore } from "../../store/mvcc/testing/test-store.ts";
import { MaintenanceService, type MaintenanceServiceOptions } from "./maintenance-service.ts";

test("an aborted snapshot file closes without waiting for its reader, and the next read fails", async (t) => {
  const { store, backend } = await TestStore.open();
  const state = { store, backend: new ReplaceableBackend(backend) };
  async function* endless() {
    for (;;) yield Buffer.alloc(1);
  }
  const file = { chunks: endless(), omitted: [], close: t.mock.fn(async () => {}) };
  const measurements = { saveSnapshot: { observe: () => undefined } };
  const options = {
    state,
    measurements,
    disk: { isFull: false },
    clock: nodeClock,
    openSnapshotFile: async () => file,
  };
  const service = new MaintenanceService(options as unknown as MaintenanceServiceOptions);
  const chunks = (await service.snapshot()).chunks[Symbol.asyncIterator]();
  await chunks.next();
  assert.equal(service.isSavingSnapshot, true);
  service.abortSnapshots(new Error("low disk"));
  while (service.isSavingSnapshot) await yieldToEventLoop(nodeClock);
  assert.equal(file.close.mock.callCount(), 1);
  await assert.rejects(chunks.next(), /low disk/);
});
