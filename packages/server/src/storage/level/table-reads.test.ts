import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { nodeClock } from "../../env/node-env.ts";
import { NodeFileSystem } from "../../env/node-file-system.ts";
import { SlabArena } from "../../lib/slab-arena.ts";
import { SlabPool } from "../../lib/slab-pool.ts";
import { buckets } from "../buckets.ts";
import { type Engine, ListBatch } from "../engine.ts";
import { classicLevelOpener } from "./classic-level.ts";

const KEYS = 600;

function keyOf(at: number): Uint8Array {
  return Buffer.from([buckets.keyValue, 0, at >>> 8, at & 255]);
}

/** Values of up to 9 kB, some of them empty. */
function valueOf(at: number, version = 0): Uint8Array {
  return Buffer.alloc((at * 97) % 9000, at + version);
}

/** Opens an engine with all values flushed to tables. */
async function populatedEngine(t: TestContext): Promise<Engine> {
  const directory = await mkdtemp(join(tmpdir(), "kvorum-tables-"));
  const open = classicLevelOpener({ clock: nodeClock, fs: new NodeFileSystem() });
  const engine = await open(join(directory, "store"));
  t.after(async () => {
    await engine.close();
    await rm(directory, { recursive: true });
  });
  const batch = new ListBatch();
  batch.put(Buffer.from([buckets.lease, 1]), Buffer.alloc(3000, 1));
  for (let at = 0; at < KEYS; at += 2) batch.put(keyOf(at), valueOf(at));
  batch.put(Buffer.from([buckets.keyValueBlocks, 1]), Buffer.alloc(100, 1));
  await engine.write(batch);
  await engine.compact();
  await scanFiles(engine);
  return engine;
}

/** Calls `sizeBytes`, which rescans the directory, until the engine has opened its new tables. */
async function scanFiles(engine: Engine): Promise<void> {
  const memory = newMemory();
  for (;;) {
    await engine.sizeBytes();
    const [value] = await engine.getManyStale!([keyOf(2)], memory);
    if (value !== undefined) return;
  }
}

function newMemory(): SlabArena {
  return new SlabArena(new SlabPool(256 * 1024, 16));
}

test("getManyStale reads table values in any key order, and returns undefined for other keys", async (t) => {
  const engine = await populatedEngine(t);
  const memory = newMemory();
  // Adjacent keys are read in large chunks, and scattered ones individually.
  const scattered = Array.from({ length: KEYS }, (_none, at) => (at * 7) % KEYS);
  for (const wanted of [scattered, scattered.slice(0, 30), [KEYS + 5], []]) {
    const values = await engine.getManyStale!(wanted.map(keyOf), memory);
    for (const [index, at] of wanted.entries()) {
      const expected = at % 2 === 0 && at < KEYS ? valueOf(at) : undefined;
      assert.deepEqual(values[index] && Buffer.from(values[index]), expected, `key ${at}`);
    }
    memory.release();
  }
});

test("an overwritten value is returned in either its old or its current version", async (t) => {
  const engine = await populatedEngine(t);
  const batch = new ListBatch();
  for (let at = 0; at < KEYS; at += 4) batch.put(keyOf(at), valueOf(at, 1));
  await engine.write(batch);
  const keys = Array.from({ length: KEYS / 4 }, (_none, at) => at * 4);
  for (const isCompacted of [false, true]) {
    if (isCompacted) await engine.compact();
    await engine.sizeBytes();
    const values = await engine.getManyStale!(keys.map(keyOf), newMemory());
    for (const [index, at] of keys.entries()) {
      const value = values[index];
      if (value === undefined) continue;
      assert.ok([valueOf(at), valueOf(at, 1)].some((one) => Buffer.compare(one, value) === 0));
    }
  }
});
