/** Tests a store on a disk that is temporarily full. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { DiskSpaceMonitor } from "../../base/env/disk-space-monitor.ts";
import { MemoryFileSystem } from "../../base/env/testing/memory-file-system.ts";
import { nodeClock, nodeRandom } from "../../base/env/node-env.ts";
import { LimitedSpaceFileSystem } from "../../base/env/testing/limited-space-file-system.ts";
import { immediateClock } from "../../base/env/testing/immediate-clock.ts";
import { silentLog } from "../../base/env/testing/silent-log.ts";
import { buckets } from "./buckets.ts";
import { type Engine, ListBatch } from "./engine.ts";
import { ReopeningEngine, type ReopeningEngineOptions } from "./reopening-engine.ts";
import { MemoryEngines } from "./testing/memory-engine.ts";
import { openStoreDir, type StoreDir } from "./store-dir.ts";

const applied = (index: number) => () => ({ index, term: 1, confState: new Uint8Array(0) });
const key = (name: string): Uint8Array => Buffer.from(name);
const nextIteration = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

async function openStore(fs: LimitedSpaceFileSystem): Promise<StoreDir> {
  const env = { clock: immediateClock, fs, log: silentLog, random: nodeRandom };
  const diskSpace = new DiskSpaceMonitor({ env, directory: "/data" });
  const store = await openStoreDir({
    env,
    dataDir: "/data",
    engines: new MemoryEngines(fs),
    diskSpace,
  });
  await store.accept();
  return store;
}

function createLimitedFs(): LimitedSpaceFileSystem {
  return new LimitedSpaceFileSystem(new MemoryFileSystem({ clock: nodeClock }));
}

/** Makes the next write fail in the engine, which then accepts no more writes. */
async function failWrite(fs: LimitedSpaceFileSystem, store: StoreDir, name: string): Promise<void> {
  // The wrapper checks for free space before it writes, so report free space but fail the write anyway.
  fs.rejectsWrites = true;
  fs.freeMib = 20;
  store.backend.put(buckets.lease, key(name), key(name));
  const { rejectedCalls: rejected } = fs;
  const written = store.backend.checkpoint(applied(2));
  while (fs.rejectedCalls < rejected + 2) await nextIteration();
  assert.equal(Buffer.from(store.backend.get(buckets.lease, key("a"))!).toString(), "a");
  fs.rejectsWrites = false;
  await written;
}

test("a store recovers from a full disk and has all data after a restart", async () => {
  const fs = createLimitedFs();
  const store = await openStore(fs);
  store.backend.put(buckets.lease, key("a"), key("a"));
  await store.backend.checkpoint(applied(1));
  const old = store.directory;
  const view = await store.backend.frozenView(applied(1));
  await failWrite(fs, store, "b");
  assert.notEqual(store.directory, old);
  assert.equal(view.get(buckets.lease, key("b")), undefined, "the view still reads the old engine");
  await view.close();
  store.backend.put(buckets.lease, key("c"), key("c"));
  await store.backend.checkpoint(applied(3));
  await store.close();
  assert.equal((await fs.readdir("/data/member")).length, 2, "the old directory is removed");

  const reopened = await openStore(fs);
  const found = ["a", "b", "c"].map((name) => reopened.backend.get(buckets.lease, key(name)));
  assert.ok(!found.includes(undefined));
  assert.equal(reopened.backend.loadApplied()?.index, 3);
  await reopened.close();
});

test("a staged store does not wait for free space, because its removal frees space", async () => {
  const fs = createLimitedFs();
  const store = await openStore(fs);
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

for (const isAwaited of [true, false]) {
  const when = isAwaited ? "before" : "while";
  test(`an activating store waits for free space ${when} the pointer is written`, async () => {
    const fs = createLimitedFs();
    const store = await openStore(fs);
    const staged = await store.stageStore();
    staged.backend.put(buckets.lease, key("a"), key("a"));
    await staged.backend.checkpoint(applied(8));
    let written: Promise<unknown> | undefined;
    const activated = staged.activate(async (backend) => {
      fs.rejectsWrites = true;
      fs.freeMib = 20;
      backend.put(buckets.lease, key("b"), key("b"));
      written = backend.checkpoint(applied(9));
      if (isAwaited) await written;
    });
    let isSettled = false;
    const finished = Promise.all([activated, written]).finally(() => (isSettled = true));
    const { rejectedCalls: rejected } = fs;
    while (fs.rejectedCalls < rejected + 4 && !isSettled) await nextIteration();
    fs.rejectsWrites = false;
    await finished;
    await store.close();
    assert.equal((await fs.readdir("/data/member")).length, 2, "the other stores are removed");

    const reopened = await openStore(fs);
    const found = ["a", "b"].map((name) => reopened.backend.get(buckets.lease, key(name)));
    assert.deepEqual(found.map(String), ["a", "b"].map(key).map(String));
    assert.equal(reopened.backend.loadApplied()?.index, 9);
    await reopened.close();
  });
}

test("a store can be replaced while it waits for free space", async () => {
  const fs = createLimitedFs();
  const store = await openStore(fs);
  const staged = await store.stageStore();
  staged.backend.put(buckets.lease, key("new"), key("new"));
  await staged.backend.checkpoint(applied(9));
  // Enough for the pointer to the new store, but not for a checkpoint. Removing the old store would free space.
  fs.freeMib = 1;
  store.backend.put(buckets.lease, key("old"), key("old"));
  const rejection = assert.rejects(store.backend.checkpoint(applied(2)), /the store was replaced/);
  await staged.activate();
  await rejection;
  fs.freeMib = 500;
  await store.close();
  const reopened = await openStore(fs);
  assert.equal(reopened.backend.loadApplied()?.index, 9);
  await reopened.close();
});

/** Wraps a stub engine whose writes fail with ENOSPC although the disk reports free space. */
function createEngine(
  engine: Partial<Engine>,
  openReplacement: ReopeningEngineOptions["openReplacement"],
): ReopeningEngine {
  const fs = createLimitedFs();
  fs.freeMib = 100;
  const env = { clock: immediateClock, fs, log: silentLog, random: nodeRandom };
  const full = Object.assign(new Error("full"), { code: "ENOSPC" });
  const old = { write: () => Promise.reject(full), close: async () => undefined, ...engine };
  return new ReopeningEngine({
    engine: old as unknown as Engine,
    diskSpace: new DiskSpaceMonitor({ env, directory: "/" }),
    status: () => "live",
    openReplacement,
  });
}

test("a replacement is opened only after compactions have stopped changing the files", async () => {
  const compaction = Promise.withResolvers<void>();
  const steps: string[] = [];
  const replacement = { write: async () => void steps.push("written") } as unknown as Engine;
  const engine = createEngine({ compact: () => compaction.promise }, async () => {
    steps.push("succeeded");
    return { engine: replacement, commit: async () => undefined, removeOld: async () => undefined };
  });
  const compacted = engine.compact();
  const written = engine.write(new ListBatch());
  for (let iterations = 0; iterations < 20; iterations++) await nextIteration();
  steps.push("compacted");
  compaction.resolve();
  await Promise.all([compacted, written]);
  assert.deepEqual(steps, ["compacted", "succeeded", "written"]);
});

test("a store that cannot be cloned requires a restart", async () => {
  const engine = createEngine({}, async () => undefined);
  await assert.rejects(engine.write(new ListBatch()), /requires a restart to reopen the store/);
});
