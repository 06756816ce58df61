import assert from "node:assert/strict";
import { test } from "node:test";
import { AuthRoleAddRequest, CompactionRequest } from "@kvorum/proto";
import { Catalog } from "../../../store/archive/catalog.ts";
import { describeDamage } from "../../../store/archive/summary.ts";
import {
  createTestKey,
  FIRST_ID,
  SECOND_ID,
  type TestKey,
} from "../../../store/archive/testing/test-archive.ts";
import { caseCount } from "../../../testing/cases.ts";
import { ArchivedCluster, TestReader } from "./testing/archived-cluster.ts";

/** Has every kind of object: two spans, a recorded gap, a log object that no restore needs, and a verification. */
async function createCluster(key?: TestKey): Promise<ArchivedCluster> {
  const cluster = await ArchivedCluster.start(key);
  await cluster.fill(1);
  cluster.put("lost", "x");
  await cluster.writer.gap(cluster.takeBatch().first);
  await cluster.fill(1);
  const { index } = await cluster.snapshot();
  await cluster.fill(1);
  await cluster.writer.verification(index, index);
  return cluster;
}

for (const isEncrypted of [false, true]) {
  test(`a flipped byte in any object of ${isEncrypted ? "an encrypted" : "a plain"} archive fails verification`, async () => {
    const key = isEncrypted ? await createTestKey() : undefined;
    const { archive } = await createCluster(key);
    const verify = (): Promise<string[]> => new TestReader(archive, key?.decryptor).verify();
    const names = await archive.names();
    assert.equal(names.length, 10);
    const flips = caseCount(1, 12);
    for (const name of names) {
      for (let flip = 1; flip <= flips; flip++) {
        const fraction = flip === 1 ? 0.5 : (flip - 2) / (flips - 2);
        await archive.flipByte(name, fraction);
        const problems = await verify();
        assert.ok(problems.includes(`${name} is corrupt (checksum mismatch)`), name);
        await archive.flipByte(name, fraction);
      }
    }
    assert.deepEqual(await verify(), []);
  });
}

test("verification compares the replay with later snapshots and the cluster's hashes, and is recorded", async () => {
  const cluster = await ArchivedCluster.start();
  await cluster.fill(1);
  cluster.report({ hash: await cluster.state.store.hashByRevision(0) });
  cluster.apply("compaction", CompactionRequest, { revision: 2 });
  await cluster.fill(1);
  await cluster.snapshot();
  cluster.report({ hash: await cluster.state.store.hashByRevision(0) });
  await cluster.fill(1);
  const test = new TestReader(cluster.archive);
  const results = await test.reader.verify({ ...(await test.options()), isLatestOnly: false });
  const counts = { snapshots: 2, replayedEntries: 7, comparedHashes: 3, revision: 7 };
  assert.deepEqual(results, [{ timeline: FIRST_ID, ...counts, problems: [] }]);
  const [summary] = await test.reader.timelines();
  assert.equal(summary!.lastReplay?.hasPassed, true);
  assert.equal(summary!.lastReplay?.lastIndex, 10);
});

test("a hash that differs from the cluster's fails verification, which is recorded", async () => {
  const cluster = await ArchivedCluster.start();
  await cluster.fill(1);
  cluster.report({ hash: { ...(await cluster.state.store.hashByRevision(0)), hash: 1 } });
  await cluster.upload();
  const test = new TestReader(cluster.archive);
  assert.match((await test.verify()).join(), /has another hash at revision 3, unlike the cluster/);
  assert.equal((await test.reader.timelines())[0]!.lastReplay?.hasPassed, false);
});

test("a change that the log lacks fails the comparison with the next snapshot", async () => {
  const cluster = await ArchivedCluster.start();
  cluster.apply("authRoleAdd", AuthRoleAddRequest, { name: "app" });
  await cluster.writer.log({ ...cluster.takeBatch(), entries: [] });
  const { name } = await cluster.snapshot();
  assert.deepEqual(await new TestReader(cluster.archive).verify(), [
    `${name} differs from the result of replaying the log before it`,
  ]);
});

test("a lost log object fails verification, unless only the chain after it is verified", async () => {
  const cluster = await ArchivedCluster.start();
  await cluster.archive.store.delete([(await cluster.fill(3))[1]!.name]);
  await cluster.snapshot();
  const test = new TestReader(cluster.archive);
  assert.deepEqual(await test.verify(), ["log objects are missing after revision 3"]);
  assert.deepEqual(await test.verify({ isLatestOnly: true }), []);
});

test("a timeline that awaits its first snapshot fails verification, which is not recorded", async () => {
  const { archive } = await ArchivedCluster.start();
  await archive.addTimeline({ id: SECOND_ID, replaces: FIRST_ID });
  assert.deepEqual(await new TestReader(archive).verify(), ["there is no full snapshot"]);
  assert.deepEqual((await new Catalog(archive.store).timeline(SECOND_ID)).verifications, []);
});

test("verification passes while the archiver merges and prunes", async () => {
  const cluster = await ArchivedCluster.start();
  await cluster.fill(3);
  const { index } = await cluster.snapshot();
  const recent = await cluster.fill(3);
  await cluster.writer.verification(index, index);
  const test = new TestReader(cluster.archive);
  const { store } = cluster.archive;

  // A prune and a merge run right after the verification has listed the objects.
  const pruning = await test.reader.planPrune({ policy: { ageMs: 0, count: 1 } });
  const list = store.list.bind(store);
  store.list = async (directory) => {
    store.list = list;
    const stale = await list(directory);
    await pruning.execute();
    await cluster.writer.logs.merge(recent);
    return stale;
  };
  assert.deepEqual(await test.verify(), []);
  assert.equal((await cluster.writer.load()).logs.length, 1);
});

test("the only timeline with a verified chain cannot be dropped", async () => {
  const { archive } = await ArchivedCluster.start();
  await (await archive.addTimeline({ id: SECOND_ID })).write("s5");
  const test = new TestReader(archive);
  const drop = (dropTimeline: string) =>
    test.reader.planPrune({ policy: { ageMs: 0, count: 0 }, dropTimeline });
  await assert.rejects(drop("2"), /was written within the last minute/);
  archive.nowMs += 120_000;
  await assert.rejects(drop("2"), /no timeline besides 2+ has a verified backup/);
  assert.deepEqual(await test.verify({ timeline: "1" }), []);
  await assert.rejects(drop("1"), /no timeline besides 1+ has a verified backup/);
  archive.skipWaits();
  await (await drop("2")).execute();
  assert.ok((await archive.names()).every((name) => name.includes(FIRST_ID)));
});

test("a deleted part of any snapshot fails verification, and is not listed as restorable", async () => {
  for (const [position, start] of [
    [0, 3],
    [1, 1],
  ] as const) {
    for (const parts of [["name"], ["manifestName"], ["name", "manifestName"]] as const) {
      const cluster = await ArchivedCluster.start();
      await cluster.fill(1);
      await cluster.snapshot();
      const { snapshots } = await cluster.writer.load();
      for (const { index } of snapshots) await cluster.writer.verification(index, index);
      await cluster.archive.store.delete(parts.map((part) => snapshots[position]![part]));
      const test = new TestReader(cluster.archive);
      assert.match((await test.verify()).join(), /^\S+\/snapshots\/\S+ is missing$/);
      const { spans, isStartLost } = (await test.reader.timelines())[0]!;
      assert.equal(spans[0]!.start.revision, start);
      assert.equal(isStartLost, position === 0);
      assert.equal((await test.restore({ revision: start })).revision, start);
    }
  }
});

test("what verification finds corrupt is not listed as restorable until it passes again, on any clock", async () => {
  const cluster = await ArchivedCluster.start();
  const { archive } = cluster;
  const { name } = (await cluster.fill(3))[1]!;
  const test = new TestReader(archive);
  const check = async (): Promise<unknown[]> => {
    await archive.flipByte(name);
    await test.verify();
    const { spans, lastReplay } = (await test.reader.timelines())[0]!;
    return [spans[0]!.end.revision, lastReplay!.hasPassed];
  };
  archive.nowMs += 1e9;
  assert.deepEqual(await check(), [3, false]);
  archive.nowMs -= 1e9;
  assert.deepEqual(await check(), [7, true]);
});

for (const end of ["repaired", "repaired after the clock has gone back", "pruned"]) {
  test(`verifying the latest chain leaves an older object corrupt until it is ${end}`, async () => {
    const cluster = await ArchivedCluster.start();
    const { archive, writer } = cluster;
    const { name } = (await cluster.fill(3))[1]!;
    const test = new TestReader(archive);
    const damageAfter = async (isLatestOnly: boolean): Promise<string | undefined> => {
      archive.nowMs += 1000;
      await test.verify({ isLatestOnly });
      return describeDamage(await writer.load());
    };
    const prune = async (count: number): Promise<void> =>
      (await test.reader.planPrune({ policy: { ageMs: 0, count } })).execute();
    assert.equal(await damageAfter(false), undefined);
    await archive.flipByte(name);
    assert.equal(await damageAfter(false), `${name} is corrupt`);
    await cluster.snapshot();
    for (let round = 0; round < 2; round++) {
      assert.equal(await damageAfter(true), `${name} is corrupt`);
      await prune(2);
    }
    assert.equal((await test.reader.timelines())[0]!.lastReplay?.hasPassed, true);

    await (end === "pruned" ? prune(1) : archive.flipByte(name));
    if (end.endsWith("back")) archive.nowMs -= 10_000;
    assert.equal(await damageAfter(end === "pruned"), undefined);
  });
}

test("a verification does not clear what is found corrupt in newer objects while it runs", async (t) => {
  const cluster = await ArchivedCluster.start();
  const { archive, writer } = cluster;
  const stale = await archive.store.list("");
  const { name } = (await cluster.fill(1))[0]!;
  await archive.flipByte(name);
  const test = new TestReader(archive);
  await test.verify();
  archive.nowMs += 1000;
  t.mock.method(archive.store, "list", () => Promise.resolve(stale), { times: 1 });
  assert.deepEqual(await test.verify(), []);
  assert.equal(describeDamage(await writer.load()), `${name} is corrupt`);
});

test("a corrupt record of a passed verification does not keep the next from replacing it", async () => {
  const { archive, writer } = await ArchivedCluster.start();
  const test = new TestReader(archive);
  await test.verify();
  await archive.flipByte((await writer.load()).verifications[0]!.name);
  assert.deepEqual(await test.verify({ isLatestOnly: true }), []);
});

test("a corrupt manifest of the only snapshot is recorded, and seen by a catalog that has read it before", async () => {
  const { archive } = await ArchivedCluster.start();
  const catalog = new Catalog(archive.store);
  const { manifestName } = (await catalog.timeline(FIRST_ID)).snapshots[0]!;
  await archive.flipByte(manifestName);
  await new TestReader(archive).verify();
  const timeline = await catalog.timeline(FIRST_ID);
  assert.equal(timeline.verifications.at(-1)?.hasPassed, false);
  assert.match(describeDamage(timeline) ?? "", /\.json is corrupt .* nothing in the timeline/);
  await archive.flipByte(manifestName);
  assert.equal(describeDamage(await catalog.timeline(FIRST_ID)), undefined);
});
