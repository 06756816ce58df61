import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { chownSync, mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { rmdir } from "node:fs/promises";
import { constants, tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { MemoryFileSystem } from "../env/testing/memory-file-system.ts";
import { nodeClock, nodeRandom } from "../env/node-env.ts";
import { NodeFileSystem } from "../env/node-file-system.ts";
import { FaultFileSystem, faultAt } from "../env/testing/fault-file-system.ts";
import { ManualClock } from "../env/testing/manual-clock.ts";
import { Prng } from "../lib/testing/prng.ts";
import { DirectoryStore, isStaleHandle } from "./directory-store.ts";
import { DISK_TIMEOUT_MS } from "./disk-calls.ts";
import { readObject } from "./object-store.ts";
import { openObjectStore } from "./open-store.ts";
import { parseStoreUrl } from "./store-url.ts";
import { storeConformance } from "./testing/store-conformance.ts";

const SIZES = { manyObjects: 30, largeBytes: 700_000 };
const DATA = Buffer.from("data");

function inMemory() {
  const clock = new ManualClock();
  const memory = new MemoryFileSystem({ clock });
  const fs = new FaultFileSystem(memory);
  const open = () => new DirectoryStore({ fs, clock, random: nodeRandom }, "/x/archive");
  return { clock, memory, fs, open, store: open() };
}

describe("a directory store in memory", () => {
  storeConformance(async () => inMemory().store, SIZES);

  test("an object survives a power failure, even in directories that a killed process created", async () => {
    const { memory, store, open } = inMemory();
    await memory.mkdir("/x", 0o700);
    await memory.syncDirectory("/");
    for (const path of ["/x/archive", "/x/archive/a"]) await memory.mkdir(path, 0o700);
    await store.put("a/b/c", DATA);
    memory.crash("lost", new Prng(1));
    assert.deepEqual(await readObject(open(), "a/b/c"), DATA);
  });

  test("a directory named ~ is used, but not created", async () => {
    const { fs, clock } = inMemory();
    const store = new DirectoryStore({ fs, clock, random: nodeRandom }, "/~/archive");
    await assert.rejects(store.put("a", DATA), /give the full path/);
    await fs.mkdir("/~", 0o700);
    await store.put("a", DATA);
  });

  test("a failed write is explained and leaves no file", async () => {
    for (const [operation, code, kind, message] of [
      ["write", "ENOSPC", "unavailable", /^cannot write \/x\/archive\/a: no space left/],
      ["sync", "EIO", "unavailable", /EIO.*check the disk/],
      ["rename", "EACCES", "denied", /permission denied; give user 1000 access/],
    ] as const) {
      const { fs, store } = inMemory();
      fs.decide = faultAt(0, { kind: "error", code }, (call) => call.kind === operation);
      await assert.rejects(store.put("a", DATA), { kind, message });
      assert.deepEqual(await fs.readdir("/x/archive"), []);
    }
    const { store } = inMemory();
    await store.put("file", DATA);
    await assert.rejects(store.put("file/a", DATA), { kind: "misconfigured" });
  });

  test("a hung file system times out, and holds at most two calls", async () => {
    const { clock, fs, store } = inMemory();
    let calls = 0;
    fs.decide = () => (calls++, { kind: "hang" });
    const hung = { kind: "unavailable", message: /has not responded for 60s/ };
    const results = [1, 2, 3].map(() => assert.rejects(store.list(""), hung));
    await nextTurn();
    clock.advance(DISK_TIMEOUT_MS);
    await Promise.all(results);
    await assert.rejects(store.put("a", DATA), hung);
    assert.equal(calls, 2);
  });

  test("an unfinished upload is hidden, and removed once it is old", async () => {
    const { clock, fs, store, open } = inMemory();
    await new Promise<void>((act) => {
      fs.decide = faultAt(0, { kind: "last", act }, ({ kind }) => kind === "sync");
      void open().put("d/a", DATA);
    });
    assert.deepEqual([await store.list(""), await store.listDirectories("")], [[], []]);
    await store.removeAbandonedUploads("", clock.wallMs());
    assert.equal((await fs.readdir("/x/archive/d")).length, 1);
    await store.removeAbandonedUploads("", clock.wallMs() + 1);
    assert.deepEqual(await fs.readdir("/x/archive/d"), []);
  });

  test("a stale NFS handle is retried, and never passes for absence", async () => {
    const stale = { kind: "error", code: "ESTALE" } as const;
    const data = randomBytes(SIZES.largeBytes);
    const { fs, store } = inMemory();
    const operations = [
      () => store.put("d/a", data),
      async () => assert.ok(data.equals(await readObject(store, "d/a"))),
      async () => assert.equal((await store.list("")).length, 1),
      () => store.delete(["d/missing"]),
    ];
    for (const operation of operations) {
      for (let index = 0; index < 10; index++) {
        fs.decide = faultAt(index, stale, () => true);
        await operation();
      }
      fs.decide = () => stale;
      await assert.rejects(operation(), { kind: "unavailable", message: /ESTALE.*mount/ });
    }
    const unnamed = { code: "Unknown system error", errno: -constants.errno.ESTALE };
    assert.ok(isStaleHandle(Object.assign(new Error(), unnamed)));
  });

  test("a file that another host deletes or replaces during a read is reported as such", async () => {
    for (const isDeleted of [true, false]) {
      const { fs, store } = inMemory();
      await store.put("a", randomBytes(SIZES.largeBytes));
      const chunks = store.get("a");
      await chunks.next();
      await (isDeleted ? store.delete(["a"]) : store.put("a", randomBytes(SIZES.largeBytes)));
      fs.decide = faultAt(0, { kind: "error", code: "ESTALE" }, ({ kind }) => kind === "read");
      await assert.rejects(chunks.next(), isDeleted ? { kind: "not-found" } : /was replaced/);
    }
  });

  test("a listing skips a file that vanishes", async () => {
    const { fs, store } = inMemory();
    for (const name of ["a", "b"]) await store.put(name, DATA);
    fs.decide = faultAt(0, { kind: "error", code: "ENOENT" }, ({ kind }) => kind === "stat");
    assert.deepEqual(await store.list(""), [{ name: "b", bytes: 4 }]);
  });
});

describe("a directory store on disk", () => {
  let root = "";
  before(() => void (root = mkdtempSync(join(tmpdir(), "kvorum-objects-"))));
  after(() => rmSync(root, { recursive: true }));
  const env = { fs: new NodeFileSystem(), clock: nodeClock, random: nodeRandom };
  const newDirectory = (): string => mkdtempSync(join(root, "store-"));
  const open = (path: string) => openObjectStore(parseStoreUrl(`file://${path}`), env, {});

  storeConformance(() => open(join(newDirectory(), "archive")), SIZES);

  test("emptied directories are removed, and another writer recreates them", async () => {
    const path = newDirectory();
    const fs = Object.assign(new NodeFileSystem(), { removeEmptyDirectory: rmdir });
    const [writer, pruner] = [await open(path), new DirectoryStore({ ...env, fs }, path)];
    for (const name of ["a/b/c", "kept/x", "kept/y"]) await writer.put(name, DATA);
    await pruner.delete(["a/b/c", "kept/x"]);
    assert.deepEqual(readdirSync(path), ["kept"]);
    await writer.put("a/b/c", DATA);
    assert.deepEqual(await readObject(pruner, "a/b/c"), DATA);
  });

  const skip = env.fs.uid !== 0 && "needs root";
  test("root's objects are private and belong to the archive's owner", { skip }, async () => {
    const path = newDirectory();
    chownSync(path, 4321, 4321);
    await (await open(path)).put("a/b", DATA);
    const stats = ["a", "a/b"].map((name) => statSync(join(path, name)));
    assert.deepEqual(
      stats.map(({ uid, mode }) => `${uid} ${(mode & 0o777).toString(8)}`),
      ["4321 700", "4321 600"],
    );
  });
});
