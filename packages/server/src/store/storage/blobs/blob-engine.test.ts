import assert from "node:assert/strict";
import { test } from "node:test";
import { readFile } from "../../../base/env/file-io.ts";
import { MemoryFileSystem } from "../../../base/env/testing/memory-file-system.ts";
import { nodeClock } from "../../../base/env/node-env.ts";
import { isOutOfSpace } from "../../../base/env/out-of-space.ts";
import { FaultFileSystem, faultAt } from "../../../base/env/testing/fault-file-system.ts";
import { putUint32 } from "../../../base/lib/bytes.ts";
import { Prng } from "../../../base/lib/testing/prng.ts";
import { SlabArena } from "../../../base/lib/slab-arena.ts";
import { SlabPool } from "../../../base/lib/slab-pool.ts";
import { caseCount } from "../../../testing/cases.ts";
import { blobHeaderKey, buckets } from "../buckets.ts";
import { ConcatBatch, type Engine, type EngineSnapshot, ListBatch } from "../engine.ts";
import { MemoryEngines } from "../testing/memory-engine.ts";
import { openBackend } from "../open-backend.ts";
import { engineConformance } from "../testing/engine-conformance.ts";
import { type BlobOptions, withBlobFiles } from "./blob-engine.ts";

type Model = Map<number, Buffer>;

const RECORDS = { gte: Uint8Array.of(buckets.keyValue), lt: Uint8Array.of(buckets.keyValue + 1) };

function blockKey(number: number): Buffer {
  const key = Buffer.alloc(18);
  key[0] = buckets.keyValue;
  putUint32(key, 5, number);
  return key;
}

async function setUp(options: Partial<BlobOptions> = {}) {
  const memory = new MemoryFileSystem({ clock: nodeClock });
  await memory.mkdir("store", 0o700);
  await memory.syncDirectory("");
  const fs = new FaultFileSystem(memory);
  // Time stands still, so that no read is taken for a page cache miss.
  const clock = { ...nodeClock, monotonicMs: () => 0 };
  const all = { clock, fs, fileBytes: 4096, batchBytesMin: 200, ...options };
  const open = (): Promise<Engine> => withBlobFiles(new MemoryEngines(fs), all).open("store");
  const blobFiles = async () => (await fs.readdir("store")).filter((n) => n.endsWith(".blob"));
  return { memory, fs, open, blobFiles };
}

/** Appends blocks `first` to `first + count - 1`, and adds them to the model. */
function append(model: Model, first: number, count: number, bytes = 100, rest = new ListBatch()) {
  const blocks = new ListBatch();
  for (let number = first; number < first + count; number++) {
    model.set(number, Buffer.alloc(bytes, `block ${number};`));
    blocks.put(blockKey(number), model.get(number)!);
  }
  return new ConcatBatch([blocks, rest], count);
}

function remove(model: Model, shouldRemove: (number: number) => boolean): ListBatch {
  const batch = new ListBatch();
  for (const number of [...model.keys()].filter(shouldRemove)) {
    model.delete(number);
    batch.delete(blockKey(number));
  }
  return batch;
}

/** Appends some blocks, and deletes and overwrites some of the earlier ones. */
function randomBatch(model: Model, first: number, prng: Prng): ConcatBatch {
  const odds = prng.nextFloat() / 3;
  const rest = remove(model, () => prng.chance(odds));
  for (const number of [...model.keys()].filter(() => prng.chance(odds / 4))) {
    model.set(number, Buffer.from(prng.bytes(1 + prng.nextInt(50))));
    rest.put(blockKey(number), model.get(number)!);
  }
  return append(model, first, prng.nextInt(prng.chance(0.3) ? 300 : 4), 1 + prng.nextInt(90), rest);
}

async function scan(engine: Engine, snapshot?: EngineSnapshot): Promise<Model> {
  const iterator = engine.iterate({ ...RECORDS, ...(snapshot && { snapshot }) });
  const found: [number, Buffer][] = [];
  for (let part = await iterator.next(37); part.length > 0; part = await iterator.next(37)) {
    for (const [key, value] of part) {
      const number = Buffer.from(key).readUInt32BE(5);
      assert.ok(number > (found.at(-1)?.[0] ?? -1), `block ${number} is out of order`);
      found.push([number, Buffer.from(value)]);
    }
  }
  await iterator.close();
  return new Map(found);
}

async function assertHolds(engine: Engine, model: Model, snapshot?: EngineSnapshot): Promise<void> {
  assert.deepEqual(await scan(engine, snapshot), model);
  const numbers = [...model.keys()].flatMap((number) => [number, number + 1]).reverse();
  const expected = numbers.map((number) => model.get(number)?.toString("hex"));
  const hex = (value: Uint8Array | undefined) => value && Buffer.from(value).toString("hex");
  const keys = numbers.map(blockKey);
  assert.deepEqual((await engine.getMany(keys, snapshot)).map(hex), expected);
  assert.deepEqual(
    keys.map((key) => hex(engine.get(key, snapshot))),
    expected,
  );
}

engineConformance("blob files", async () => {
  const { fs } = await setUp();
  const { open } = withBlobFiles(new MemoryEngines(fs), { clock: nodeClock, fs });
  return { open, directory: "store", cleanUp: () => Promise.resolve() };
});

test("blob files hold what was written, under snapshots, concurrent rewrites and reopening", async () => {
  for (let seed = 1; seed <= caseCount(2, 6); seed++) {
    const prng = new Prng(seed);
    const { open } = await setUp();
    const model: Model = new Map();
    let engine = await open();
    for (let step = 0; step < 20; step++) {
      const [snapshot, before] = [engine.snapshot(), new Map(model)];
      const range = prng.chance(0.5) ? { gte: blockKey(prng.nextInt(1000 * step + 1)) } : undefined;
      const compaction = prng.chance(0.5) ? engine.compact(range) : engine.rewriteBlobFile!(1);
      await Promise.all([compaction, engine.write(randomBatch(model, 1000 * step, prng))]);
      await engine.flush();
      await assertHolds(engine, before, snapshot);
      await snapshot.close();
      if (prng.chance(0.2)) engine = await engine.close().then(open);
      await assertHolds(engine, model);
    }
    await engine.close();
  }
});

test("a power failure at any step of a write or rewrite leaves all or none of the batch", async () => {
  const prng = new Prng(7);
  for (let step = 0, hasCrashed = true; hasCrashed; step++) {
    const { memory, fs, open } = await setUp();
    const model: Model = new Map();
    const engine = await open();
    await engine.write(append(model, 0, 60));
    let outcomes = [new Map(model), model];
    const rest = remove(model, (number) => number % 3 === 0);

    // The power fails at this step of a write and a rewrite, unless they finish first.
    hasCrashed = await new Promise<boolean>((resolve, reject) => {
      const act = (): void => {
        memory.crash(step % 2 === 0 ? "random" : "lost", prng);
        resolve(true);
      };
      fs.decide = faultAt(step >> 1, { kind: "last", act }, () => true);
      const work = async (): Promise<void> => {
        await engine.write(append(model, 100, 60, 100, rest));
        outcomes = [model];
        await engine.compact();
      };
      work().then(() => resolve(false), reject);
    });

    // The reopened engine has one of the outcomes, and accepts writes.
    fs.decide = () => undefined;
    const reopened = await open();
    const found = await scan(reopened);
    assert.deepEqual(
      found,
      outcomes.find(({ size }) => size === found.size),
      `step ${step}`,
    );
    await reopened.write(append(found, 1000, 10));
    await assertHolds(reopened, found);
    assert.ok(hasCrashed || step > 20, `only ${step} steps`);
  }
});

test("a file is removed once no block in it is live and no older snapshot is open", async () => {
  const { open, blobFiles } = await setUp();
  const model: Model = new Map();
  const engine = await open();
  await engine.write(append(model, 0, 50));
  await engine.write(append(model, 50, 50));
  const snapshot = engine.snapshot();
  await engine.write(remove(model, (number) => number < 50));
  assert.deepEqual(await engine.obsoleteFiles!(), ["000001.blob"]);
  await snapshot.close();
  assert.deepEqual(await engine.obsoleteFiles!(), []);
  assert.deepEqual(await blobFiles(), ["000002.blob"]);
});

test("no file is removed while another thread reads the store", async () => {
  let isShared = true;
  const { open, blobFiles } = await setUp({ sharing: { isReadElsewhere: () => isShared } });
  const model: Model = new Map();
  const engine = await open();
  await engine.write(append(model, 0, 50));
  await engine.write(remove(model, () => true));
  await engine.flush();
  assert.equal((await blobFiles()).length, 1);
  isShared = false;
  await engine.flush();
  assert.deepEqual(await blobFiles(), []);
});

test("garbage counts toward its key range until a compaction of that range reclaims it", async () => {
  const { open } = await setUp();
  const model: Model = new Map();
  const engine = await open();
  await engine.write(append(model, 0, 50));
  await engine.write(append(model, 50, 50));
  await engine.write(remove(model, (number) => number % 2 === 0));
  const halves = [
    { gte: blockKey(0), lt: blockKey(50) },
    { gte: blockKey(50), lt: blockKey(100) },
  ];
  const sizes = () => Promise.all(halves.map((range) => engine.rangeBytes(range)));
  assert.deepEqual(await sizes(), [5000, 5000]);
  await engine.compact(halves[0]);
  assert.deepEqual(await sizes(), [2500, 5000]);
});

test("expunging leaves no deleted block in any blob file", async () => {
  const { fs, open, blobFiles } = await setUp({ fileBytes: 1 << 20 });
  const model: Model = new Map();
  const engine = await open();
  await engine.write(append(model, 0, 2000));
  await engine.write(remove(model, (number) => number === 1234));
  await engine.expunge!();
  const [name, ...others] = await blobFiles();
  const bytes = Buffer.alloc(1 << 20);
  await (await fs.open(`store/${name}`)).read(bytes, 0);
  assert.equal(bytes.includes("block 1233;"), true, "a live block stays");
  assert.equal(bytes.includes("block 1234;"), false, "the deleted block is gone");
  assert.deepEqual(others, []);
  await assertHolds(engine, model);
});

test("a rewrite that fills the disk frees its copy and leaves the engine usable", async () => {
  const { fs, open } = await setUp();
  const model: Model = new Map();
  const engine = await open();
  await engine.write(append(model, 0, 50));
  await engine.write(remove(model, (number) => number % 2 === 0));
  const size = await engine.sizeBytes();
  fs.decide = faultAt(0, { kind: "cached", code: "ENOSPC" }, ({ kind }) => kind === "write");
  await assert.rejects(engine.compact(), isOutOfSpace);
  assert.equal(await engine.sizeBytes(), size);
  await engine.write(append(model, 50, 50));
  await engine.compact();
  await assertHolds(engine, model);
});

test("a rewrite stops before the files that a snapshot pins fill the disk", async () => {
  const { fs, open, blobFiles } = await setUp();
  const model: Model = new Map();
  const engine = await open();
  for (let first = 0; first < 500; first += 50) await engine.write(append(model, first, 50));
  await engine.write(remove(model, (number) => number % 2 === 0));
  Object.assign(fs, { space: () => Promise.resolve({ totalBytes: 1e6, freeBytes: 10_000 }) });
  const snapshot = engine.snapshot();
  await assert.rejects(engine.compact(), /too full to reclaim space/);
  assert.equal((await blobFiles()).length, 12);
  await snapshot.close();
  await engine.compact();
  assert.equal((await blobFiles()).length, 5);
  await assertHolds(engine, model);
});

test("a corrupt index page loses only its own blocks", async () => {
  const { open } = await setUp();
  const model: Model = new Map();
  let engine = await open();
  await engine.write(append(model, 0, 300));
  const garble = new ListBatch();
  garble.put(Buffer.from([buckets.blobIndex, ...blockKey(128).subarray(1)]), Buffer.alloc(99, 1));
  await engine.write(garble);
  engine = await engine.close().then(open);
  await engine.write(remove(model, (number) => number >= 128 && number < 256));
  await assertHolds(engine, model);
});

test("reads during a defragmentation do not pin the files that it replaces", async () => {
  const { open, blobFiles } = await setUp();
  const backend = await openBackend(await open());
  const key = (number: number): Buffer => blockKey(number).subarray(1);
  const checkpoint = () => backend.checkpoint(() => ({ index: 1, term: 1, confState: key(0) }));

  // Each of four blob files gets three blocks, and loses one.
  for (let number = 0; number < 12; number++) {
    backend.append(key(number), Buffer.alloc(5000, number));
    if (number % 3 === 2) await checkpoint();
  }
  for (const number of [0, 3, 6, 9]) backend.delete(buckets.keyValue, key(number));
  await checkpoint();

  // A read runs beside the defragmentation, which still deletes all four.
  const before = await blobFiles();
  const [, values] = await Promise.all([
    backend.defragment(),
    backend.getMany(buckets.keyValue, [key(1), key(11)]),
  ]);
  assert.deepEqual(values, [Buffer.alloc(5000, 1), Buffer.alloc(5000, 11)]);
  const remaining = (await blobFiles()).filter((name) => before.includes(name));
  assert.equal(before.length, 4);
  assert.deepEqual(remaining, []);
});

test("a failed sync of a blob file fails the write and all later ones", async () => {
  const { fs, open } = await setUp();
  const engine = await open();
  fs.decide = faultAt(0, { kind: "cached", code: "EIO" }, ({ kind }) => kind === "datasync");
  await assert.rejects(engine.write(append(new Map(), 0, 50)), { code: "engine/io" });
  await assert.rejects(engine.write(append(new Map(), 50, 1)), { code: "engine/io" });
  assert.equal((await scan(engine)).size, 0);
});

test("a short write to a blob file is continued", async () => {
  const { fs, open } = await setUp();
  const model: Model = new Map();
  const engine = await open();
  fs.decide = faultAt(0, { kind: "short", bytes: 250 }, ({ kind }) => kind === "write");
  await engine.write(append(model, 0, 50));
  await assertHolds(engine, model);
});

test("a missing or truncated blob file prevents opening", async () => {
  const { fs, open } = await setUp();
  const engine = await open();
  await engine.write(append(new Map(), 0, 50));
  await engine.close();
  await (await fs.open("store/000001.blob", { access: "read-write" })).truncate(4999);
  await assert.rejects(open(), /000001.blob: corrupt at 4999: it is truncated/);
  await fs.unlink("store/000001.blob");
  await assert.rejects(open(), /000001.blob: corrupt at 0: the file is missing/);
});

test("small batches, and batches that do not permit blob files, leave the format unchanged", async () => {
  const { open, blobFiles } = await setUp();
  const model: Model = new Map();
  const engine = await open();
  await engine.write(append(model, 0, 1));
  await engine.write(new ConcatBatch([append(model, 1, 50)]));
  assert.deepEqual(await blobFiles(), []);
  assert.equal(engine.get(blobHeaderKey), undefined);
  await engine.write(append(model, 51, 50));
  assert.notEqual(engine.get(blobHeaderKey), undefined);
  const memory = new SlabArena(new SlabPool(8192, 1));
  const blocks = [52, 60, 200].map((number) => engine.getWarm!(blockKey(number), memory));
  assert.deepEqual(blocks, [model.get(52), model.get(60), undefined]);
});

test("an append does not write to a sector that holds earlier blocks", async () => {
  const { memory, open, blobFiles } = await setUp();
  const engine = await open();
  const model: Model = new Map();
  await engine.write(append(model, 1, 3));
  await engine.write(append(model, 4, 3));
  const [name] = await blobFiles();
  const content = Buffer.from(await readFile(memory, `store/${name}`));
  assert.equal(content.indexOf("block 3;"), 200);
  assert.equal(content.indexOf("block 4;"), 4096);
  assert.deepEqual(await scan(engine), model);
  await engine.close();
});

test("an append that destroys a 4 KiB sector leaves earlier blocks intact", async () => {
  const { memory, fs, open } = await setUp({ fileBytes: 1 << 20 });
  const model: Model = new Map();
  const engine = await open();
  await engine.write(append(model, 0, 5));
  await new Promise<void>((act) => {
    fs.decide = faultAt(
      0,
      { kind: "torn", act },
      ({ kind, path }) => kind === "write" && path.endsWith(".blob"),
    );
    void engine.write(append(new Map(), 5, 5));
  });
  memory.crash("lost", new Prng(1));
  await assertHolds(await open(), model);
});

test("getWarmBlobs finds unevenly spaced blocks, and gives up on absent ones", async () => {
  const engine = await (await setUp()).open();
  const model: Model = new Map();
  for (const first of [1, 400, 1_000_000]) await engine.write(append(model, first, 300));
  await engine.write(remove(model, (number) => number % 100 > 80 || number % 7 === 0));
  const memory = new SlabArena(new SlabPool(8192, 1));
  const read = (numbers: number[]) =>
    engine.getWarmBlobs!(
      numbers.map((number) => blockKey(number).subarray(1)),
      memory,
    );
  const ascending = [0, ...model.keys()].flatMap((number) => [number, number + 1]);
  for (const numbers of [ascending, ascending.toReversed()]) {
    assert.deepEqual(
      read(numbers),
      numbers.map((number) => model.get(number)),
    );
  }
  assert.ok(read(ascending.map((number) => 7 * number)).length < 10);
});

test("the sparsest file is reclaimed first, and only above the given ratio", async () => {
  const { open, blobFiles } = await setUp();
  const engine = await open();
  const model: Model = new Map();
  for (const first of [0, 100, 200]) await engine.write(append(model, first, 100));
  const garbagePercent = [50, 80, 10];
  await engine.write(remove(model, (n) => n % 100 < garbagePercent[Math.floor(n / 100)]!));
  const left = [];
  while (await engine.rewriteBlobFile!(1 / 2))
    left.push((await blobFiles()).map((file) => Number.parseInt(file)));
  assert.deepEqual(left, [
    [1, 3, 4],
    [3, 4],
  ]);
  await assertHolds(engine, model);
});

test("deleting records reads only shared blocks, whose rest stays in a blob file", async ({
  mock,
}) => {
  const engine = await (await setUp()).open();
  const backend = await openBackend(engine);
  const checkpoint = () =>
    backend.checkpoint(() => ({ index: 1, term: 1, confState: Buffer.alloc(0) }));
  const sizes = [3000, 3000, 500, 3000];
  const keys = sizes.map((_size, i) => blockKey(i).subarray(1));
  for (const [i, key] of keys.entries()) backend.append(key, Buffer.alloc(sizes[i]!));
  await checkpoint();
  const reads = mock.method(engine as Required<Engine>, "getWarmBlobs");
  for (const key of keys.slice(0, 2)) backend.deleteRecords(key, key, 3000);
  await checkpoint();
  assert.deepEqual(
    reads.mock.calls.flatMap((call) => call.arguments[0]),
    [keys[1]],
  );
  const lengths = keys.map((key) => backend.get(buckets.keyValue, key)?.length);
  assert.deepEqual(lengths, [undefined, undefined, 500, 3000]);
  assert.notEqual(engine.locate!(blockKey(1)), undefined);
});
