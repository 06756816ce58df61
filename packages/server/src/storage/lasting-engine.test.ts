/** Tests a store on a disk that is temporarily full. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { DiskRoom } from "../env/disk-room.ts";
import { MemoryFileSystem } from "../env/memory-file-system.ts";
import { nodeClock, nodeRandom } from "../env/node-env.ts";
import { CrowdedFileSystem } from "../env/testing/crowded-file-system.ts";
import { hastyClock } from "../env/testing/hasty-clock.ts";
import { silentLog } from "../env/testing/silent-log.ts";
import { createDeferred } from "../lib/deferred.ts";
import { buckets } from "./buckets.ts";
import { type Engine, ListBatch } from "./engine.ts";
import { LastingEngine, type LastingEngineOptions } from "./lasting-engine.ts";
import { MemoryEngines } from "./memory.ts";
import { openStoreDir, type StoreDir } from "./store-dir.ts";

const applied = (index: number) => () => ({ index, term: 1, confState: new Uint8Array(0) });
const key = (name: string): Uint8Array => Buffer.from(name);
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

async function openOn(fs: CrowdedFileSystem): Promise<StoreDir> {
  const env = { clock: hastyClock, fs, log: silentLog, random: nodeRandom };
  const room = new DiskRoom({ env, directory: "/data" });
  const store = await openStoreDir({ env, dataDir: "/data", engines: new MemoryEngines(fs), room });
  await store.accept();
  return store;
}

function crowded(): CrowdedFileSystem {
  return new CrowdedFileSystem(new MemoryFileSystem({ clock: nodeClock }));
}

/** Makes the next write fail in the engine, which then accepts no more writes. */
async function failWrite(fs: CrowdedFileSystem, store: StoreDir, name: string): Promise<void> {
  // Writes reach the engine only while there is free space, so make the disk reject this one anyway.
  fs.refuses = true;
  fs.freeMib = 20;
  store.backend.put(buckets.lease, key(name), key(name));
  const { refused } = fs;
  const written = store.backend.checkpoint(applied(2));
  while (fs.refused < refused + 2) await turn();
  assert.equal(Buffer.from(store.backend.get(buckets.lease, key("a"))!).toString(), "a");
  fs.refuses = false;
  await written;
}

test("a store recovers from a full disk and has all data after a restart", async () => {
  const fs = crowded();
  const store = await openOn(fs);
  store.backend.put(buckets.lease, key("a"), key("a"));
  await store.backend.checkpoint(applied(1));
  const former = store.directory;
  const view = await store.backend.frozenView(applied(1));
  await failWrite(fs, store, "b");
  assert.notEqual(store.directory, former);
  assert.equal(view.get(buckets.lease, key("b")), undefined, "the view is of the former engine");
  await view.close();
  store.backend.put(buckets.lease, key("c"), key("c"));
  await store.backend.checkpoint(applied(3));
  await store.close();
  assert.equal((await fs.readdir("/data/member")).length, 2, "the former directory is gone");

  const again = await openOn(fs);
  const found = ["a", "b", "c"].map((name) => again.backend.get(buckets.lease, key(name)));
  assert.ok(!found.includes(undefined));
  assert.equal(again.backend.loadApplied()?.index, 3);
  await again.close();
});

test("a staged store does not wait for free space, because its removal frees space", async () => {
  const fs = crowded();
  const store = await openOn(fs);
  const staged = await store.stageStore();
  fs.freeMib = 0;
  staged.backend.put(buckets.lease, key("large"), key("large"));
  await assert.rejects(staged.backend.checkpoint(applied(9)), /ENOSPC/);
  await staged.discard();
  fs.freeMib = 500;
  store.backend.put(buckets.lease, key("a"), key("a"));
  await store.backend.checkpoint(applied(1));
  await store.close();
});

test("a store can be replaced while it waits for free space", async () => {
  const fs = crowded();
  const store = await openOn(fs);
  const staged = await store.stageStore();
  staged.backend.put(buckets.lease, key("new"), key("new"));
  await staged.backend.checkpoint(applied(9));
  // Enough for the pointer to the new store, but not for a checkpoint. Removing the old store would free
  // space.
  fs.freeMib = 1;
  store.backend.put(buckets.lease, key("old"), key("old"));
  const late = assert.rejects(store.backend.checkpoint(applied(2)), /the store was replaced/);
  await staged.activate();
  await late;
  fs.freeMib = 500;
  await store.close();
  const again = await openOn(fs);
  assert.equal(again.backend.loadApplied()?.index, 9);
  await again.close();
});

/** Wraps an engine on a disk that has just been full, with the given write behavior. */
function enduring(
  engine: Partial<Engine>,
  succeed: LastingEngineOptions["succeed"],
): LastingEngine {
  const fs = crowded();
  fs.freeMib = 100;
  const env = { clock: hastyClock, fs, log: silentLog, random: nodeRandom };
  const full = Object.assign(new Error("full"), { code: "ENOSPC" });
  const former = { write: () => Promise.reject(full), close: async () => undefined, ...engine };
  return new LastingEngine({
    engine: former as unknown as Engine,
    room: new DiskRoom({ env, directory: "/" }),
    standing: () => "live",
    succeed,
  });
}

test("a replacement is opened only after compactions have stopped changing the files", async () => {
  const compaction = createDeferred<void>();
  const steps: string[] = [];
  const successor = { write: async () => void steps.push("written") } as unknown as Engine;
  const engine = enduring({ compact: () => compaction.promise }, async () => {
    steps.push("succeeded");
    return {
      engine: successor,
      commit: async () => undefined,
      removeFormer: async () => undefined,
    };
  });
  const compacted = engine.compact();
  const written = engine.write(new ListBatch());
  for (let turns = 0; turns < 20; turns++) await turn();
  steps.push("compacted");
  compaction.resolve();
  await Promise.all([compacted, written]);
  assert.deepEqual(steps, ["compacted", "succeeded", "written"]);
});

test("a store that cannot be cloned requires a restart", async () => {
  const engine = enduring({}, async () => undefined);
  await assert.rejects(engine.write(new ListBatch()), /only a start opens the store anew/);
});
