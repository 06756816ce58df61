import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtemp, readdir, rename, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { readFile, replaceFile } from "../../base/env/file-io.ts";
import type { FileSystem } from "../../base/env/file-system.ts";
import { JsonLog } from "../../base/env/json-log.ts";
import { MemoryFileSystem } from "../../base/env/testing/memory-file-system.ts";
import { createNodeEnv, nodeClock } from "../../base/env/node-env.ts";
import {
  FaultFileSystem,
  MUTATING_KINDS,
  type Fault,
} from "../../base/env/testing/fault-file-system.ts";
import { Prng } from "../../base/lib/testing/prng.ts";
import { caseCount } from "../../testing/cases.ts";
import { buckets } from "./buckets.ts";
import { ListBatch } from "./engine.ts";
import { createLevelEngines } from "./level/clone.ts";
import { MemoryEngines } from "./testing/memory-engine.ts";
import { openStoreDir, type StoreDir, type StoreDirOptions } from "./store-dir.ts";

const key = Buffer.from("who");
const applied = (index: number) => () => ({ index, term: 1, confState: new Uint8Array(0) });

function createOptions(fs: FileSystem, lines: string[] = []): StoreDirOptions {
  const log = new JsonLog({
    clock: nodeClock,
    level: "info",
    write: (line) => {
      lines.push(line);
    },
  });
  return {
    env: { clock: nodeClock, fs, log },
    dataDir: "/data/node1",
    engines: new MemoryEngines(fs),
  };
}

async function openAccepted(options: StoreDirOptions): Promise<StoreDir> {
  const store = await openStoreDir(options);
  await store.accept();
  return store;
}

function readName(store: StoreDir): string | undefined {
  const value = store.backend.get(buckets.meta, key);
  return value === undefined ? undefined : Buffer.from(value).toString();
}

async function writeName(
  store: Pick<StoreDir, "backend">,
  name: string,
  index: number,
): Promise<void> {
  store.backend.put(buckets.meta, key, Buffer.from(name));
  await store.backend.checkpoint(applied(index));
}

test("a new data directory gets private directories and an empty store", async () => {
  const fs = new MemoryFileSystem({ clock: nodeClock });
  const store = await openStoreDir(createOptions(fs));
  assert.equal(store.backend.loadApplied(), undefined);
  assert.equal(store.walDir, "/data/node1/member/wal");
  assert.equal((await fs.stat("/data/node1")).mode, 0o700);
  assert.equal((await fs.stat("/data/node1/member")).mode, 0o700);
  assert.deepEqual(await fs.readdir("/data/node1/member"), ["STORE", "store-0000000000000001"]);
  await writeName(store, "first", 1);
  await store.close();
  const reopened = await openStoreDir(createOptions(fs));
  assert.equal(readName(reopened), "first");
  await reopened.close();
});

test("a startup that fails after STORE points to its clone keeps the clone", async () => {
  const memory = new MemoryFileSystem({ clock: nodeClock });
  const first = await openAccepted(createOptions(memory));
  await writeName(first, "kept", 1);
  await first.close();
  let isRenamed = false;
  const fs = new FaultFileSystem(memory, ({ kind, path }): Fault | undefined => {
    isRenamed ||= kind === "rename" && path.includes("STORE");
    return isRenamed && kind === "syncDirectory" ? { kind: "error", code: "EIO" } : undefined;
  });
  const failed = await openStoreDir(createOptions(fs));
  await assert.rejects(failed.accept(), /EIO/);
  await failed.reject(new Error("rejected"));
  const reopened = await openAccepted(createOptions(memory));
  assert.equal(readName(reopened), "kept");
  await reopened.close();
});

test("a staged store replaces the live one, and the old files are removed", async () => {
  const fs = new MemoryFileSystem({ clock: nodeClock });
  const store = await openAccepted(createOptions(fs));
  await writeName(store, "old", 1);
  const staged = await store.stageStore();
  await writeName(staged, "new", 50);
  assert.equal(readName(store), "old");
  await staged.activate();
  assert.equal(readName(store), "new");
  assert.equal(store.backend, staged.backend);
  assert.deepEqual(await fs.readdir("/data/node1/member"), ["STORE", "store-0000000000000002"]);
  await store.close();
  const reopened = await openAccepted(createOptions(fs));
  assert.equal(readName(reopened), "new");
  assert.equal(reopened.backend.loadApplied()!.index, 50);
  await reopened.close();
});

test("a discarded store leaves no files", async () => {
  const fs = new MemoryFileSystem({ clock: nodeClock });
  const store = await openAccepted(createOptions(fs));
  const staged = await store.stageStore();
  await writeName(staged, "new", 50);
  await staged.discard();
  assert.deepEqual(await fs.readdir("/data/node1/member"), ["STORE", "store-0000000000000001"]);
  assert.equal(readName(store), undefined);
  await store.close();
});

test("a crash at any point of a swap leaves either the old or the new store intact", async () => {
  const outcomes = new Set<string>();
  for (let n = 0; n < 40; n++) {
    for (let seed = 0; seed < caseCount(1, 3); seed++) {
      const memory = new MemoryFileSystem({ clock: nodeClock });
      const prepared = await openStoreDir(createOptions(memory));
      await writeName(prepared, "old", 1);
      await prepared.close();
      let seen = 0;
      let activated = false;
      await new Promise<void>((resolve, reject) => {
        const fs = new FaultFileSystem(memory, (operation): Fault | undefined => {
          if (!MUTATING_KINDS.has(operation.kind) || seen++ !== n) return undefined;
          const act = (): void => {
            memory.crash("random", new Prng(seed * 1000 + n));
            resolve();
          };
          return { kind: "last", act };
        });
        const swap = async (): Promise<void> => {
          const store = await openAccepted(createOptions(fs));
          const staged = await store.stageStore();
          await writeName(staged, "new", 50);
          await staged.activate();
          activated = true;
          await store.close();
        };
        swap().then(resolve, reject);
      });
      const reopened = await openAccepted(createOptions(memory));
      const name = readName(reopened)!;
      assert.ok(name === "new" || (name === "old" && !activated), `operation ${n}: ${name}`);
      assert.equal(reopened.backend.loadApplied()!.index, name === "new" ? 50 : 1);
      assert.equal((await memory.readdir("/data/node1/member")).length, 2, `operation ${n}`);
      outcomes.add(name);
      await reopened.close();
    }
  }
  assert.deepEqual([...outcomes].sort(), ["new", "old"]);
});

test("creation can be retried after a crash", async () => {
  for (let n = 0; n < 14; n++) {
    const memory = new MemoryFileSystem({ clock: nodeClock });
    let seen = 0;
    await new Promise<void>((resolve, reject) => {
      const fs = new FaultFileSystem(memory, (operation): Fault | undefined => {
        if (!MUTATING_KINDS.has(operation.kind) || seen++ !== n) return undefined;
        const act = (): void => {
          memory.crash("random", new Prng(n));
          resolve();
        };
        return { kind: "last", act };
      });
      openAccepted(createOptions(fs)).then(() => resolve(), reject);
    });
    memory.kill();
    const store = await openAccepted(createOptions(memory));
    await writeName(store, "first", 1);
    await store.close();
  }
});

test("loose permissions on the data directory or its contents cause a warning", async () => {
  const memory = new MemoryFileSystem({ clock: nodeClock });
  const lines: string[] = [];
  await memory.mkdir("/data", 0o755);
  await memory.mkdir("/data/node1", 0o755);
  await (await openStoreDir(createOptions(memory, lines))).close();
  assert.match(lines.join(""), /check file permission/);
  const other = new MemoryFileSystem({ clock: nodeClock });
  await other.mkdir("/data", 0o755);
  await other.mkdir("/data/node1", 0o700);
  await other.mkdir("/data/node1/member", 0o750);
  await (await openStoreDir(createOptions(other, lines))).close();
  assert.match(lines.join(""), /member has mode 750/);
});

test("a dangling pointer is reported as corruption", async () => {
  const fs = new MemoryFileSystem({ clock: nodeClock });
  await (await openStoreDir(createOptions(fs))).close();
  await fs.remove("/data/node1/member/store-0000000000000001");
  await assert.rejects(openStoreDir(createOptions(fs)), { name: "CorruptionError" });
  const file = await fs.open("/data/node1/member/STORE", { access: "read-write", truncate: true });
  await file.write(Buffer.from("store-../../etc"), 0);
  await assert.rejects(openStoreDir(createOptions(fs)), { name: "CorruptionError" });
});

test("a data directory in the legacy record format is rejected with a specific error", async () => {
  const fs = new MemoryFileSystem({ clock: nodeClock });
  const options = createOptions(fs);
  const store = await openStoreDir(options);
  await writeName(store, "old", 1);
  await store.close();
  const engine = await options.engines.open("/data/node1/member/store-0000000000000001");
  const legacy = new ListBatch();
  legacy.put(Buffer.from([3, 0, 0]), Buffer.from("a record"));
  await engine.write(legacy);
  await engine.close();
  const rejection = {
    name: "StoreFormatError",
    message: /^data directory \/data\/node1 was written by an older build/,
  };
  await assert.rejects(openStoreDir(options), rejection);
  // The directory is not left locked.
  await assert.rejects(openStoreDir(options), rejection);
});

const OPEN_SCRIPT = `
  import { createNodeEnv } from ${JSON.stringify(new URL("../../base/env/node-env.ts", import.meta.url))};
  import { createLevelEngines } from ${JSON.stringify(new URL("level/clone.ts", import.meta.url))};
  import { openStoreDir } from ${JSON.stringify(new URL("store-dir.ts", import.meta.url))};
  const env = createNodeEnv({ logLevel: "fatal" });
  const opening = openStoreDir({ env, engines: createLevelEngines(env), dataDir: process.argv[1] });
  process.stdout.write(await opening.then(() => "opened", ({ code, message }) => code + " " + message));
`;

/** Opens the directory in another process and resolves to the outcome. */
async function openInOtherProcess(dataDir: string): Promise<string> {
  const args = [...process.execArgv, "--input-type=module", "--eval", OPEN_SCRIPT, dataDir];
  return (await promisify(execFile)(process.execPath, args)).stdout;
}

test("on a real disk, the store is locked exclusively, has private modes, and survives a swap and a reopen", async (t) => {
  const root = await mkdtemp(join(tmpdir(), "kvorum-store-"));
  const env = createNodeEnv({ logLevel: "fatal" });
  const engines = createLevelEngines({ clock: env.clock, fs: env.fs });
  const options = { env, dataDir: join(root, "a", "data"), engines };
  let store = await openAccepted(options);
  t.after(async () => {
    await store.close();
    await rm(root, { recursive: true });
  });
  const before = await readdir(join(root, "a", "data", "member"), { recursive: true });
  assert.match(
    await openInOtherProcess(options.dataDir),
    /^engine\/locked data directory .*\/a\/data is in use by another process$/,
  );
  assert.deepEqual(await readdir(join(root, "a", "data", "member"), { recursive: true }), before);
  assert.equal((await stat(join(root, "a", "data", "member"))).mode & 0o777, 0o700);
  await writeName(store, "old", 1);
  const staged = await store.stageStore();
  await writeName(staged, "new", 2);
  await staged.activate();
  // A live store's files can look corrupt to another process, which must still report the lock.
  const current = join(store.directory, "CURRENT");
  await rename(current, `${current}.away`);
  assert.match(await openInOtherProcess(options.dataDir), /^engine\/locked /);
  await rename(`${current}.away`, current);
  await store.close();
  store = await openAccepted(options);
  assert.match(await openInOtherProcess(options.dataDir), /^engine\/locked /);
  assert.equal(readName(store), "new");
});

test("an etcd data directory is rejected with migration advice and left unchanged", async () => {
  const fs = new MemoryFileSystem({ clock: nodeClock });
  for (const path of ["/data", "/data/node1", "/data/node1/member", "/data/node1/member/snap"]) {
    await fs.mkdir(path, 0o700);
  }
  await replaceFile(fs, "/data/node1/member/snap", "db", Buffer.from("bbolt"));
  await assert.rejects(openStoreDir(createOptions(fs)), {
    name: "StoreFormatError",
    message: /^data directory \/data\/node1 was written by etcd.*snapshot restore$/,
  });
  assert.deepEqual(await fs.readdir("/data/node1/member"), ["snap"]);
});

/** Returns all files and their contents. */
async function readAllFiles(fs: FileSystem, directory: string): Promise<Record<string, string>> {
  const content: Record<string, string> = {};
  for (const name of await fs.readdir(directory)) {
    const path = `${directory}/${name}`;
    if ((await fs.stat(path)).kind === "directory") {
      Object.assign(content, await readAllFiles(fs, path));
    } else content[path] = Buffer.from(await readFile(fs, path)).toString("base64");
  }
  return content;
}

test("a rejected startup leaves all files unchanged, even if it wrote to the store", async () => {
  const fs = new MemoryFileSystem({ clock: nodeClock });
  const first = await openAccepted(createOptions(fs));
  await writeName(first, "first", 1);
  await first.close();
  // Left by an interrupted start or swap. It may hold data that an operator needs.
  await fs.mkdir("/data/node1/member/store-0000000000000002", 0o700);
  const before = await readAllFiles(fs, "/data/node1");
  const store = await openStoreDir(createOptions(fs));
  await writeName(store, "second", 2);
  const reason = await store.reject(new Error(`corruption in ${store.directory}`));
  assert.equal(reason.message, "corruption in /data/node1/member/store-0000000000000001");
  assert.deepEqual(await readAllFiles(fs, "/data/node1"), before);
  const reopened = await openAccepted(createOptions(fs));
  assert.equal(readName(reopened), "first");
  assert.equal((await fs.readdir("/data/node1/member")).length, 2);
  await reopened.close();
});

test("a non-empty directory without a pointer is rejected, and the error explains the repair", async () => {
  const fs = new MemoryFileSystem({ clock: nodeClock });
  const store = await openAccepted(createOptions(fs));
  await writeName(store, "first", 1);
  await store.close();
  await fs.unlink("/data/node1/member/STORE");
  const before = await readAllFiles(fs, "/data/node1");
  await assert.rejects(openStoreDir(createOptions(fs)), {
    name: "CorruptionError",
    message:
      /member\/STORE: .*the file is missing; to repair it, write the line store-0000000000000001 to it$/,
  });
  assert.deepEqual(await readAllFiles(fs, "/data/node1"), before);
  await replaceFile(fs, "/data/node1/member", "STORE", Buffer.from("store-0000000000000001\n"));
  const reopened = await openAccepted(createOptions(fs));
  assert.equal(readName(reopened), "first");
  await reopened.close();
});

test("a WAL without a store is treated as a corrupt member, not as a new one", async () => {
  const fs = new MemoryFileSystem({ clock: nodeClock });
  for (const path of ["/data", "/data/node1", "/data/node1/member", "/data/node1/member/wal"]) {
    await fs.mkdir(path, 0o700);
  }
  await replaceFile(fs, "/data/node1/member/wal", "0-1.wal", Buffer.from("entries"));
  await assert.rejects(openStoreDir(createOptions(fs)), {
    message: /restore a snapshot, or let the member rejoin the cluster$/,
  });
  assert.deepEqual(await fs.readdir("/data/node1/member"), ["wal"]);
});

test("without hard links, the verified store is opened directly", async () => {
  const root = await mkdtemp(join(tmpdir(), "kvorum-no-links-"));
  const env = createNodeEnv({ logLevel: "fatal" });
  const link = (): Promise<void> =>
    Promise.reject(Object.assign(new Error("no"), { code: "EPERM" }));
  const fs: FileSystem = Object.assign(env.fs, { link });
  const options = {
    env: { ...env, fs },
    dataDir: root,
    engines: createLevelEngines({ clock: env.clock, fs }),
  };
  for (const [index, name] of ["first", "second"].entries()) {
    const store = await openAccepted(options);
    assert.equal(readName(store), index === 0 ? undefined : "first");
    await writeName(store, name, index + 1);
    await store.close();
    assert.deepEqual(await readdir(join(root, "member")), ["STORE", "store-0000000000000001"]);
  }
  await rm(join(root, "member", "store-0000000000000001", "CURRENT"));
  await assert.rejects(openStoreDir(options), { name: "CorruptionError" });
  await rm(root, { recursive: true });
});
