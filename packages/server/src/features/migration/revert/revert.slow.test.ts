import assert from "node:assert/strict";
import { test } from "node:test";
import { readFile, replaceFile, tryStat, withFile } from "../../../base/env/file-io.ts";
import type { FileSystem } from "../../../base/env/file-system.ts";
import { createNodeEnv } from "../../../base/env/node-env.ts";
import {
  faultAt,
  FaultFileSystem,
  MUTATING_KINDS,
} from "../../../base/env/testing/fault-file-system.ts";
import type { MemoryFileSystem } from "../../../base/env/testing/memory-file-system.ts";
import { silentLog } from "../../../base/env/testing/silent-log.ts";
import { Prng } from "../../../base/lib/testing/prng.ts";
import { encodeRaftRequest } from "../../../store/state/raft-request.ts";
import { openStoreDir } from "../../../store/storage/store-dir.ts";
import { readPointer } from "../../../store/storage/store-pointer.ts";
import { MemoryEngines } from "../../../store/storage/testing/memory-engine.ts";
import { openWal } from "../../../consensus/wal/open-wal.ts";
import { listSegments } from "../../../consensus/wal/segment-files.ts";
import { readWal } from "../../../consensus/wal/wal-reader.ts";
import { convertEtcdData } from "../adopt/adopt.ts";
import { readEtcdMember } from "../adopt/etcd-directory.ts";
import { GUARD } from "../adopt/layout.ts";
import { entryFromEtcd } from "../etcd-protocol/entries.ts";
import { put } from "../testing/etcd-database.ts";
import { createDirectory, encodeWal, SEGMENT, WAL } from "../testing/etcd-files.ts";
import { toWalRecords } from "./etcd-files.ts";
import { revertToEtcd, type RevertOptions } from "./revert-command.ts";

const env = { ...createNodeEnv({ logLevel: "error" }), log: silentLog };
const identity = { memberId: 1n, clusterId: 99n };
const HARD_STATE = { term: 3, vote: 7n, commit: 4 };

const toTarget = (fs: FileSystem) => ({
  env: { ...env, fs },
  engines: new MemoryEngines(fs),
  dataDir: "/data",
  walDir: WAL,
});

const revert = (fs: FileSystem, options: Partial<RevertOptions> = {}): Promise<void> =>
  revertToEtcd({ ...toTarget(fs), isDryRun: false, print() {}, segmentBytes: 4096, ...options });

const entry = (index: number) =>
  entryFromEtcd(
    { index, term: 2, type: "EntryNormal", data: encodeRaftRequest(1n, put(`k${index}`)) },
    { timeMs: 0, etcdMinor: 6 },
  );

/** The store ends at entry 3. Since the conversion, the member has voted and acknowledged `entries`. */
async function createConverted(entries = [entry(4), entry(5)]): Promise<MemoryFileSystem> {
  const hardState = { term: 1, vote: 0n, commit: 3 };
  const { applied } = await readEtcdMember(
    await createDirectory(encodeWal([[1, [[1, 1]]]]), "3.7.0"),
    "/data/member/snap",
    WAL,
  );
  const log = encodeWal([
    ...toWalRecords(applied, { identity, hardState, entries: [], etcdMinor: 6 }),
  ]);
  const fs = await createDirectory(log);
  await convertEtcdData(toTarget(fs), await readEtcdMember(fs, "/data/member/snap", WAL));
  const { wal } = await openWal({ ...env, fs }, WAL);
  await wal.append({ entries, hardState: HARD_STATE }, { sync: true });
  await wal.close();
  // The preallocated zeros would only slow down each of the many reads.
  for (const { path } of await listSegments(fs, WAL)) {
    await withFile(fs, path, { access: "read-write" }, async (file) => {
      await file.truncate(65_536);
      await file.sync();
    });
  }
  await replaceFile(fs, "/data/member", "history-ages", Buffer.of(1));
  await replaceFile(fs, "/data/member", "notes.txt", Buffer.of(1));
  return fs;
}

async function assertEtcdHasAll(fs: FileSystem): Promise<void> {
  const member = await readEtcdMember(fs, "/data/member/snap", WAL);
  assert.deepEqual(
    [member.identity, member.hardState, member.applied.index, member.entries],
    [identity, HARD_STATE, 3, [entry(4), entry(5)]],
  );
}

test("after a power failure at any point, only a complete state can start, and the conversion back completes", async () => {
  const fs = await createConverted();
  const image = fs.saveImage();
  const seen = new Set<string>();
  for (let step = 0, isDone = false; !isDone; step++) {
    for (const outcome of ["lost", "kept"] as const) {
      fs.loadImage(image);
      const failed = Promise.withResolvers<boolean>();
      const act = (): void => {
        fs.crash(outcome, new Prng(step));
        failed.resolve(false);
      };
      const faulty = new FaultFileSystem(
        fs,
        faultAt(step, { kind: "last", act }, ({ kind }) => MUTATING_KINDS.has(kind)),
      );
      isDone = await Promise.race([failed.promise, revert(faulty).then(() => true)]);
      if ((await tryStat(fs, `${WAL}/${GUARD}`)) === undefined) {
        seen.add("etcd");
        await assertEtcdHasAll(fs);
      } else if (await readPointer(fs, "/data/member").catch(() => undefined)) {
        seen.add("kvorum");
        const { hardState, entries } = (await readWal(fs, WAL)).content;
        assert.deepEqual([hardState, entries.length], [HARD_STATE, 2]);
      } else {
        seen.add("neither");
        await assert.rejects(openStoreDir(toTarget(fs)), /run kvorum --revert-to-etcd/);
        await assert.rejects(revert(fs, { walDir: "/other" }), /correct --wal-dir/);
      }
      await revert(fs);
      await assertEtcdHasAll(fs);
      assert.deepEqual(
        [await fs.readdir("/data/member"), await fs.readdir(WAL)],
        [["notes.txt", "snap", "wal"], [SEGMENT]],
      );
    }
  }
  assert.equal(seen.size, 3);
});

test("a refusal or a dry run changes nothing", async () => {
  const unmarked = { ...entry(5), data: encodeRaftRequest(1n, put("k")) };
  const fs = await createConverted([entry(4), unmarked]);
  await assert.rejects(revert(fs), /cannot apply entry 5 \(put\): start this member with Kvorum/);
  const other = await createConverted();
  await revert(other, { isDryRun: true });
  Object.assign(other, { space: async () => ({ totalBytes: 1 << 30, freeBytes: 1 << 20 }) });
  await assert.rejects(revert(other), /has 1 MiB free, and etcd's files need 129 MiB/);
  for (const each of [fs, other]) {
    assert.deepEqual(await each.readdir("/data/member"), [
      "STORE",
      "etcd",
      "history-ages",
      "notes.txt",
      "store-0000000000000001",
      "wal",
    ]);
  }
});

test("a database that reads back differently does not replace the store", async () => {
  const fs = await createConverted();
  const staged = "/data/member/reverting";
  const syncDirectory = fs.syncDirectory.bind(fs);
  fs.syncDirectory = async (path) => {
    if (path === staged && (await tryStat(fs, `${staged}/snap/db`))) {
      const file = Buffer.from(await readFile(fs, `${staged}/snap/db`));
      // This turns the key b into c.
      file[file.indexOf("\n\x01b") + 2]! ^= 1;
      await replaceFile(fs, `${staged}/snap`, "db", file);
    }
    return syncDirectory(path);
  };
  await assert.rejects(revert(fs), /bucket key of .* differs from the store/);
  assert.equal(await readPointer(fs, "/data/member"), 1);
  assert.equal(await tryStat(fs, staged), undefined);
});

test("a start deletes the files of a conversion back that was interrupted early", async () => {
  const fs = await createConverted();
  await fs.mkdir("/data/member/reverting", 0o700);
  const store = await openStoreDir(toTarget(fs));
  await store.accept();
  await store.close();
  assert.equal(await tryStat(fs, "/data/member/reverting"), undefined);
});
