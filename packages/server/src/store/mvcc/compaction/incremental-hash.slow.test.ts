import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { nodeClock } from "../../../base/env/node-env.ts";
import { Prng } from "../../../base/lib/testing/prng.ts";
import { buckets } from "../../storage/buckets.ts";
import { engineKey } from "../../storage/bucket-iterator.ts";
import { ListBatch } from "../../storage/engine.ts";
import { entryBatches } from "../../storage/entry-batches.ts";
import { caseCount } from "../../../testing/cases.ts";
import { hashForCompaction } from "../hash.ts";
import { KeyIndex } from "../index/key-index.ts";
import { withView } from "../job-context.ts";
import { toKeyInterval } from "../key-interval.ts";
import { OrderedRecords } from "../records/etcd-records.ts";
import { KeyMetaReader } from "../records/key-meta.ts";
import { PageSummaries } from "../records/page-summaries.ts";
import { TestStore } from "../testing/test-store.ts";
import { TimeSlicer } from "../../../base/scheduler/time-slicer.ts";
import { measureVersionExtents } from "./live-extents.ts";

/** A page holds about twenty of these keys. */
const name = (i: number): string => String(i).padStart(5, "0").padEnd(400, "k");

function measure(t: TestStore, summaries = t.store.state.pages) {
  const { currentRevision } = t.store;
  const slicer = new TimeSlicer(nodeClock);
  return withView(t, (view) => measureVersionExtents(summaries, view, currentRevision, slicer));
}

/** Compares the compaction's hash with one that reads every record, and the summaries with the disk and the index. */
async function compactAndCheck(t: TestStore, revision: number): Promise<void> {
  const { state, compactRevision } = t.store;
  const scope = { revision, compactRevision, tombstonesAt: revision };
  const expected = await withView(t, (view) =>
    hashForCompaction(state, view, scope, { clock: nodeClock }),
  );
  await Promise.all([t.store.compact(revision), measure(t)]);
  assert.deepEqual(t.errors, []);
  assert.deepEqual(t.store.compactionHashes.at(-1), expected);
  assert.deepEqual(await measure(t), await measure(t, new PageSummaries()));
  let [versions, records] = [0, 0];
  state.index.visitSlice("", undefined, Infinity, (_key, keyIndex) => {
    assert.equal(keyIndex.countCompactable(revision), 0);
    versions += keyIndex.length;
  });
  for await (const batch of entryBatches(t.backend.iterate(buckets.keyValue)))
    records += batch.length;
  for (const page of state.pages.all) {
    versions -= page.entries;
    records -= page.records;
  }
  assert.equal(versions, 0, "the summaries count every version in the index");
  assert.equal(records, 0, "the summaries count every record on disk");
}

function writeRandomTxn(t: TestStore, prng: Prng, keys: number): void {
  const txn = t.store.beginWrite();
  for (let ops = prng.chance(0.1) ? 30 : 1; ops > 0; ops--) {
    const first = prng.nextInt(keys);
    const key = Buffer.from(name(first));
    if (prng.chance(0.8))
      txn.put(key, prng.bytes(prng.chance(0.05) ? 9000 : prng.nextInt(300)), 0n);
    else txn.deleteRange(toKeyInterval(key, Buffer.from(name(first + 1 + prng.nextInt(3)))));
  }
  txn.end();
}

test("a compaction's hash and summaries match a full scan, through restarts, bumps and memory pressure", async () => {
  for (let seed = 1; seed <= caseCount(4, 100); seed++) {
    const prng = new Prng(seed);
    const keys = seed % 3 === 0 ? 3 : 400;
    const t = await TestStore.open({ images: prng.chance(0.5) });
    for (let i = 0; i < keys; i++) t.put(name(i), "first");
    for (let round = 0; round < 10; round++) {
      for (let txns = 1 + prng.nextInt(12); txns > 0; txns--) {
        writeRandomTxn(t, prng, keys);
        if (prng.chance(0.2)) await t.checkpoint();
      }
      if (prng.chance(0.1)) t.store.bumpRevision(t.store.currentRevision + 2 ** 33);
      if (prng.chance(0.1)) await t.checkpoint().then(() => t.restart());
      await t.store.compacted;
      t.store.state.checksumBytesMax = prng.chance(0.1) ? 0 : Infinity;
      const revision = t.store.currentRevision - prng.nextInt(4);
      if (revision > t.store.compactRevision) await compactAndCheck(t, revision);
    }
    await t.close();
  }
});

async function openCompacted(keys: number): Promise<TestStore> {
  const t = await TestStore.open();
  for (let i = 0; i < keys; i++) t.put(name(i), "old");
  await t.store.compact(t.put(name(0), "new"));
  await t.checkpoint();
  return t;
}

async function countRepeatedWork({ mock }: TestContext, keys: number): Promise<number[]> {
  const t = await openCompacted(keys);
  for (let i = 1; i <= 5; i++) t.put(name((i * keys) / 6), "new");
  const calls = [
    mock.method(OrderedRecords.prototype, "find"),
    mock.method(KeyMetaReader.prototype, "open"),
    mock.method(KeyIndex.prototype, "countCompactable"),
  ];
  await t.store.compact(t.store.currentRevision);
  await measure(t);
  mock.restoreAll();
  assert.equal(t.store.removedTotal, 6);
  assert.equal(t.store.compactionHashes.length, 2);
  await t.close();
  return calls.map((method) => method.mock.callCount());
}

test("a repeated compaction visits no more records, pages or keys in a store of ten times the size", async (context) => {
  const [small, large] = [
    await countRepeatedWork(context, 300),
    await countRepeatedWork(context, 3000),
  ];
  // The last page of the first compaction may or may not be small enough to merge.
  assert.ok(
    large.every((count, i) => count > 0 && count <= small[i]! + 1),
    JSON.stringify({ small, large }),
  );
});

for (const [which, position] of [
  ["an old", 2],
  ["the newest", -1],
] as const) {
  test(`a repeated compaction repairs ${which} page that became corrupt after it was summarized`, async () => {
    const t = await openCompacted(300);
    t.put(name(45), "new");
    await measure(t);
    await t.corruptPage(t.store.state.pages.all.at(position)!.main);
    await t.store.compact(t.store.currentRevision);
    await compactAndCheck(t, t.put(name(200), "new"));
    await t.killAndRestart();
    assert.equal(t.store.keysTotal, 300);
    await t.close();
  });
}

test("a compaction does not trust a lookup that returns an earlier version of a page, or none", async ({
  mock,
}) => {
  const t = await openCompacted(100);
  const { key } = t.store.state.pages.all[2]!;
  const stale = t.backend.get(buckets.keyMeta, key);
  await compactAndCheck(t, t.put(name(45), "new"));
  assert.notDeepEqual(t.backend.get(buckets.keyMeta, key), stale);
  mock.method(t.backend, "getMany", (_bucket: number, keys: Uint8Array[]) =>
    Promise.resolve(keys.map((other) => (Buffer.compare(key, other) === 0 ? stale : undefined))),
  );
  await compactAndCheck(t, t.put(name(46), "new"));
  await t.close();
});

test("a compaction rebuilds a page that the engine has lost", async () => {
  const t = await openCompacted(100);
  const batch = new ListBatch();
  batch.delete(engineKey(buckets.keyMeta, t.store.state.pages.all[2]!.key));
  await t.engine.write(batch);
  await t.store.compact(t.put(name(45), "new"));
  await compactAndCheck(t, t.put(name(46), "new"));
  await t.killAndRestart();
  assert.equal(t.store.keysTotal, 100);
  await t.close();
});
