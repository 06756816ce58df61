import assert from "node:assert/strict";
import { test } from "node:test";
import { writeFully } from "../../base/env/file-io.ts";
import type { DiskSpace, FileSystem } from "../../base/env/file-system.ts";
import { FaultFileSystem } from "../../base/env/testing/fault-file-system.ts";
import { Prng } from "../../base/lib/testing/prng.ts";
import { buckets } from "../../store/storage/buckets.ts";
import { caseCount } from "../../testing/cases.ts";
import { Fixture } from "../../store/history/testing/history-fixture.ts";
import { changesOf, stateAt } from "../../store/history/testing/history-queries.ts";
import { DAY_MS } from "../../store/state/testing/replica.ts";

const MINUTE_MS = 60_000;

test("a prefix deleted yesterday survives many compactions and expires two days later", async () => {
  const fixture = await Fixture.open();
  const keys = caseCount(500, 5000);
  for (let i = 0; i < keys; i++) await fixture.put(`app/${i}`, `value ${i}`);
  const before = fixture.revision;
  const createdMs = fixture.nowMs;
  fixture.nowMs += MINUTE_MS;
  await fixture.delete("app/", "app0");
  const intervalMinutes = 60 / caseCount(4, 12);
  for (let minute = 0; minute < 23 * 60; minute += intervalMinutes) {
    fixture.nowMs += intervalMinutes * MINUTE_MS;
    await fixture.put("other", String(minute));
    await fixture.compact();
    await fixture.replica.tick();
  }
  assert.ok((await fixture.files).length < 50, "segments of the same hour are merged");
  assert.equal((await fixture.replica.history.revisionAt(createdMs + 1)).revision, before);
  const { found, count } = await stateAt(fixture.replica, before);
  assert.equal(count, keys);
  assert.ok(found.includes("app/471=value 471@1"));

  fixture.nowMs += 2 * DAY_MS;
  await fixture.replica.tick();
  assert.deepEqual(await fixture.files, []);
  await assert.rejects(stateAt(fixture.replica, before), /compacted/);
  const { revision } = await fixture.replica.history.oldestRevision();
  assert.equal(revision, fixture.revision);
});

const WRONG_CLOCKS: Record<string, Partial<Pick<Fixture, "skewMs" | "peerSkewMs">>> = {
  "the clock is ahead": { skewMs: 30 * DAY_MS, peerSkewMs: 30 * DAY_MS },
  "the clock is behind": { skewMs: -30 * DAY_MS, peerSkewMs: -30 * DAY_MS },
  "a peer's clock is behind": { peerSkewMs: -30 * DAY_MS },
};

for (const [name, skews] of Object.entries(WRONG_CLOCKS)) {
  test(`history lasts for the retention period if ${name} for a while`, async () => {
    const fixture = await Fixture.open();
    const pass = async (ms: number): Promise<void> => {
      fixture.nowMs += ms;
      await fixture.replica.tick();
    };
    Object.assign(fixture, skews);
    const first = await fixture.put("key", "1");
    await fixture.put("key", "2");
    await fixture.compact();
    await pass(MINUTE_MS);
    for (const skewMs of [0, 60 * DAY_MS, 0]) {
      fixture.skewMs = skewMs;
      await pass(MINUTE_MS);
      fixture.skewMs += 30 * DAY_MS;
      await fixture.replica.restart();
      await pass(MINUTE_MS);
    }
    fixture.skewMs = 0;
    assert.deepEqual((await stateAt(fixture.replica, first)).found, ["key=1@1"]);
    await pass(DAY_MS);
    assert.deepEqual(await fixture.files, []);
  });
}

test("history expires on a member that restarts more often than it saves the ages", async () => {
  const fixture = await Fixture.open({ retentionMs: 10 * MINUTE_MS });
  await fixture.put("key", "1");
  await fixture.put("key", "2");
  await fixture.compact();
  for (let restarts = 0; restarts < 22; restarts++) {
    if (restarts === 18) assert.equal((await fixture.files).length, 1);
    await fixture.replica.tick();
    fixture.nowMs += MINUTE_MS / 2;
    await fixture.replica.restart();
  }
  assert.deepEqual(await fixture.files, []);
});

test("a reader gets an error if the changes it depends on expire before it reads them", async () => {
  const fixture = await Fixture.open();
  const from = await fixture.put("key", "first");
  await fixture.put("key", "second");
  await fixture.compact();
  const { revision: oldestRevision } = await fixture.replica.history.oldestRevision();
  fixture.nowMs += 2 * DAY_MS;
  await fixture.replica.tick();
  await assert.rejects(changesOf(fixture.replica, { from, oldestRevision }), /compacted/);
  // A request for all available history returns whatever remains.
  assert.equal((await changesOf(fixture.replica, { oldestRevision })).length, 1);
});

test("reads are served while a compaction records the versions it will drop", async () => {
  let changes: string[] = [];
  // The compaction continues once the read has returned.
  const readChanges = async (): Promise<void> => void (changes = await changesOf(fixture.replica));
  const faults = (fs: FileSystem): FileSystem =>
    Object.assign(new FaultFileSystem(fs), {
      rename: (from: string, to: string) => readChanges().then(() => fs.rename(from, to)),
    });
  const fixture = await Fixture.open({ wrapFs: faults });
  for (const value of ["first", "second", "third"]) await fixture.put("key", value);
  await fixture.compact();
  assert.equal(changes.length, 3);
  assert.deepEqual(await changesOf(fixture.replica), changes);
});

test("the oldest history is evicted at the size limit, and an oversized compaction leaves none", async () => {
  const fixture = await Fixture.open({ bytesMax: 20_000 });
  const random = new Prng(7);
  const write = async (bytes: number): Promise<number> =>
    fixture.put("key", Buffer.from(random.bytes(bytes)).toString("latin1"));
  const revisions: number[] = [];
  for (let i = 0; i < 12; i++) {
    revisions.push(await write(3000));
    await fixture.compact();
  }
  const { revision: oldestRevision } = await fixture.replica.history.oldestRevision();
  assert.ok(
    oldestRevision > revisions[3]! && oldestRevision < revisions[9]!,
    `the oldest revision is ${oldestRevision}`,
  );
  assert.equal((await stateAt(fixture.replica, oldestRevision)).count, 1);
  await write(30_000);
  await write(1);
  await fixture.compact();
  assert.equal((await fixture.replica.history.oldestRevision()).revision, fixture.revision);
});

test("a purge takes effect immediately and applies to later compactions", async () => {
  const fixture = await Fixture.open();
  await fixture.put("a", "a1");
  await fixture.put("secret", "dropped");
  await fixture.put("secret", "not yet dropped");
  await fixture.compact();
  await fixture.put("secret", "newest");
  await fixture.purge("secret", "secret0");
  const expected = ["a=a1@1", "secret=newest@3"];
  const values = async (): Promise<string[]> =>
    (await changesOf(fixture.replica, { withPrevious: false })).map((item) =>
      item.split(" ").slice(1, -3).join(" "),
    );
  assert.deepEqual((await values()).sort(), expected);

  // The purge survives the crash and applies when the next compaction drops the remaining versions.
  await fixture.replica.state.checkpoint();
  await fixture.crash();
  await fixture.put("secret", "later");
  await fixture.put("secret", "last");
  await fixture.compact();
  const retained = ["a=a1@1", "secret=last@5", "secret=later@4", "secret=newest@3"];
  assert.deepEqual((await values()).sort(), retained);
  assert.deepEqual(fixture.replica.state.purges.all, []);
});

test("corruption in the history affects only the history", async () => {
  const fixture = await Fixture.open();
  for (let i = 0; i < 4; i++) {
    await fixture.put("key", `value ${i}`);
    await fixture.compact();
  }
  const [, name] = await fixture.files;
  const file = await fixture.replica.fs.open(`/history/${name}`, { access: "read-write" });
  await writeFully(file, Buffer.alloc(100, "garbage"), 0);
  await file.close();
  await assert.rejects(stateAt(fixture.replica, 2), /compacted/);
  const { revision } = await fixture.replica.history.oldestRevision();
  assert.deepEqual((await stateAt(fixture.replica, revision)).found, ["key=value 1@2"]);
  await fixture.put("key", "goes on");
  await fixture.compact();
  assert.deepEqual(fixture.replica.errors, []);
});

test("on a full disk, history is dropped and compactions continue", async () => {
  let isFull = false;
  const faults = (fs: FileSystem): FileSystem =>
    new FaultFileSystem(fs, ({ kind }) =>
      isFull && kind === "write" ? { kind: "error", code: "ENOSPC" } : undefined,
    );
  const fixture = await Fixture.open({ wrapFs: faults });
  for (let i = 0; i < 5; i++) {
    await fixture.put("key", `value ${i}`);
    await fixture.compact();
  }
  isFull = true;
  await fixture.put("key", "last");
  await fixture.compact();
  assert.deepEqual(await fixture.files, []);
  assert.equal(fixture.replica.state.store.compactRevision, fixture.revision);
  isFull = false;
  const revision = await fixture.put("key", "again");
  await fixture.put("key", "and again");
  await fixture.compact();
  assert.deepEqual((await stateAt(fixture.replica, revision)).found, ["key=again@7"]);
  assert.deepEqual(fixture.replica.errors, []);
});

test("a compaction records more data than it may buffer in memory", async () => {
  const fixture = await Fixture.open();
  const long = "-".repeat(1024 * 1024);
  const keys = "sphinxofblackquartz".split("");
  for (const key of keys) await fixture.put(key, `${key}${long}`);
  const before = fixture.revision;
  await fixture.delete("a", "~");
  await fixture.put("other", "stays");
  await fixture.compact();
  assert.equal((await fixture.files).length, 1);
  const { found } = await stateAt(fixture.replica, before);
  const texts = found.map((text) => text.replace(long, "").replace(/@\d+$/, ""));
  assert.deepEqual(
    texts,
    [...new Set(keys)].sort().map((key) => `${key}=${key}`),
  );
  assert.deepEqual(fixture.replica.errors, []);
});

test("a repeated compaction does not present partial history as complete", async () => {
  let isFull = false;
  const faults = (fs: FileSystem): FileSystem =>
    new FaultFileSystem(fs, ({ kind }) =>
      isFull && kind === "write" ? { kind: "error", code: "ENOSPC" } : undefined,
    );
  const fixture = await Fixture.open({ wrapFs: faults });
  const first = await fixture.put("key", "1");
  await fixture.compact();
  const lost = await fixture.put("key", "2");
  await fixture.put("key", "3");
  isFull = true;
  await fixture.compact();
  isFull = false;
  await fixture.crashBeforeEndOfCompaction(first);
  await assert.rejects(stateAt(fixture.replica, lost), /compacted/);
  assert.deepEqual((await stateAt(fixture.replica, fixture.revision)).found, ["key=3@3"]);
  assert.deepEqual(fixture.replica.errors, []);
});

test("history partly compacted by the first release is not reported as complete", async () => {
  const fixture = await Fixture.open();
  const first = await fixture.put("key", "1");
  await fixture.compact();
  const lost = await fixture.put("key", "2");
  await fixture.put("key", "3");
  await fixture.compact();
  // Simulate the first release, which records nothing and records neither authors nor removed revisions.
  const { store, backend } = fixture.replica.state;
  backend.delete(buckets.meta, Buffer.from("removedToRev"));
  await fixture.replica.fs.remove("/history");
  await fixture.replica.fs.syncDirectory("/");
  const txn = store.beginWrite();
  txn.put(Buffer.from("key"), Buffer.from("4"), 0n);
  txn.end();
  await fixture.crashBeforeEndOfCompaction(first);
  await assert.rejects(stateAt(fixture.replica, lost), /compacted/);
});

test("a read at a corrupt version does not return the previous version", async () => {
  const fixture = await Fixture.open();
  const first = await fixture.put("key", "1");
  const corrupt = await fixture.put("key", "2");
  await fixture.put("key", "3");
  const { state } = fixture.replica.state.store;
  const read = state.readRecords.bind(state);
  state.readRecords = async (mains, ...rest) => {
    const records = await read(mains, ...rest);
    return records.map((record, index) => (mains[index] === corrupt ? undefined : record));
  };
  await fixture.compact();
  assert.deepEqual((await stateAt(fixture.replica, first)).found, ["key=1@1"]);
  assert.deepEqual((await stateAt(fixture.replica, corrupt)).found, []);
});

test("the oldest history is evicted before the disk fills up", async () => {
  let freeBytes = 1e12;
  const space = async (): Promise<DiskSpace> => ({ totalBytes: 1e12, freeBytes });
  const faults = (fs: FileSystem): FileSystem => Object.assign(new FaultFileSystem(fs), { space });
  const fixture = await Fixture.open({ wrapFs: faults });
  for (let i = 0; i < 8; i++) {
    await fixture.put("key", `value ${i}`);
    await fixture.compact();
  }
  freeBytes = 1024 ** 3 - 500;
  await fixture.replica.tick();
  const { length } = await fixture.files;
  assert.ok(length > 2 && length < 8, `${length} segments are left`);
  freeBytes = 0;
  fixture.nowMs += MINUTE_MS;
  await fixture.replica.tick();
  assert.deepEqual(await fixture.files, []);
});

test("with zero retention, nothing is recorded and existing history is deleted", async () => {
  const fixture = await Fixture.open({ retentionMs: 0 });
  const first = await fixture.put("key", "1");
  await fixture.put("key", "2");
  assert.deepEqual((await stateAt(fixture.replica, first)).found, ["key=1@1"]);
  await fixture.compact();
  assert.deepEqual(await fixture.files, []);
  await assert.rejects(stateAt(fixture.replica, first), /compacted/);
});

test("the store discards the metadata of revisions that have no remaining versions", async () => {
  const fixture = await Fixture.open({ retentionMs: 0 });
  const old = await fixture.put("old", "stays");
  for (let i = 1; i <= 60_000; i++) {
    await fixture.put("key", String(i));
    if (i % 5000 === 0) {
      await fixture.replica.state.checkpoint();
      await fixture.compact();
    }
  }
  const { revisionMeta } = fixture.replica.state;
  assert.equal(revisionMeta.find(old)?.user, "ann");
  assert.equal(revisionMeta.find(fixture.revision)?.user, "ann");
  assert.equal(revisionMeta.find(old + 5), undefined);
});
