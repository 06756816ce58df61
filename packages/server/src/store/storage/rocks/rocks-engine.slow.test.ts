import assert from "node:assert/strict";
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { nodeClock } from "../../../base/env/node-env.ts";
import { NodeFileSystem } from "../../../base/env/node-file-system.ts";
import { Prng } from "../../../base/lib/testing/prng.ts";
import { buckets } from "../buckets.ts";
import { type Engine, ListBatch } from "../engine.ts";
import { createEngines } from "../engines.ts";
import { entryBatches } from "../entry-batches.ts";
import { engineConformance } from "../testing/engine-conformance.ts";
import { skipWithoutRocks } from "../testing/rocks-available.ts";
import { BINDING_VERSION } from "./binding.ts";

const skip = skipWithoutRocks();
const host = { clock: nodeClock, fs: new NodeFileSystem() };

engineConformance(
  "rocksdb",
  async () => {
    const directory = mkdtempSync(join(tmpdir(), "kvorum-rocks-"));
    const cleanUp = async () => rmSync(directory, { recursive: true });
    return { open: createEngines(host, "rocksdb").open, directory, cleanUp };
  },
  skip,
);

const pageKey = (index: number, bucket: number = buckets.keyMeta) => Buffer.of(bucket, index);
const blockKey = (index: number) => Buffer.concat([Buffer.of(buckets.keyValue, index)], 18);
const page = (index: number, bytes = 3000) => Buffer.alloc(bytes, `page ${index};`);

function put(engine: Engine, entries: readonly (readonly [Buffer, Buffer | undefined])[]) {
  const batch = new ListBatch();
  for (const [key, value] of entries) {
    if (value === undefined) batch.delete(key);
    else batch.put(key, value);
  }
  return engine.write(batch);
}

async function contents(engine: Engine): Promise<string[]> {
  const found: string[] = [];
  for await (const entries of entryBatches(engine.iterate())) {
    for (const entry of entries) found.push(Buffer.concat(entry).toString("latin1"));
  }
  return found;
}

/** Also waits until RocksDB has deleted the files that it has replaced, which it does in the background. */
async function flushAndWait(engine: Engine): Promise<void> {
  while ((await engine.obsoleteFiles!()).length > 0);
}

function setUp(t: TestContext) {
  const root = mkdtempSync(join(tmpdir(), "kvorum-rocks-"));
  const opened: Engine[] = [];
  t.after(async () => {
    for (const engine of opened) await engine.close();
    for (const name of readdirSync(root)) engines.discard!(join(root, name));
    rmSync(root, { recursive: true });
  });
  const warnings: string[] = [];
  const log = { warn: (...line: unknown[]) => void warnings.push(JSON.stringify(line)) };
  const engines = createEngines({ ...host, log }, "rocksdb");
  let count = 0;
  const newDirectory = () => {
    const directory = join(root, String(count++));
    mkdirSync(directory);
    return directory;
  };
  const track = (engine: Engine | undefined): Engine => (opened.push(engine!), engine!);
  return {
    engines,
    warnings,
    newDirectory,
    track,
    open: async (directory: string) => track(await engines.open(directory)),
    clone: async (from: string) => track(await engines.openClone(from, newDirectory())),
  };
}

/** Leaves a table, a blob file and a log with several batches, as a killed process would. */
async function crashedStore(t: TestContext, bucket?: number) {
  const setup = setUp(t);
  const [source, directory] = [setup.newDirectory(), setup.newDirectory()];
  const engine = await setup.open(source);
  for (let i = 0; i < 10; i++) {
    await put(engine, [[pageKey(i, bucket), page(i, i % 2 === 0 ? 3000 : 100)]]);
    if (i === 5) await flushAndWait(engine);
  }
  cpSync(source, directory, { recursive: true });
  const find = (pattern: RegExp) =>
    join(directory, readdirSync(directory).findLast((name) => pattern.test(name))!);
  return { ...setup, directory, find, expected: await contents(engine) };
}

function edit(path: string, change: (bytes: Buffer) => void): void {
  const bytes = readFileSync(path);
  change(bytes);
  writeFileSync(path, bytes);
}

const readAll = (directory: string) =>
  readdirSync(directory).map((name) => [name, readFileSync(join(directory, name))]);

const isOnDisk = (directory: string, text: string): boolean =>
  readAll(directory).some(([, bytes]) => bytes!.includes(text));

test("the installation advice names the pinned version of the binding", () => {
  for (const path of ["../../../../package.json", "../../../../../../package.json"]) {
    const manifest = JSON.parse(readFileSync(new URL(path, import.meta.url), "utf8"));
    assert.equal(manifest.optionalDependencies["@harperfast/rocksdb-js"], BINDING_VERSION);
  }
});

test("a clone has all data, shares the lock, and leaves the original as is", {
  skip,
}, async (t) => {
  const { directory, clone, open, expected } = await crashedStore(t);
  const before = readAll(directory);
  const engine = await clone(directory);
  assert.deepEqual(await contents(engine), expected);
  await assert.rejects(clone(directory), { code: "engine/locked" });
  await assert.rejects(open(directory), { code: "engine/locked" });
  await put(engine, [[pageKey(0), undefined]]);
  await engine.compact();
  await engine.close();
  assert.deepEqual(readAll(directory), before);
});

test("a live clone is independent of the engine that is still open", { skip }, async (t) => {
  const { engines, newDirectory, open, track } = setUp(t);
  const from = newDirectory();
  const original = await open(from);
  await put(original, [[pageKey(1), page(1)]]);
  await original.flush();
  await put(original, [[pageKey(2), page(2)]]);
  const expected = await contents(original);
  const copy = track(await engines.openLiveClone(from, newDirectory()));
  await original.compact();
  await original.close();
  rmSync(from, { recursive: true });
  await copy.compact();
  assert.deepEqual(await contents(copy), expected);
});

for (const pattern of [/\.log$/, /^\d+\.blob$/, /^MANIFEST/, /^CURRENT$/]) {
  test(`a flipped bit in ${pattern.source} is corrected and reported`, { skip }, async (t) => {
    const { directory, find, clone, warnings, expected } = await crashedStore(t);
    const path = find(pattern);
    const { size } = statSync(path);
    const prng = new Prng(size);
    for (const offset of [0, Math.min(size - 1, 38), size - 1, prng.nextInt(size)]) {
      const flip = (bytes: Buffer) => void (bytes[offset]! ^= 4);
      edit(path, flip);
      const engine = await clone(directory);
      assert.deepEqual(await contents(engine), expected, `offset ${offset}`);
      assert.ok(warnings.splice(0).join().includes(path), `offset ${offset}`);
      await engine.compact();
      await engine.close();
      edit(path, flip);
    }
  });
}

test("a page that is beyond repair is left to its reader, and compacts", { skip }, async (t) => {
  const { directory, find, clone } = await crashedStore(t);
  edit(find(/^\d+\.blob$/), (bytes) => bytes.fill(0, 500, 1000));
  const engine = await clone(directory);
  assert.notDeepEqual(engine.get(pageKey(0)), page(0));
  await engine.compact();
  await put(engine, [[pageKey(20), page(20)]]);
  assert.deepEqual(engine.get(pageKey(2)), page(2));
});

const remove = (path: string) => rmSync(path);
const halve = (path: string) => truncateSync(path, statSync(path).size >> 1);
const overwrite = (path: string) => edit(path, (bytes) => bytes.fill(7, 100, 120));
const FATAL: readonly (readonly [RegExp, (path: string) => void])[] = [
  [/^CURRENT$/, remove],
  [/\.log$/, remove],
  [/\.log$/, overwrite],
  [/^MANIFEST/, remove],
  [/^MANIFEST/, halve],
  [/\.sst$/, remove],
  [/\.sst$/, halve],
  [/\.sst$/, overwrite],
  [/^\d+\.blob$/, remove],
  [/^\d+\.blob$/, halve],
  [/^\d+\.blob$/, overwrite],
];

for (const [pattern, corrupt] of FATAL) {
  test(`${corrupt.name} ${pattern.source}: the error names the file`, { skip }, async (t) => {
    const { directory, find, clone, open } = await crashedStore(t, buckets.authRoles);
    const path = find(pattern);
    corrupt(path);
    const before = readAll(directory);
    const message = new RegExp(`${path.slice(directory.length + 1)}.*member replace`);
    // RocksDB itself would delete the tables on the second attempt.
    for (let attempt = 0; attempt < 2; attempt++) await assert.rejects(clone(directory), message);
    assert.deepEqual(readAll(directory), before);
    await assert.rejects(open(directory), message);
  });
}

test("a torn last batch is dropped, in a clone and in place", { skip }, async (t) => {
  const { directory, find, clone, open, expected } = await crashedStore(t);
  const log = find(/\.log$/);
  truncateSync(log, statSync(log).size - 20);
  for (const opener of [clone, open]) {
    const engine = await opener(directory);
    assert.deepEqual(await contents(engine), expected.slice(0, -1));
    await engine.close();
  }
});

test("a manifest append of which only the end reached the disk is dropped", { skip }, async (t) => {
  const { directory, find, open, clone, newDirectory, expected } = await crashedStore(t);
  await (await open(directory)).close();
  const engine = await open(directory);
  await engine.compact();
  await flushAndWait(engine);
  await put(engine, [[pageKey(9), page(9, 100)]]);
  const crashed = newDirectory();
  cpSync(directory, crashed, { recursive: true });
  const manifest = find(/^MANIFEST/);
  const { size } = statSync(manifest);
  await engine.flush();
  const torn = readFileSync(manifest).fill(0, size, size + 20);
  writeFileSync(manifest.replace(directory, crashed), torn);
  assert.deepEqual(await contents(await clone(crashed)), expected);
});

test("a compaction reclaims the padding between small appends", { skip }, async (t) => {
  const { newDirectory, open } = setUp(t);
  const engine = await open(newDirectory());
  for (let i = 0; i < 50; i++) await put(engine, [[blockKey(i), page(i, 60)]]);
  const range = { gte: blockKey(0), lt: blockKey(50) };
  assert.ok((await engine.rangeBytes(range)) > 20_000);
  await engine.compact(range);
  assert.ok((await engine.rangeBytes(range)) < 6000);
  assert.deepEqual(engine.get(blockKey(49)), page(49, 60));
});

test("a blob that is corrupted while open is named, with the remedy", { skip }, async (t) => {
  const { directory, find, open, clone, expected } = await crashedStore(t);
  const path = find(/^\d+\.blob$/);
  const engine = await open(directory);
  edit(path, (bytes) => void (bytes[1000]! ^= 1));
  const message = new RegExp(`${path}.*restart the member`);
  await assert.rejects(contents(engine), message);
  assert.throws(() => engine.get(pageKey(0)), /restart the member/);
  await assert.rejects(engine.compact(), { code: "engine/corrupt", message });
  await assert.rejects(put(engine, [[pageKey(20), page(20)]]), message);
  assert.deepEqual(engine.get(pageKey(2)), page(2));
  await engine.close();
  assert.deepEqual(await contents(await clone(directory)), expected);
});

test("record blocks stay out of RocksDB, also when they are rewritten", { skip }, async (t) => {
  const { newDirectory, open } = setUp(t);
  const directory = newDirectory();
  const engine = await open(directory);
  await put(
    engine,
    [1, 2, 3].map((i) => [blockKey(i), page(i)]),
  );
  await put(engine, [
    [blockKey(1), page(11)],
    [blockKey(2), page(12)],
    [blockKey(2), undefined],
    [blockKey(3), undefined],
    [blockKey(3), page(13)],
  ]);
  await engine.close();
  const holders = readAll(directory).filter(([, bytes]) => bytes!.includes("page 1"));
  assert.deepEqual(
    holders.map(([name]) => name),
    ["values-000001.blob"],
  );
  const values = await (await open(directory)).getMany([1, 2, 3].map(blockKey));
  assert.deepEqual(values, [page(11), undefined, page(13)]);
});

test("expunge removes deleted values from every file", { skip }, async (t) => {
  const { directory, open } = await crashedStore(t);
  const engine = await open(directory);
  await put(
    engine,
    [0, 1, 6, 7].map((i) => [pageKey(i), undefined]),
  );
  const iterator = engine.iterate();
  await engine.expunge!();
  assert.notDeepEqual(await engine.obsoleteFiles!(), [], "an iterator pins the replaced files");
  await iterator.close();
  await flushAndWait(engine);
  const remaining = [0, 1, 2, 3, 6, 7].filter((i) => isOnDisk(directory, `page ${i};`));
  assert.deepEqual(remaining, [2, 3]);
});

test("compacting a range frees the garbage in RocksDB's blob files", { skip }, async (t) => {
  const { newDirectory, open } = setUp(t);
  const engine = await open(newDirectory());
  const indexes = Array.from({ length: 100 }, (_none, i) => i);
  await put(
    engine,
    indexes.map((i) => [pageKey(i), page(i, 20_000)]),
  );
  await engine.flush();
  const range = { gte: pageKey(0), lt: pageKey(200) };
  assert.ok((await engine.rangeBytes(range)) > 1_500_000);
  await put(
    engine,
    indexes.slice(10).map((i) => [pageKey(i), undefined]),
  );
  await engine.compact(range);
  await flushAndWait(engine);
  assert.ok((await engine.sizeBytes()) < 300_000);
});

test("a directory keeps its engine, and rejects another", { skip }, async (t) => {
  const { newDirectory } = setUp(t);
  for (const [name, other] of [
    ["leveldb", "rocksdb"],
    ["rocksdb", "leveldb"],
  ] as const) {
    const directory = newDirectory();
    const resolve = (requested?: typeof name) =>
      createEngines(host, requested).forDirectory!(directory);
    assert.equal((await resolve(other)).name, other);
    await (await createEngines(host, name).open(directory)).close();
    assert.equal((await resolve()).name, name);
    await assert.rejects(resolve(other), new RegExp(`is ${other}, but .* uses ${name}`));
    rmSync(join(directory, "ROCKSDB"), { force: true });
    assert.equal((await resolve()).name, name);
  }
});
