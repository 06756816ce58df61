import assert from "node:assert/strict";
import { test } from "node:test";
import { MemoryFileSystem } from "../../../base/env/testing/memory-file-system.ts";
import { nodeClock } from "../../../base/env/node-env.ts";
import type { Backend } from "../backend.ts";
import { buckets } from "../buckets.ts";
import type { Engine, EngineSnapshot } from "../engine.ts";
import { entryBatches } from "../entry-batches.ts";
import { MemoryEngines } from "../testing/memory-engine.ts";
import { openBackend } from "../open-backend.ts";

const { keyValue } = buckets;

interface Fixture {
  readonly backend: Backend;
  snapshotsTaken: number;
  /** The open snapshots, mapped to the underlying engine snapshots. */
  readonly open: Map<EngineSnapshot, EngineSnapshot>;
  readsWithoutSnapshot: number;
}

async function setUp(): Promise<Fixture> {
  const memory = new MemoryFileSystem({ clock: nodeClock });
  await memory.mkdir("store", 0o700);
  const engine = await new MemoryEngines(memory).open("store");
  const fixture = {
    snapshotsTaken: 0,
    open: new Map<EngineSnapshot, EngineSnapshot>(),
    readsWithoutSnapshot: 0,
  };
  const snapshot = engine.snapshot.bind(engine);
  const getMany = engine.getMany.bind(engine);
  const counted: Engine = Object.assign(engine, {
    snapshot: () => {
      const view: EngineSnapshot = {
        close: () => {
          fixture.open.delete(view);
          return Promise.resolve();
        },
      };
      fixture.snapshotsTaken += 1;
      fixture.open.set(view, snapshot());
      return view;
    },
    getMany: (keys: readonly Uint8Array[], view?: EngineSnapshot) => {
      if (view === undefined) {
        fixture.readsWithoutSnapshot += 1;
        return getMany(keys);
      }
      const underlying = fixture.open.get(view);
      assert.ok(underlying !== undefined, "read from a closed snapshot");
      return getMany(keys, underlying);
    },
  });
  return Object.assign(fixture, { backend: await openBackend(counted) });
}

function keyAt(number: number): Buffer {
  const key = Buffer.alloc(17);
  key.writeUInt32BE(number, 4);
  return key;
}

const valueAt = (number: number): Buffer => Buffer.alloc(250, number % 251);

async function append(backend: Backend, from: number, to: number): Promise<void> {
  for (let number = from; number < to; number++) backend.append(keyAt(number), valueAt(number));
  await checkpoint(backend);
}

function checkpoint(backend: Backend): Promise<void> {
  return backend.checkpoint(() => ({ index: 1, term: 1, confState: new Uint8Array(0) }));
}

async function assertPresent(backend: Backend, numbers: readonly number[]): Promise<void> {
  const found = await backend.getMany(keyValue, numbers.map(keyAt));
  for (const [index, number] of numbers.entries()) {
    assert.deepEqual(Buffer.from(found[index]!), valueAt(number), `record ${number}`);
  }
}

test("reads share a view across checkpoints as long as it contains the requested blocks", async () => {
  const fixture = await setUp();
  await append(fixture.backend, 0, 100);
  for (let round = 1; round <= 10; round++) {
    await append(fixture.backend, round * 100, round * 100 + 100);
    await Promise.all([
      assertPresent(fixture.backend, [0, 99]),
      assertPresent(fixture.backend, [50]),
    ]);
  }
  assert.deepEqual(
    [fixture.snapshotsTaken, fixture.open.size, fixture.readsWithoutSnapshot],
    [1, 1, 0],
  );
  await assertPresent(fixture.backend, [3, 1099]);
  assert.deepEqual(
    [fixture.snapshotsTaken, fixture.open.size, fixture.readsWithoutSnapshot],
    [2, 1, 0],
  );
  await fixture.backend.close();
});

test("a view is closed after several checkpoints, but not during a read", async () => {
  const fixture = await setUp();
  await append(fixture.backend, 0, 100);
  await assertPresent(fixture.backend, [7]);
  for (let round = 1; round < 16; round++) {
    await append(fixture.backend, round * 100, round * 100 + 1);
  }
  assert.equal(fixture.open.size, 1);
  const reading = assertPresent(fixture.backend, [8, 42]);
  await Promise.all([append(fixture.backend, 1600, 1601), reading]);
  assert.deepEqual([fixture.snapshotsTaken, fixture.open.size], [1, 0]);
  await assertPresent(fixture.backend, [1600, 0]);
  assert.deepEqual(
    [fixture.snapshotsTaken, fixture.open.size, fixture.readsWithoutSnapshot],
    [2, 1, 0],
  );
  await fixture.backend.close();
});

test("records deleted by one checkpoint do not reappear when the next rewrites their block", async () => {
  const fixture = await setUp();
  await append(fixture.backend, 0, 100);
  await assertPresent(fixture.backend, [0, 1, 2]);
  for (const deleted of [0, 2, 1]) {
    fixture.backend.delete(keyValue, keyAt(deleted));
    await checkpoint(fixture.backend);
    await assertPresent(fixture.backend, [3, 4]);
  }
  let records = 0;
  for await (const entries of entryBatches(fixture.backend.iterate(keyValue))) {
    records += entries.length;
  }
  assert.equal(records, 97);
  assert.equal(fixture.readsWithoutSnapshot, 0);
  await fixture.backend.close();
});
