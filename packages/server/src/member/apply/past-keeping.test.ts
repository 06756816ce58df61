/** History retention and expiry. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { CompactionRequest, DeleteRangeRequest, PurgeRequest, PutRequest } from "@kvorum/proto";
import { writeFully } from "../../env/file-io.ts";
import type { DiskSpace, FileSystem } from "../../env/file-system.ts";
import { FaultFileSystem } from "../../env/testing/fault-file-system.ts";
import { Prng } from "../../lib/prng.ts";
import { finishedCompactKey, writeCompactRevision } from "../../mvcc/compact-marks.ts";
import { buckets } from "../../storage/buckets.ts";
import { closeAfterTest } from "../../testing/close-after-test.ts";
import type { RaftRequest } from "../raft-request.ts";
import { changesOf, stateAt } from "../testing/questions.ts";
import { DAY_MS, Replica, type ReplicaOptions } from "../testing/replica.ts";

const MINUTE_MS = 60_000;

/** A replica and its log, with a manual clock. */
class Scene {
  nowMs = 1_800_000_000_000;
  replica!: Replica;
  readonly #log: RaftRequest[] = [];

  static async open(options: Omit<ReplicaOptions, "wallMs"> = {}): Promise<Scene> {
    const scene = new Scene();
    scene.replica = await Replica.open({ ...options, wallMs: () => scene.nowMs });
    closeAfterTest(() => scene.replica.close());
    return scene;
  }

  get revision(): number {
    return this.replica.state.store.currentRevision;
  }

  get files(): Promise<string[]> {
    return this.replica.fs.readdir("/history").catch(() => []);
  }

  async put(key: string, value: string): Promise<number> {
    const message = PutRequest.create({ key: Buffer.from(key), value: Buffer.from(value) });
    return this.#apply({ kind: "put", message });
  }

  /** Deletes all keys from `key` up to `end`. */
  delete(key: string, end: string): Promise<number> {
    const range = { key: Buffer.from(key), rangeEnd: Buffer.from(end) };
    return this.#apply({ kind: "deleteRange", message: DeleteRangeRequest.create(range) });
  }

  /** Compacts everything and waits for completion. */
  async compact(): Promise<void> {
    const message = CompactionRequest.create({ revision: this.revision });
    await this.#apply({ kind: "compaction", message });
    await this.replica.state.store.compacted;
  }

  async purge(key: string, end: string): Promise<void> {
    const message = PurgeRequest.create({ key: Buffer.from(key), rangeEnd: Buffer.from(end) });
    await this.#apply({ kind: "historyPurge", message });
  }

  /** Simulates a power failure and replays the log. */
  async crash(): Promise<void> {
    await this.replica.crash(new Prng(1), "lost");
    await this.replica.catchUp(this.#log);
    await this.replica.state.store.compacted;
  }

  /**
   * Simulates a power failure after the last compaction removed its revisions but before it recorded
   * completion.
   */
  async crashBeforeEndOfCompaction(compactionBefore: number): Promise<void> {
    const { state } = this.replica;
    writeCompactRevision(state.backend, finishedCompactKey, compactionBefore);
    await state.checkpoint();
    await this.crash();
  }

  async #apply(request: Pick<RaftRequest, "kind" | "message">): Promise<number> {
    const caller = { user: "ann", authRevision: 1 };
    this.#log.push({ ...request, caller, timeMs: this.nowMs } as RaftRequest);
    await this.replica.catchUp(this.#log);
    return this.revision;
  }
}

test("a prefix deleted yesterday survives many compactions and expires two days later", async () => {
  const scene = await Scene.open();
  for (let i = 0; i < 5000; i++) await scene.put(`app/${i}`, `value ${i}`);
  const before = scene.revision;
  const bornMs = scene.nowMs;
  scene.nowMs += MINUTE_MS;
  await scene.delete("app/", "app0");
  for (let minute = 0; minute < 23 * 60; minute += 5) {
    scene.nowMs += 5 * MINUTE_MS;
    await scene.put("other", String(minute));
    await scene.compact();
    await scene.replica.tick();
  }
  assert.ok((await scene.files).length < 50, "segments of an hour become one");
  assert.equal((await scene.replica.past.revisionAt(bornMs + 1)).revision, before);
  const { found, count } = await stateAt(scene.replica, before);
  assert.equal(count, 5000);
  assert.ok(found.includes("app/4711=value 4711@1"));

  scene.nowMs += 2 * DAY_MS;
  await scene.replica.tick();
  assert.deepEqual(await scene.files, []);
  await assert.rejects(stateAt(scene.replica, before), /compacted/);
  const { revision } = await scene.replica.past.reach();
  assert.equal(revision, scene.revision);
});

test("a reader gets an error if the changes it depends on expire before it reads them", async () => {
  const scene = await Scene.open();
  const from = await scene.put("key", "first");
  await scene.put("key", "second");
  await scene.compact();
  const { revision: reach } = await scene.replica.past.reach();
  scene.nowMs += 2 * DAY_MS;
  await scene.replica.tick();
  await assert.rejects(changesOf(scene.replica, { from, reach }), /compacted/);
  // A request for all available history returns whatever remains.
  assert.equal((await changesOf(scene.replica, { reach })).length, 1);
});

test("reads are served while a compaction archives the versions it will drop", async () => {
  let answer: string[] = [];
  // The compaction continues once the read has returned.
  const ask = async (): Promise<void> => void (answer = await changesOf(scene.replica));
  const faults = (fs: FileSystem): FileSystem =>
    Object.assign(new FaultFileSystem(fs), {
      rename: (from: string, to: string) => ask().then(() => fs.rename(from, to)),
    });
  const scene = await Scene.open({ faults });
  for (const value of ["first", "second", "third"]) await scene.put("key", value);
  await scene.compact();
  assert.equal(answer.length, 3);
  assert.deepEqual(await changesOf(scene.replica), answer);
});

test("the oldest history is evicted at the size limit, and an oversized compaction leaves none", async () => {
  const scene = await Scene.open({ bytesMax: 20_000 });
  const random = new Prng(7);
  const write = async (bytes: number): Promise<number> =>
    scene.put("key", Buffer.from(random.bytes(bytes)).toString("latin1"));
  const revisions: number[] = [];
  for (let i = 0; i < 12; i++) {
    revisions.push(await write(3000));
    await scene.compact();
  }
  const { revision: reach } = await scene.replica.past.reach();
  assert.ok(reach > revisions[3]! && reach < revisions[9]!, `it reaches back to ${reach}`);
  assert.equal((await stateAt(scene.replica, reach)).count, 1);
  await write(30_000);
  await write(1);
  await scene.compact();
  assert.equal((await scene.replica.past.reach()).revision, scene.revision);
});

test("a purge takes effect immediately and applies to later compactions", async () => {
  const scene = await Scene.open();
  await scene.put("a", "a1");
  await scene.put("secret", "dropped");
  await scene.put("secret", "not yet dropped");
  await scene.compact();
  await scene.put("secret", "newest");
  await scene.purge("secret", "secret0");
  const known = ["a=a1@1", "secret=newest@3"];
  const values = async (): Promise<string[]> =>
    (await changesOf(scene.replica, { withPrevious: false })).map((one) =>
      one.split(" ").slice(1, -3).join(" "),
    );
  assert.deepEqual((await values()).sort(), known);

  // The purge survives crashes and applies to the compaction that drops the rest.
  await scene.replica.state.checkpoint();
  await scene.crash();
  await scene.put("secret", "later");
  await scene.put("secret", "last");
  await scene.compact();
  const kept = ["a=a1@1", "secret=last@5", "secret=later@4", "secret=newest@3"];
  assert.deepEqual((await values()).sort(), kept);
  assert.deepEqual(scene.replica.state.purges.all, []);
});

test("corruption in the history affects only the history", async () => {
  const scene = await Scene.open();
  for (let i = 0; i < 4; i++) {
    await scene.put("key", `value ${i}`);
    await scene.compact();
  }
  const [, name] = await scene.files;
  const file = await scene.replica.fs.open(`/history/${name}`, { access: "read-write" });
  await writeFully(file, Buffer.alloc(100, "damage"), 0);
  await file.close();
  await assert.rejects(stateAt(scene.replica, 2), /compacted/);
  const { revision } = await scene.replica.past.reach();
  assert.deepEqual((await stateAt(scene.replica, revision)).found, ["key=value 1@2"]);
  await scene.put("key", "goes on");
  await scene.compact();
  assert.deepEqual(scene.replica.errors, []);
});

test("on a full disk, history is dropped and compactions continue", async () => {
  let isFull = false;
  const faults = (fs: FileSystem): FileSystem =>
    new FaultFileSystem(fs, ({ kind }) =>
      isFull && kind === "write" ? { kind: "error", code: "ENOSPC" } : undefined,
    );
  const scene = await Scene.open({ faults });
  for (let i = 0; i < 5; i++) {
    await scene.put("key", `value ${i}`);
    await scene.compact();
  }
  isFull = true;
  await scene.put("key", "last");
  await scene.compact();
  assert.deepEqual(await scene.files, []);
  assert.equal(scene.replica.state.store.compactRevision, scene.revision);
  isFull = false;
  const revision = await scene.put("key", "again");
  await scene.put("key", "and again");
  await scene.compact();
  assert.deepEqual((await stateAt(scene.replica, revision)).found, ["key=again@7"]);
  assert.deepEqual(scene.replica.errors, []);
});

test("a compaction archives more data than it may buffer in memory", async () => {
  const scene = await Scene.open();
  const long = "-".repeat(1024 * 1024);
  const keys = "sphinxofblackquartz".split("");
  for (const key of keys) await scene.put(key, `${key}${long}`);
  const before = scene.revision;
  await scene.delete("a", "~");
  await scene.put("other", "stays");
  await scene.compact();
  assert.equal((await scene.files).length, 1);
  const { found } = await stateAt(scene.replica, before);
  const texts = found.map((text) => text.replace(long, "").replace(/@\d+$/, ""));
  assert.deepEqual(
    texts,
    [...new Set(keys)].sort().map((key) => `${key}=${key}`),
  );
  assert.deepEqual(scene.replica.errors, []);
});

test("a repeated compaction does not present partial history as complete", async () => {
  let isFull = false;
  const faults = (fs: FileSystem): FileSystem =>
    new FaultFileSystem(fs, ({ kind }) =>
      isFull && kind === "write" ? { kind: "error", code: "ENOSPC" } : undefined,
    );
  const scene = await Scene.open({ faults });
  const first = await scene.put("key", "1");
  await scene.compact();
  const lost = await scene.put("key", "2");
  await scene.put("key", "3");
  isFull = true;
  await scene.compact();
  isFull = false;
  await scene.crashBeforeEndOfCompaction(first);
  await assert.rejects(stateAt(scene.replica, lost), /compacted/);
  assert.deepEqual((await stateAt(scene.replica, scene.revision)).found, ["key=3@3"]);
  assert.deepEqual(scene.replica.errors, []);
});

test("history partly compacted by the first release is not reported as complete", async () => {
  const scene = await Scene.open();
  const first = await scene.put("key", "1");
  await scene.compact();
  const lost = await scene.put("key", "2");
  await scene.put("key", "3");
  await scene.compact();
  // The first release archives nothing, and records neither authors nor what it removes.
  const { store, backend } = scene.replica.state;
  backend.delete(buckets.meta, Buffer.from("removedToRev"));
  await scene.replica.fs.remove("/history");
  await scene.replica.fs.syncDirectory("/");
  const txn = store.beginWrite();
  txn.put(Buffer.from("key"), Buffer.from("4"), 0n);
  txn.end();
  await scene.crashBeforeEndOfCompaction(first);
  await assert.rejects(stateAt(scene.replica, lost), /compacted/);
});

test("the version before a corrupt one is not returned in its place", async () => {
  const scene = await Scene.open();
  const first = await scene.put("key", "1");
  const damaged = await scene.put("key", "2");
  await scene.put("key", "3");
  const { state } = scene.replica.state.store;
  const read = state.readRecords.bind(state);
  state.readRecords = async (mains, ...rest) => {
    const records = await read(mains, ...rest);
    return records.map((record, at) => (mains[at] === damaged ? undefined : record));
  };
  await scene.compact();
  assert.deepEqual((await stateAt(scene.replica, first)).found, ["key=1@1"]);
  assert.deepEqual((await stateAt(scene.replica, damaged)).found, []);
});

test("the oldest history is evicted before the disk fills up", async () => {
  let freeBytes = 1e12;
  const space = async (): Promise<DiskSpace> => ({ totalBytes: 1e12, freeBytes });
  const faults = (fs: FileSystem): FileSystem => Object.assign(new FaultFileSystem(fs), { space });
  const scene = await Scene.open({ faults });
  for (let i = 0; i < 8; i++) {
    await scene.put("key", `value ${i}`);
    await scene.compact();
  }
  freeBytes = 1024 ** 3 - 500;
  await scene.replica.tick();
  const { length } = await scene.files;
  assert.ok(length > 2 && length < 8, `${length} segments are left`);
  freeBytes = 0;
  scene.nowMs += MINUTE_MS;
  await scene.replica.tick();
  assert.deepEqual(await scene.files, []);
});

test("with zero retention, nothing is archived and existing history is deleted", async () => {
  const scene = await Scene.open({ retentionMs: 0 });
  const first = await scene.put("key", "1");
  await scene.put("key", "2");
  assert.deepEqual((await stateAt(scene.replica, first)).found, ["key=1@1"]);
  await scene.compact();
  assert.deepEqual(await scene.files, []);
  await assert.rejects(stateAt(scene.replica, first), /compacted/);
});

test("the store discards the metadata of revisions that have no remaining versions", async () => {
  const scene = await Scene.open({ retentionMs: 0 });
  const old = await scene.put("old", "stays");
  for (let i = 1; i <= 60_000; i++) {
    await scene.put("key", String(i));
    if (i % 5000 === 0) {
      await scene.replica.state.checkpoint();
      await scene.compact();
    }
  }
  const { origins } = scene.replica.state;
  assert.equal(origins.find(old)?.user, "ann");
  assert.equal(origins.find(scene.revision)?.user, "ann");
  assert.equal(origins.find(old + 5), undefined);
});
