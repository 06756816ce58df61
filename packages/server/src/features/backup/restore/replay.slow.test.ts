import assert from "node:assert/strict";
import { test } from "node:test";
import {
  CompactionRequest,
  DeleteRangeRequest,
  LeaseGrantRequest,
  LeaseRevokeRequest,
} from "@kvorum/proto";
import { createTestKey, DAY_MS, START_MS } from "../../../store/archive/testing/test-archive.ts";
import { ArchivedCluster, TestReader } from "./testing/archived-cluster.ts";

for (const isEncrypted of [false, true]) {
  test(`each revision and second of ${isEncrypted ? "an encrypted" : "a plain"} archive is restored`, async () => {
    const key = isEncrypted ? await createTestKey() : undefined;
    const cluster = await ArchivedCluster.start(key);
    await cluster.fill(1);
    await cluster.snapshot();
    await cluster.fill(2);
    const reader = new TestReader(cluster.archive, key?.decryptor);
    for (let revision = 1; revision <= 7; revision++) {
      const timeMs = START_MS + 1000 * (revision - 1);
      const pairs = revision === 1 ? [] : [`k=${revision}`];
      for (const target of [{ revision }, { timeMs }]) {
        const restored = await reader.restore(target);
        assert.deepEqual(restored, { ...restored, revision, timeMs, pairs, warnings: [] });
      }
    }
  });
}

test("an encrypted archive holds no plaintext, also after a merge, and needs its key", async () => {
  const key = await createTestKey();
  const cluster = await ArchivedCluster.start(key);
  const { archive, writer } = cluster;
  cluster.put("known key", "known value");
  await writer.logs.merge(await cluster.fill(3));
  await cluster.snapshot();
  for (const name of await archive.names()) {
    for await (const chunk of archive.store.get(name)) {
      assert.ok(!Buffer.from(chunk).includes("known"), name);
    }
  }
  const restored = await new TestReader(archive, key.decryptor).restore({ revision: 2 });
  assert.deepEqual(restored.pairs, ["known key=known value"]);
  await assert.rejects(new TestReader(archive).restore(), /encrypted to age1\w+, so it needs --id/);
  const wrong = new TestReader(archive, (await createTestKey()).decryptor);
  await assert.rejects(wrong.restore(), /no identity in the --identity file matches/);
  await assert.rejects(wrong.verify(), /no identity in the --identity file matches/);
});

test("a point before a change of keys needs only the old key", async () => {
  const cluster = await ArchivedCluster.start();
  const { archive, writer } = cluster;
  await cluster.fill(1);
  cluster.put("k", "4");
  await (await archive.addTimeline({}, (await createTestKey()).encryptor)).log(cluster.takeBatch());
  await writer.logs.merge(await writer.logs.list());
  const reader = new TestReader(archive);
  assert.deepEqual((await reader.restore({ revision: 3 })).pairs, ["k=3"]);
  await assert.rejects(reader.restore(), /needs --identity/);
});

test("a lease expires in a replay only where it did in the cluster, however late the restore is", async () => {
  const cluster = await ArchivedCluster.start();
  for (const lease of [7n, 8n]) {
    cluster.apply("leaseGrant", LeaseGrantRequest, { ID: lease, TTL: 1 });
    cluster.put(`leased${lease}`, "x", { lease });
    cluster.archive.nowMs += DAY_MS;
  }
  cluster.apply("leaseRevoke", LeaseRevokeRequest, { ID: 7n });
  cluster.put("rejected", "x", { lease: 7n });
  cluster.put("last", "x");
  await cluster.upload();
  cluster.archive.nowMs += 365 * DAY_MS;
  const reader = new TestReader(cluster.archive);
  assert.deepEqual((await reader.restore({ revision: 3 })).pairs, ["leased7=x@7", "leased8=x@8"]);
  const { revision, pairs } = await reader.restore();
  assert.deepEqual({ revision, pairs }, { revision: 5, pairs: ["last=x", "leased8=x@8"] });
});

test("a revision that exceeds the limits of a client request is replayed as one", async () => {
  const cluster = await ArchivedCluster.start();
  for (let key = 0; key < 200; key++) cluster.put(`many/${key}`, "x");
  const range = { key: Buffer.from("many/"), rangeEnd: Buffer.from("many0") };
  cluster.apply("deleteRange", DeleteRangeRequest, range);
  cluster.put("large", "x".repeat(2 * 1024 * 1024));
  await cluster.upload();
  const { revision, keys } = await new TestReader(cluster.archive).restore();
  assert.deepEqual({ revision, keys }, { revision: 203, keys: 1 });
});

test("a revision that the cluster has compacted since is restored", async () => {
  const cluster = await ArchivedCluster.start();
  await cluster.fill(2);
  cluster.apply("compaction", CompactionRequest, { revision: 5 });
  await cluster.fill(1);
  await cluster.snapshot();
  assert.deepEqual((await new TestReader(cluster.archive).restore({ revision: 3 })).pairs, ["k=3"]);
});

test("a snapshot that is newer than its name says is not used", async () => {
  const cluster = await ArchivedCluster.start();
  const [first] = await cluster.fill(2);
  const { index, revision, timeMs } = first!;
  const { name } = await cluster.snapshot({ index, revision, timeMs });
  const { pairs, warnings } = await new TestReader(cluster.archive).restore({ revision: 4 });
  assert.deepEqual(pairs, ["k=4"]);
  assert.deepEqual(warnings, [`${name} holds revision 5, not 3; restored from other objects`]);
});

test("an older snapshot replaces one that is corrupt, or that disappears after planning", async () => {
  const cluster = await ArchivedCluster.start();
  const { archive } = cluster;
  await cluster.fill(1);
  const { name } = await cluster.snapshot();
  await cluster.fill(1);
  const test = new TestReader(archive);
  const plan = await test.reader.plan({});
  await archive.flipByte(name);
  const { pairs, warnings } = await test.restore();
  assert.deepEqual(pairs, ["k=5"]);
  assert.deepEqual(warnings, [
    `${name} is corrupt (checksum mismatch); restored from other objects`,
  ]);
  await archive.store.delete([name]);
  const state = await test.reader.load(plan, await test.options());
  await state[Symbol.asyncDispose]();
  assert.deepEqual([state.point.revision, state.point.replayedEntries], [5, 4]);
});

test("a restore that fails halfway names the nearest point and leaves no data directory", async () => {
  const cluster = await ArchivedCluster.start();
  const { archive } = cluster;
  const { name } = (await cluster.fill(3))[1]!;
  await archive.flipByte(name);
  const test = new TestReader(archive);
  const restore = async (): Promise<{ revision: number }> =>
    test.reader.restoreDataDir(await test.reader.plan({}), {
      ...(await test.options()),
      name: "m0",
      dataDir: "/data",
      walDir: "",
      initialCluster: "m0=http://127.0.0.1:2380",
      initialClusterToken: "token",
      initialAdvertisePeerUrls: ["http://127.0.0.1:2380"],
      log: () => undefined,
      newRevision: 0,
    });
  await assert.rejects(restore(), {
    message: `${name} is corrupt (checksum mismatch); the nearest restorable point is --to 3 (2026-01-01T00:00:02.000Z)`,
  });
  assert.ok(!(await archive.env.fs.readdir("/")).includes("data"));
  assert.deepEqual((await test.restore({ revision: 3 })).pairs, ["k=3"]);
  const early = await test.restore({ timeMs: START_MS + 1500 });
  assert.deepEqual([early.pairs, early.warnings], [["k=2"], []]);
  await archive.flipByte(name);
  assert.equal((await restore()).revision, 7);
});

test("a point at or after an entry on which two archivers disagree is refused", async () => {
  const [cluster, copy] = [await ArchivedCluster.start(), await ArchivedCluster.start()];
  for (const value of ["2", "3", "4", "5"]) cluster.put("k", value);
  for (const value of ["2", "3", "other", "5", "6"]) copy.put("k", value);
  await cluster.upload();
  await cluster.writer.log(copy.takeBatch());
  const reader = new TestReader(cluster.archive);
  for (const target of [{}, { revision: 4 }, { timeMs: START_MS + 3000 }]) {
    await assert.rejects(reader.restore(target), /disagree on log entry 4, so a copy/);
  }
  assert.deepEqual((await reader.restore({ revision: 3 })).pairs, ["k=3"]);
  assert.match((await reader.verify()).join(), /disagree on log entry 4/);
});

test("a log that replays to another revision than in the cluster is refused", async () => {
  const cluster = await ArchivedCluster.start();
  cluster.put("k", "2");
  await cluster.writer.log({ ...cluster.takeBatch(), revision: 3 });
  await assert.rejects(new TestReader(cluster.archive).restore(), /revision 2 instead of 3/);
});

test("a request of a newer release is refused instead of skipped", async () => {
  const cluster = await ArchivedCluster.start();
  cluster.report();
  const unknownField = Buffer.of(0xfa, 0xff, 0x7f, 0);
  await cluster.writer.log({ ...cluster.takeBatch(), entries: [{ index: 2, data: unknownField }] });
  await assert.rejects(new TestReader(cluster.archive).restore(), /; upgrade kvorumctl$/);
});

test("an entry that cannot be decoded is named, and the advised revision is restored", async () => {
  const cluster = await ArchivedCluster.start();
  for (const value of ["kept", "bad", "later"]) cluster.put("k", value);
  const batch = cluster.takeBatch();
  const entries = batch.entries.with(1, { index: 3, data: Buffer.of(0x22, 2, 0x0a, 9) });
  await cluster.writer.log({ ...batch, entries });
  const reader = new TestReader(cluster.archive);
  const advice = /log entry 3 of timeline \S+ cannot be applied: .*; restore revision 2,/;
  await assert.rejects(reader.restore(), advice);
  assert.match((await reader.verify()).join(), advice);
  assert.deepEqual((await reader.restore({ revision: 2 })).pairs, ["k=kept"]);
});
