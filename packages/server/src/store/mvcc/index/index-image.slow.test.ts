import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import type { File } from "../../../base/env/file-system.ts";
import { readFile, tryStat, writeFully } from "../../../base/env/file-io.ts";
import { MemoryFileSystem } from "../../../base/env/testing/memory-file-system.ts";
import { nodeClock } from "../../../base/env/node-env.ts";
import { FaultFileSystem, MUTATING_KINDS } from "../../../base/env/testing/fault-file-system.ts";
import { Prng } from "../../../base/lib/testing/prng.ts";
import { caseCount } from "../../../testing/cases.ts";
import type { ImageHeader, ImageOrigin } from "./image-header.ts";
import {
  type ImageMetadata,
  readIndexImage,
  checkOrigin,
  removeIndexImage,
  writeIndexImage,
} from "./index-image.ts";
import { visitLeases } from "./leaf-writer.ts";
import { TreeIndex } from "./tree-index.ts";

const directory = "/store";
const path = `${directory}/index-image`;
const origin: ImageOrigin = { checkpoint: 9, appliedIndex: 7, appliedTerm: 3, compactRevision: -1 };
const metadata: ImageMetadata = { ...origin, currentRevision: 5000, keysTotal: 12 };
const pause = (): Promise<void> => Promise.resolve();
const expectOrigin =
  (state: ImageOrigin) =>
  (header: ImageHeader): void =>
    checkOrigin(header, state);

async function createDisk(): Promise<MemoryFileSystem> {
  const fs = new MemoryFileSystem({ clock: nodeClock });
  await fs.mkdir(directory, 0o700);
  await fs.syncDirectory("/");
  return fs;
}

async function reload(fs: MemoryFileSystem): Promise<TreeIndex> {
  const image = await readIndexImage({ fs, directory }, expectOrigin(origin), pause);
  assert.ok(image !== undefined);
  const index = new TreeIndex();
  await index.load(image.blocks, image.header.currentRevision, pause);
  assert.equal(index.size, image.header.size);
  return index;
}

/** Applies puts, deletes and single-key compactions to an index. */
class IndexWriter {
  readonly index: TreeIndex;
  #main: number;

  constructor(index: TreeIndex, main: number) {
    this.index = index;
    this.#main = main;
  }

  apply({ op, key, lease }: Change): void {
    const main = ++this.#main;
    if (op === "put") {
      const keyIndex = this.index.getOrCreate(key);
      keyIndex.put(main, 0);
      keyIndex.put(main, 1);
      keyIndex.lease = lease;
      return;
    }
    const keyIndex = this.index.get(key);
    if (op === "compact") {
      if (keyIndex?.compact(main, () => undefined) === false) this.index.delete(key);
    } else if (keyIndex?.isDeleted === false) {
      keyIndex.tombstone(main, 3);
      keyIndex.lease = 0n;
    }
  }
}

interface Change {
  readonly op: "put" | "delete" | "compact";
  readonly key: string;
  readonly lease: bigint;
}

function dump(index: TreeIndex, start = "", end?: string): unknown[] {
  const entries: unknown[] = [];
  index.visit(start, end, (key, keyIndex) => {
    const { lease, length } = keyIndex;
    for (let i = 0; i < length; i++) {
      const main = keyIndex.mainAt(i);
      const sub = keyIndex.subAt(i);
      entries.push([key, main, sub, keyIndex.createdAt(i), keyIndex.versionAt(i), lease]);
    }
    return true;
  });
  return entries;
}

/** Generates keys from a small set, which repeat, and keys of arbitrary bytes. */
const keyArb = fc.oneof(
  fc.integer({ min: 0, max: 400 }).map((number) => `k${number}`),
  fc
    .uint8Array({ minLength: 1, maxLength: 4 })
    .map((bytes) => Buffer.from(bytes).toString("latin1")),
);
const changeArb: fc.Arbitrary<Change> = fc.record({
  op: fc.constantFrom("put", "put", "put", "put", "delete", "compact"),
  key: keyArb,
  lease: fc.constantFrom(0n, 0n, 0n, 5n, -(2n ** 63n)),
});
const changesArb = fc.array(changeArb, { maxLength: 1200, size: "max" });

test("an index loaded from its image equals the original and behaves the same afterward", async () => {
  await fc.assert(
    fc.property(changesArb, changesArb, keyArb, keyArb, async (before, after, start, end) => {
      const original = new IndexWriter(new TreeIndex(), 1);
      for (const change of before) original.apply(change);
      const fs = await createDisk();
      await writeIndexImage({ fs, directory }, original.index, metadata, pause);
      const loaded = new IndexWriter(await reload(fs), 1 + before.length);
      for (const change of after) {
        original.apply(change);
        loaded.apply(change);
        assert.equal(loaded.index.size, original.index.size);
      }
      // Some leaves were never decoded, so the second image copies them unchanged.
      await writeIndexImage({ fs, directory }, loaded.index, metadata, pause);
      const reloaded = await reload(fs);
      assert.deepEqual(dump(reloaded, start, end), dump(original.index, start, end));
      assert.deepEqual(dump(reloaded), dump(original.index));
      assert.deepEqual(dump(loaded.index), dump(original.index));
    }),
    { numRuns: caseCount(10, 30) },
  );
});

test("an image preserves the leases of its keys", async () => {
  const writer = new IndexWriter(new TreeIndex(), 1);
  for (let i = 0; i < 500; i++) {
    writer.apply({ op: "put", key: `k${i}`, lease: i === 5 || i > 400 ? BigInt(i) : 0n });
  }
  const fs = await createDisk();
  await writeIndexImage({ fs, directory }, writer.index, metadata, pause);
  const image = await readIndexImage({ fs, directory }, expectOrigin(origin), pause);
  const leases: string[] = [];
  for (const block of image!.blocks) {
    visitLeases(block, (lease, key) => leases.push(`${key}=${lease}`));
  }
  const expected = Array.from({ length: 500 }, (_none, i) => i).filter((i) => i === 5 || i > 400);
  assert.deepEqual(leases.sort(), expected.map((i) => `k${i}=${i}`).sort());
});

/** Builds an index with several slabs and a key whose history exceeds the block size. */
function buildLargeIndex(): TreeIndex {
  const writer = new IndexWriter(new TreeIndex(), 1);
  for (let i = 0; i < 9000; i++) {
    writer.apply({ op: "put", key: `${i}`.padStart(60, "0"), lease: 0n });
  }
  for (let i = 0; i < 3000; i++) {
    writer.apply({ op: "put", key: "0".padStart(60, "0"), lease: 0n });
  }
  return writer.index;
}

test("an image with many slabs is read completely", async () => {
  const index = buildLargeIndex();
  const fs = await createDisk();
  await writeIndexImage({ fs, directory }, index, metadata, pause);
  assert.deepEqual(dump(await reload(fs)), dump(index));
  const { header } = (await readIndexImage({ fs, directory }, expectOrigin(origin), pause))!;
  assert.ok(header.slabs > 2);
  assert.equal(header.currentRevision, metadata.currentRevision);
  assert.equal(header.keysTotal, metadata.keysTotal);
});

async function change(
  fs: MemoryFileSystem,
  action: (file: File, size: number) => Promise<unknown>,
): Promise<void> {
  const file = await fs.open(path, { access: "read-write" });
  await action(file, (await file.stat()).size);
  await file.close();
}

test("a corrupt, truncated, oversized or unrelated file is rejected", async () => {
  const fs = await createDisk();
  const read = () => readIndexImage({ fs, directory }, expectOrigin(origin), pause);
  await writeIndexImage({ fs, directory }, buildLargeIndex(), metadata, pause);
  const intact = await readFile(fs, path);
  const restore = () => change(fs, (file) => writeFully(file, intact, 0));
  const offsets = Array.from({ length: 30 }, (_none, i) => Math.floor((i * intact.length) / 30));
  for (const offset of [...offsets, 5, 9, 50, 95, 96, 101, 110, intact.length - 1]) {
    const flipped = Uint8Array.of(intact[offset]! ^ 4);
    await change(fs, (file) => writeFully(file, flipped, offset));
    await assert.rejects(read(), { name: "ImageError" }, `byte ${offset}`);
    await restore();
  }
  for (const length of [0, 8, 95, 96, 300, intact.length - 1]) {
    await change(fs, (file) => file.truncate(length));
    await assert.rejects(read(), { name: "ImageError" }, `${length} bytes`);
    await restore();
  }
  await change(fs, (file, size) => writeFully(file, Uint8Array.of(0), size));
  await assert.rejects(read(), { name: "ImageError" });
  await change(fs, (file) => file.truncate(intact.length));
  await read();
});

test("an image of a different store state is rejected", async () => {
  const fs = await createDisk();
  await writeIndexImage({ fs, directory }, buildLargeIndex(), metadata, pause);
  for (const name of ["checkpoint", "appliedIndex", "appliedTerm", "compactRevision"] as const) {
    const other = { ...origin, [name]: origin[name] + 1 };
    const reading = readIndexImage({ fs, directory }, expectOrigin(other), pause);
    await assert.rejects(reading, { name: "ImageError" }, name);
  }
});

test("a failed write leaves no image, and a crashed write leaves none or a complete one", async () => {
  const index = buildLargeIndex();
  const prng = new Prng(3);
  let successes = 0;
  for (let step = 0; successes < 2; step++) {
    for (const isCrash of [false, true]) {
      const fs = await createDisk();
      let mutations = 0;
      let crash: (() => void) | undefined;
      const crashed = new Promise<void>((resolve) => {
        crash = () => {
          fs.crash("random", prng);
          resolve();
        };
      });
      const faulty = new FaultFileSystem(fs, ({ kind }) => {
        if (!MUTATING_KINDS.has(kind) || mutations++ !== step) return undefined;
        return isCrash ? { kind: "last", act: crash! } : { kind: "error", code: "ENOSPC" };
      });
      const writing = writeIndexImage({ fs: faulty, directory }, index, metadata, pause);
      const outcome = await Promise.race([
        writing.then(
          () => "written",
          () => "failed",
        ),
        crashed.then(() => "crashed"),
      ]);
      if (outcome === "written") {
        successes++;
        continue;
      }
      assert.equal(outcome, isCrash ? "crashed" : "failed");
      if (isCrash) {
        const image = await readIndexImage({ fs, directory }, expectOrigin(origin), pause);
        assert.ok(image === undefined || image.header.size === index.size);
        await removeIndexImage({ fs, directory });
      }
      assert.deepEqual(await fs.readdir(directory), []);
    }
  }
});

test("a removed image does not reappear after a crash", async () => {
  const fs = await createDisk();
  await writeIndexImage({ fs, directory }, buildLargeIndex(), metadata, pause);
  await removeIndexImage({ fs, directory });
  fs.crash("random", new Prng(1));
  assert.equal(await tryStat(fs, path), undefined);
});

test("no image is written if a key's history is too long for a block", async () => {
  const index = new TreeIndex();
  const keyIndex = index.getOrCreate("k");
  keyIndex.put(2, 0);
  const loaded = index.get("k")!;
  for (let main = 3; main < 100_100; main++) loaded.put(main, 0);
  const fs = await createDisk();
  const writing = writeIndexImage({ fs, directory }, index, metadata, pause);
  await assert.rejects(writing, { name: "ImageError" });
  assert.deepEqual(await fs.readdir(directory), []);
});

test("a scan slice limits how many long histories it decodes", async () => {
  const writer = new IndexWriter(new TreeIndex(), 1);
  for (let i = 0; i < 100; i++) {
    const key = `k${100 + i}`;
    for (let put = 0; put < 300; put++) writer.apply({ op: "put", key, lease: 0n });
  }
  const fs = await createDisk();
  await writeIndexImage({ fs, directory }, writer.index, metadata, pause);
  const index = await reload(fs);
  const keys: string[] = [];
  let next: string | undefined = "";
  while (next !== undefined) {
    const before = keys.length;
    next = index.visitSlice(next, undefined, 64, (key) => keys.push(key));
    assert.ok(keys.length - before <= 16, `a slice decoded ${keys.length - before} long histories`);
  }
  assert.deepEqual(
    keys,
    Array.from({ length: 100 }, (_none, i) => `k${100 + i}`),
  );
  assert.deepEqual(dump(index), dump(writer.index));
});
