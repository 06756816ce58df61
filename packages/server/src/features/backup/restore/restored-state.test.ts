import assert from "node:assert/strict";
import { test } from "node:test";
import { FIRST_ID } from "../../../store/archive/testing/test-archive.ts";
import { collect } from "../../../store/snapshot-file/testing/images.ts";
import { readRestoredPoint } from "../../../store/state/restored-point.ts";
import { MemoryEngines } from "../../../store/storage/testing/memory-engine.ts";
import { openBackend } from "../../../store/storage/open-backend.ts";
import { importFile } from "../../../member/snapshot-restore/snapshot-source.ts";
import { createRestoreDeps } from "../../../member/snapshot-restore/testing/restore-host.ts";
import { createStoreDirectory } from "./restored-state.ts";
import { ArchivedCluster, TestReader } from "./testing/archived-cluster.ts";

test("a store that is built from a restored file knows the point that it was restored from", async () => {
  const cluster = await ArchivedCluster.start();
  await cluster.fill(2);
  const { env, store } = cluster.archive;
  const test = new TestReader(cluster.archive);
  const state = await test.reader.load(
    await test.reader.plan({ revision: 4 }),
    await test.options(),
  );
  await store.put("restored.db", await collect((await state.snapshot(1000)).chunks));
  await state[Symbol.asyncDispose]();
  const deps = createRestoreDeps(env, new MemoryEngines(env.fs));
  const directory = await createStoreDirectory(deps, "/imported");
  await importFile(deps, store.localPath("restored.db"), directory);
  const backend = await openBackend(await deps.engines.open(directory));
  assert.deepEqual(readRestoredPoint(backend), { timeline: FIRST_ID, revision: 4 });
  await backend.close();
});
