import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import workerThreads from "node:worker_threads";
import { KeyValue } from "@kvorum/proto";
import { openSnapshotStream, type SnapshotFile } from "./snapshot-stream.ts";
import { collect } from "./testing/images.ts";
import type { Clock } from "../../base/env/env.ts";
import { SimTime } from "../../testing/sim/sim-clock.ts";
import { nodeClock } from "../../base/env/node-env.ts";
import { NodeFileSystem } from "../../base/env/node-file-system.ts";
import { EntrySlice } from "../../base/lib/entry-slice.ts";
import { encodeApplied } from "../state/applied.ts";
import { etcdBuckets } from "./etcd-buckets.ts";
import { importEtcdRecord } from "../mvcc/records/etcd-records.ts";
import { encodeRevision } from "../mvcc/revision.ts";
import { createHistoryTarget } from "../mvcc/testing/test-store.ts";
import { createConfState } from "../../consensus/raft/messages.ts";
import type { Backend } from "../storage/backend.ts";
import { classicLevelOpener } from "../storage/level/classic-level.ts";
import { openBackend } from "../storage/open-backend.ts";
import { SnapshotThreads, type ThreadScript } from "./snapshot-threads.ts";

const SOURCE_SCRIPT: ThreadScript = {
  url: new URL("snapshot-thread.ts", import.meta.url),
  flags: ["--conditions=source"],
};
const requestCounter = new Int32Array(new SharedArrayBuffer(4));
/** Each value is larger than a chunk, and the file has more chunks than can be in flight at once. */
const RECORDS = 12;
const VALUE_BYTES = 900_000;

const applied = encodeApplied({ index: 7, term: 1, confState: createConfState() });

interface Store {
  readonly directory: string;
  readonly backend: Backend;
  readonly threads: SnapshotThreads;
  readonly checkpoint: () => Promise<void>;
}

async function createFilledStore(t: TestContext, clock: Clock = nodeClock): Promise<Store> {
  const directory = await mkdtemp(join(tmpdir(), "kvorum-snapshot-"));
  const threads = new SnapshotThreads(clock, SOURCE_SCRIPT);
  const fs = new NodeFileSystem();
  const openEngine = classicLevelOpener({ clock: nodeClock, fs, sharing: threads });
  const backend = await openBackend(await openEngine(directory));
  t.after(async () => {
    await backend.close();
    await rm(directory, { recursive: true });
  });
  for (let main = 2; main < 2 + RECORDS; main++) putRecord(backend, main);
  return { directory, backend, threads, checkpoint: () => backend.checkpoint(() => applied) };
}

function putRecord(backend: Backend, main: number): void {
  const key = Buffer.from(`key ${main}`);
  const value = Buffer.alloc(VALUE_BYTES, main);
  const kv = { key, value, createRevision: main, modRevision: main, version: 1 };
  const record = KeyValue.encode(KeyValue.create(kv));
  importEtcdRecord(createHistoryTarget(backend), EntrySlice.of(encodeRevision(main, 0), record));
}

async function readAll(file: SnapshotFile): Promise<Buffer> {
  const copies: Buffer[] = [];
  for await (const chunk of file.chunks) {
    copies.push(Buffer.from(chunk));
    file.release(chunk);
  }
  return Buffer.concat(copies);
}

async function createFile({ directory, threads, checkpoint }: Store): Promise<Buffer> {
  const file = await threads.open(directory, checkpoint, requestCounter);
  assert.ok(file !== undefined);
  const image = await readAll(file);
  await file.close();
  assert.equal(image.length, file.totalBytes);
  return image;
}

test("a thread creates the same snapshot files as the event loop", async (t) => {
  const store = await createFilledStore(t);
  for (let main = 2 + RECORDS; main < 5 + RECORDS; main++) {
    putRecord(store.backend, main);
    const image = await createFile(store);
    const view = await store.backend.frozenView(() => applied);
    const expected = await collect((await openSnapshotStream(await etcdBuckets(view))).chunks);
    await view.close();
    assert.ok(image.equals(expected));
  }
});

test("an idle thread exits, and the next file gets a new one", async (t) => {
  const time = new SimTime();
  const store = await createFilledStore(t, time.createClock());
  const started = once(process, "worker");
  const image = await createFile(store);
  const [worker] = await started;
  await Promise.all([once(worker, "exit"), time.run(60_000)]);
  assert.ok(image.equals(await createFile(store)));
});

test("a thread that has finished its file is reused", async (t) => {
  const store = await createFilledStore(t);
  const unfinished = await store.threads.open(store.directory, store.checkpoint, requestCounter);
  // One thread is busy, so there can be only one more.
  const images = [await createFile(store), await createFile(store), await createFile(store)];
  assert.ok(images.every((image) => image.equals(images[0]!)));
  await unfinished?.close();
});

test("corrupt records fail a snapshot file, and a partial one omits them", async (t) => {
  const { directory, backend, threads, checkpoint } = await createFilledStore(t);
  const main = 2 + RECORDS;
  const key = encodeRevision(main, 0);
  const kv = KeyValue.create({ key: Buffer.from("lost"), createRevision: main, version: 1 });
  const withoutRecord = { ...createHistoryTarget(backend), append: () => undefined };
  importEtcdRecord(withoutRecord, EntrySlice.of(key, KeyValue.encode(kv)));
  putRecord(backend, main + 1);
  const file = await threads.open(directory, checkpoint, requestCounter);
  assert.ok(file !== undefined);
  await assert.rejects(readAll(file), {
    name: "CorruptRecordError",
    message: 'kvorum: corrupt on this member: key "lost" at revision 14',
  });
  await file.close();

  const partial = await threads.open(directory, checkpoint, requestCounter, { isPartial: true });
  assert.ok(partial !== undefined);
  assert.deepEqual(partial.omitted, [{ key: "lost", main, sub: 0 }]);
  const image = await readAll(partial);
  assert.equal(image.length, partial.totalBytes);
  assert.ok(image.includes(`key ${main + 1}`));
  await partial.close();
});

test("closing a store aborts its snapshot files and allows no new ones", async (t) => {
  const exitCodes: number[] = [];
  process.once("worker", (worker) => worker.once("exit", (code) => exitCodes.push(code)));
  const { directory, backend, threads, checkpoint } = await createFilledStore(t);
  const file = await threads.open(directory, checkpoint, requestCounter);
  assert.ok(file !== undefined);
  await file.chunks.next();
  await backend.close();
  // A terminated thread would exit with 1, and could leave an iterator that cannot be closed.
  assert.deepEqual(exitCodes, [0]);
  await assert.rejects(readAll(file), { message: "the store was closed during its backup" });
  assert.equal(threads.open(directory, checkpoint, requestCounter), undefined);
});

test("at most two threads run, and a failed checkpoint stops its thread", async (t) => {
  const { directory, threads, checkpoint } = await createFilledStore(t);
  const failure = new Error("no checkpoint");
  const first = threads.open(directory, checkpoint, requestCounter);
  const second = threads.open(directory, () => Promise.reject(failure), requestCounter);
  assert.equal(threads.open(directory, checkpoint, requestCounter), undefined);
  await assert.rejects(Promise.resolve(second), failure);
  const third = threads.open(directory, checkpoint, requestCounter);
  assert.ok(third !== undefined);
  for (const file of [await first, await third]) await file?.close();
});

test("a snapshot file falls back to the event loop when no thread can be created", (t) => {
  const worker = t.mock.method(workerThreads, "Worker", function () {
    throw Object.assign(new Error("EAGAIN"), { code: "ERR_WORKER_INIT_FAILED" });
  });
  syncBuiltinESMExports();
  t.after(() => {
    worker.mock.restore();
    syncBuiltinESMExports();
  });
  const threads = new SnapshotThreads(nodeClock, SOURCE_SCRIPT);
  threads.onOpened("store");
  assert.equal(
    threads.open("store", async () => undefined, requestCounter),
    undefined,
  );
});
