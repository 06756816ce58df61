import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { runEventLoop } from "../../../base/env/testing/manual-clock.ts";
import { buckets } from "../../storage/buckets.ts";
import { entryBatches } from "../../storage/entry-batches.ts";
import { KeyIndex } from "../index/key-index.ts";
import { TreeIndex } from "../index/tree-index.ts";
import { KeyMetaReader } from "../records/key-meta.ts";
import { revisionMain, revisionSub } from "../revision.ts";
import { formatKvs, alwaysYieldClock, TestStore } from "../testing/test-store.ts";

interface EngineContents {
  /** Number of entries in each page, in order. */
  readonly pages: number[];
  /** The `main.sub` revisions of the put entries in the pages. `records` lists those of the stored records. */
  readonly puts: string[];
  readonly records: string[];
}

/** Reads the engine's contents. There must be no pending changes. */
async function readEngine({ backend }: TestStore): Promise<EngineContents> {
  const contents: EngineContents = { pages: [], puts: [], records: [] };
  const meta = new KeyMetaReader();
  for await (const entries of entryBatches(backend.iterate(buckets.keyMeta))) {
    for (const [key, page] of entries) {
      let count = 0;
      meta.open(page);
      while (meta.next()) {
        if (count++ === 0) {
          assert.equal(revisionMain(key), meta.main);
          assert.equal(revisionSub(key), meta.sub);
        }
        if (!meta.isTombstone) contents.puts.push(`${meta.main}.${meta.sub}`);
      }
      contents.pages.push(count);
    }
  }
  for await (const entries of entryBatches(backend.iterate(buckets.keyValue))) {
    for (const [key] of entries) contents.records.push(`${revisionMain(key)}.${revisionSub(key)}`);
  }
  return contents;
}

/** Writes `count` revisions of one key, one page per revision. */
async function writePages(t: TestStore, key: string, count: number): Promise<void> {
  for (let i = 0; i < count; i++) {
    t.put(key, `v${i}`);
    await t.checkpoint();
  }
}

test("revisions written between two checkpoints share a page", async () => {
  const t = await TestStore.open();
  t.put("a", "1");
  t.put("b", "1");
  t.delete("a");
  await t.checkpoint();
  assert.deepEqual(await readEngine(t), {
    pages: [3],
    puts: ["2.0", "3.0"],
    records: ["2.0", "3.0"],
  });
  await t.close();
});

test("a page is limited to a few kilobytes", async () => {
  const t = await TestStore.open();
  for (let i = 0; i < 30; i++) t.put(`${i}-${"k".repeat(1000)}`, "v");
  await t.checkpoint();
  const { pages } = await readEngine(t);
  assert.deepEqual(pages, [8, 8, 8, 6]);
  await t.restart();
  assert.equal(t.range("", "\0").count, 30);
  await t.close();
});

test("compaction drops entries with their records and merges the remaining pages", async () => {
  const t = await TestStore.open();
  await writePages(t, "a", 5);
  await writePages(t, "b", 5);
  await t.store.compact(11);
  await t.checkpoint();
  assert.deepEqual(await readEngine(t), {
    pages: [2],
    puts: ["6.0", "11.0"],
    records: ["6.0", "11.0"],
  });
  await t.close();
});

test("a later compaction looks only at what has changed, and still drops all of it", async (context) => {
  const t = await TestStore.open();
  const name = (i: number): string => `key-${String(i).padStart(4, "0")}`;
  for (let i = 0; i < 2000; i++) t.put(name(i), "old");
  t.put(name(0), "new");
  // A compaction keeps a tombstone at its own revision, which the next one must find.
  t.delete(name(1000));
  await t.store.compact(t.store.currentRevision);

  // The second compaction has one new version and that tombstone to look at.
  const lookups = context.mock.method(TreeIndex.prototype, "hasRevision");
  const visits = context.mock.method(KeyIndex.prototype, "countCompactable");
  await t.store.compact(t.put(name(1999), "new"));
  await t.checkpoint();
  const keys = lookups.mock.calls.map((call) => call.arguments[0]);
  assert.deepEqual(keys, [name(1999), name(1000)]);
  assert.ok(visits.mock.callCount() < 200, `it visited ${visits.mock.callCount()} keys`);
  const { puts, records, pages } = await readEngine(t);
  const entries = pages.reduce((sum, count) => sum + count);
  assert.equal(puts.length, 1999);
  assert.equal(records.length, 1999);
  assert.equal(entries, 1999);
  await t.close();
});

test("a version survives if the filter of dropped revisions confuses it with a dropped one", async (context) => {
  const filterRevisions = 2 ** 23;
  const t = await TestStore.open();
  const kept = t.put("kept", "1");
  t.put("other", "1");
  await t.store.compact(t.put("other", "2"));
  t.store.state.currentRevision = kept + filterRevisions - 1;
  t.put("dropped", "1");
  const lookups = context.mock.method(TreeIndex.prototype, "hasRevision");
  await t.store.compact(t.put("dropped", "2"));
  await t.checkpoint();
  assert.deepEqual(
    lookups.mock.calls.map((call) => call.arguments[0]),
    ["kept", "dropped"],
  );
  const { records } = await readEngine(t);
  assert.deepEqual(records, ["2.0", "4.0", `${kept + filterRevisions + 1}.0`]);
  await t.close();
});

test("compaction does not touch pages or entries above its revision", async () => {
  const t = await TestStore.open();
  await writePages(t, "a", 2);
  t.put("a", "3");
  t.put("a", "4");
  await t.checkpoint();
  await writePages(t, "a", 2);
  await t.store.compact(4);
  await t.checkpoint();
  const { pages, records } = await readEngine(t);
  assert.deepEqual(pages, [2, 1, 1]);
  assert.deepEqual(records, ["4.0", "5.0", "6.0", "7.0"]);
  await t.close();
});

test("a page that loses only tombstones is rewritten too", async () => {
  const t = await TestStore.open();
  t.put("a", "1");
  await t.checkpoint();
  t.delete("a");
  t.put("b", "1");
  await t.checkpoint();
  await t.store.compact(4);
  await t.checkpoint();
  assert.deepEqual(await readEngine(t), { pages: [1], puts: ["4.0"], records: ["4.0"] });
  await t.close();
});

test("a large compaction removes at most a few thousand records per event-loop iteration", async () => {
  const clock = alwaysYieldClock();
  const t = await TestStore.open({ clock });
  const pending: number[] = [];
  for (let i = 0; i < 10_000; i++) t.put("key", "v");
  await t.checkpoint();
  const compacted = t.store.compact(t.store.currentRevision);
  let isDone = false;
  void compacted.then(() => (isDone = true));
  while (!isDone) {
    pending.push(t.backend.pendingBytes);
    await runEventLoop(1);
  }
  const growth = pending.map((bytes, i) => bytes - (pending[i - 1] ?? 0));
  assert.ok(pending.at(-1)! > 10_000 * 17, "all are removed");
  assert.ok(Math.max(...growth) < 3500 * 100, `${Math.max(...growth)} bytes in one iteration`);
  await t.close();
});

const stepArb = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({ op: fc.constant("put"), key: fc.integer({ max: 5, min: 0 }) }),
  },
  {
    weight: 2,
    arbitrary: fc.record({ op: fc.constant("delete"), key: fc.integer({ max: 5, min: 0 }) }),
  },
  { weight: 2, arbitrary: fc.record({ op: fc.constant("checkpoint"), key: fc.constant(0) }) },
  {
    weight: 1,
    arbitrary: fc.record({ op: fc.constant("compact"), key: fc.integer({ max: 9, min: 0 }) }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ op: fc.constant("crash"), key: fc.integer({ max: 40, min: 0 }) }),
  },
);

test("pages, records and index stay consistent when crashes interrupt compactions", async () => {
  await fc.assert(
    fc.property(fc.array(stepArb, { maxLength: 60 }), async (steps) => {
      const t = await TestStore.open({ clock: alwaysYieldClock() });
      for (const { op, key } of steps) {
        if (op === "put") t.put(`k${key}`, "v".repeat(key));
        else if (op === "delete") t.delete(`k${key}`);
        else if (op === "checkpoint") await t.checkpoint();
        else if (op === "compact") {
          const revision = t.store.currentRevision - key;
          if (revision > t.store.compactRevision && revision > 0) void t.store.compact(revision);
        } else {
          await runEventLoop(key);
          await t.restart();
        }
      }

      // Force one more compaction, which waits for those in progress.
      t.put("last", "v");
      const before = formatKvs(t.range("", "\0").kvs);
      await t.store.compact(t.store.currentRevision);
      await t.checkpoint();

      // The pages and the records agree, and the keys survive a restart.
      const { puts, records } = await readEngine(t);
      assert.deepEqual(puts, records);
      assert.equal(records.length, before.length);
      await t.restart();
      assert.deepEqual(formatKvs(t.range("", "\0").kvs), before);
      assert.deepEqual(t.errors, []);
      await t.close();
    }),
    { numRuns: 50 },
  );
});

test("one key's versions are dropped in several steps, and a record between two runs survives", async (context) => {
  const t = await TestStore.open();
  for (let i = 0; i < 10_000; i++) t.put(i === 5000 ? "quiet" : "hot", "v");
  const steps = context.mock.method(KeyIndex.prototype, "compact");
  await t.store.compact(10_001);
  await t.checkpoint();
  assert.ok(steps.mock.callCount() > 1);
  const kept = ["5002.0", "10001.0"];
  const { puts, records } = await readEngine(t);
  assert.deepEqual(puts, kept);
  assert.deepEqual(records, kept);
  await t.close();
});
