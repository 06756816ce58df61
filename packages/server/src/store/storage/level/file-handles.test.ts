import assert from "node:assert/strict";
import { test } from "node:test";
import type { File } from "../../../base/env/file-system.ts";
import { MemoryFileSystem } from "../../../base/env/testing/memory-file-system.ts";
import { nodeClock } from "../../../base/env/node-env.ts";
import { FileHandles, fileHandlesMax } from "./file-handles.ts";

/** A file system that records which files are open. */
class TrackingFileSystem extends MemoryFileSystem {
  readonly opened = new Set<string>();
  descriptorsMax = Infinity;

  constructor() {
    super({ clock: nodeClock });
  }

  override async open(path: string): Promise<File> {
    if (this.opened.size === this.descriptorsMax) {
      throw Object.assign(new Error("too many open files"), { code: "EMFILE" });
    }
    const file = await super.open(path, { access: "read-write", create: "if-missing" });
    this.opened.add(path);
    return Object.assign(Object.create(file) as File, {
      close: () => {
        this.opened.delete(path);
        return file.close();
      },
    });
  }
}

async function createTrackingFs(): Promise<TrackingFileSystem> {
  const fs = new TrackingFileSystem();
  await fs.mkdir("store", 0o700);
  return fs;
}

test("tables and logs are held open from discovery until deletion", async () => {
  const fs = await createTrackingFs();
  const handles = new FileHandles(fs, "store", 1000);
  await handles.update(["000001.ldb", "000002.log", "CURRENT", "LOG", "MANIFEST-000003"]);
  assert.deepEqual(fs.opened, new Set(["store/000001.ldb", "store/000002.log"]));
  await handles.update(["000001.ldb", "000004.ldb", "CURRENT"]);
  assert.deepEqual(fs.opened, new Set(["store/000001.ldb", "store/000004.ldb"]));
  await handles.close();
  assert.equal(fs.opened.size, 0);
  await handles.update(["000001.ldb"]);
  assert.equal(fs.opened.size, 0);
});

test("the limit is a fifth of the open-file limit, and at most 1,000", () => {
  assert.deepEqual([1024, 4096, 20_000, Infinity].map(fileHandlesMax), [204, 819, 1000, 1000]);
});

test("running out of file descriptors closes all open files and disables holding", async () => {
  const fs = await createTrackingFs();
  const handles = new FileHandles(fs, "store", 1000);
  fs.descriptorsMax = 3;
  await handles.update(["1.ldb", "2.ldb"]);
  assert.equal(fs.opened.size, 2);
  await handles.update(["1.ldb", "2.ldb", "3.ldb", "4.ldb", "5.ldb"]);
  assert.equal(fs.opened.size, 0);
  await handles.update(["1.ldb"]);
  assert.equal(fs.opened.size, 0);
});

test("the limit is respected, and files that cannot be opened are skipped", async () => {
  const fs = await createTrackingFs();
  const handles = new FileHandles(fs, "store", 1000);
  const names = Array.from({ length: 1005 }, (_none, index) => `${index}.ldb`);
  await handles.update(["nowhere/1.ldb", ...names]);
  assert.equal(fs.opened.size, 1000);
  assert.equal(fs.opened.has("store/nowhere/1.ldb"), false);
  await handles.update(names.slice(10));
  assert.equal(fs.opened.has("store/1004.ldb"), true);
  assert.equal(fs.opened.size, 995);
  await handles.close();
});

test("close waits for a running update and leaves no files open", async () => {
  const fs = await createTrackingFs();
  const handles = new FileHandles(fs, "store", 1000);
  const update = handles.update(["1.ldb", "2.ldb", "3.ldb"]);
  await handles.close();
  await update;
  assert.equal(fs.opened.size, 0);
});

test("a file stays open until its reads finish", async () => {
  const fs = await createTrackingFs();
  const handles = new FileHandles(fs, "store", 1000);
  await handles.update(["1.ldb"]);
  const { promise, resolve } = Promise.withResolvers<string>();
  const read = handles.read("1.ldb", () => promise);
  const updated = handles.update([]);
  assert.equal(fs.opened.size, 1);
  resolve("content");
  assert.equal(await read, "content");
  await updated;
  assert.equal(fs.opened.size, 0);
  assert.equal(await handles.read("1.ldb", () => promise), undefined);
});
