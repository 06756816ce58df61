import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import {
  WatchCreateRequest,
  WatchCreateRequest_FilterType,
  type WatchResponse,
} from "@kvorum/proto";
import * as fc from "fast-check";
import { runEventLoop } from "../../../base/env/testing/manual-clock.ts";
import { runToEnd, type Slicer } from "../../../base/lib/steps.ts";
import { buckets } from "../../storage/buckets.ts";
import { EngineError } from "../../storage/engine.ts";
import { KeyIndex } from "../index/key-index.ts";
import { prefixInterval } from "../key-interval.ts";
import { StoreReplacedError } from "../replaceable-backend.ts";
import { encodeRevision } from "../revision.ts";
import { Scheduler } from "../../../base/scheduler/scheduler.ts";
import { TestStore } from "../testing/test-store.ts";
import { formatEvent, type TestClient, TestWatch } from "../testing/test-watch.ts";
import { listRun } from "./change-runs.ts";
import { type HistoryOptions, readHistory } from "./history.ts";

class CountingSlicer implements Slicer {
  readonly shouldYield = false;
  work = 0;

  count(keys: number): void {
    this.work += keys;
  }

  async pause(): Promise<void> {}
}

function putAll(t: TestStore, keys: readonly string[]): void {
  const txn = t.store.beginWrite();
  for (const key of keys) txn.put(Buffer.from(key), Buffer.from("v"), 0n);
  txn.end();
}

function keysOf(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_none, i) => `${prefix}${100_000 + i}`);
}

async function catchUp(
  { store: { state } }: TestStore,
  prefix: string,
  from: number,
  overrides: Partial<HistoryOptions> = {},
): Promise<{ changes: string[]; work: number }> {
  const slicer = new CountingSlicer();
  const limits = { previousAbove: from, scanBytes: 2 ** 23, batchBytes: 2 ** 20 };
  const options = { slicer, ...limits, ...overrides };
  const changes: string[] = [];
  for (let next = from; next <= state.currentRevision;) {
    for await (const batch of readHistory(state, prefixInterval(prefix), next, options)) {
      const view = { state, revision: batch.throughRevision, meter: slicer };
      const listed = batch.runs?.flatMap((run) => runToEnd(listRun(view, run))) ?? batch.changes;
      for (const { key, main, sub } of listed) changes.push(`${key}@${main}.${sub}`);
      assert.ok(batch.changes.every((change) => change.corruptionFor(true) === undefined));
      next = batch.throughRevision + 1;
    }
  }
  return { changes, work: slicer.work };
}

test("the same changes take the same work among ten times the keys", async () => {
  const measure = async (count: number): Promise<number[]> => {
    const t = await TestStore.open();
    const keys = keysOf("k", count);
    putAll(t, keys);
    await t.checkpoint();
    for (let i = 0; i < 300; i++) t.put(keys[(i * 7919) % count]!, "new");
    const pending = await catchUp(t, "k", 3);
    await t.checkpoint();
    await t.restart();
    const restarted = await catchUp(t, "k", 3);
    t.delete(keys[0]!, keys[1000]);
    const large = await catchUp(t, "k", 302, { scanBytes: 50_000 });
    assert.equal(pending.changes.length, 300);
    assert.equal(restarted.changes.length, 300);
    assert.equal(large.changes.length, 1001);
    return [pending, restarted, large].map(({ work }) => work);
  };
  const [few, many] = [await measure(2000), await measure(20_000)];
  assert.ok(
    many.every((work, i) => work <= 1.2 * few[i]!),
    `${few.join()} and ${many.join()}`,
  );
});

test("a narrow range does not pay for the changes to other keys", async () => {
  const t = await TestStore.open();
  putAll(t, [...keysOf("few", 10), ...keysOf("some", 1000)]);
  putAll(t, keysOf("other", 40_000));
  const some = await catchUp(t, "some", 2);
  assert.equal(some.changes.length, 1000);
  assert.ok(some.work < 25_000, `${some.work}`);
  for (let i = 0; i < 3000; i++) t.put("other", "v");
  const few = await catchUp(t, "few", 2);
  assert.equal(few.changes.length, 10);
  assert.ok(few.work < 200, `${few.work}`);
});

test("both sources find the same changes during checkpoints and compactions", async () => {
  // Long keys make a revision span pages.
  const key = fc.constantFrom("a", "b", "ba", "b".repeat(3000), `b${"c".repeat(9000)}`, "c");
  const step = fc.oneof(
    { weight: 3, arbitrary: fc.array(key, { minLength: 1, maxLength: 5 }) },
    { weight: 2, arbitrary: fc.constantFrom("delete", "checkpoint", "compact") },
  );
  const options = fc.record({
    scanBytes: fc.constantFrom(1, 10_000, 2 ** 23),
    span: fc.constantFrom(1, Infinity),
  });
  const steps = fc.array(step, { maxLength: 20, size: "max" });
  const property = fc.property(steps, options, async (actions, limits) => {
    const t = await TestStore.open();
    const running: Promise<unknown>[] = [];
    for (const action of actions) {
      const { currentRevision, compactRevision } = t.store;
      if (Array.isArray(action)) putAll(t, [...new Set(action)]);
      else if (action === "delete") t.delete("a", "bc");
      else if (action === "checkpoint") running.push(t.checkpoint());
      else if (currentRevision > compactRevision) running.push(t.store.compact(currentRevision));

      // After each action, the key metadata and the index agree.
      const from = Math.max(1, t.store.compactRevision);
      const meta = await catchUp(t, "b", from, { ...limits, source: "keyMeta" });
      assert.deepEqual(meta.changes, (await catchUp(t, "b", from, { source: "index" })).changes);
      await runEventLoop(1);
    }
    await Promise.all(running);
  });
  await fc.assert(property, { numRuns: 25 });
});

/** Revisions 2 to 7 have a page each. */
async function openWithPages(): Promise<TestStore> {
  const t = await TestStore.open();
  for (let i = 0; i < 6; i++) {
    t.put(`k${i}`, "v");
    await t.checkpoint();
  }
  return t;
}

test("stored, frozen and pending pages are read without the index or a checkpoint", async (context) => {
  const t = await openWithPages();
  t.put("k6", "frozen");
  // The checkpoint never ends, as on a full disk.
  context.mock.method(t.engine, "write", () => new Promise(() => undefined));
  void t.checkpoint();
  t.put("k7", "pending");
  const visit = context.mock.method(t.store.state.index, "visit");
  for (let from = 2; from <= 9; from++) {
    const { changes } = await catchUp(t, "k", from, { source: "keyMeta", scanBytes: 200 });
    assert.equal(changes.length, 10 - from);
  }
  assert.equal(visit.mock.callCount(), 0);
});

type Fault = (t: TestStore, revision: number, context: TestContext) => unknown;
const faults: Record<string, Fault> = {
  corrupt: (t, revision) => t.corruptPage(revision),
  missing: (t, revision) => {
    t.backend.delete(buckets.keyMeta, encodeRevision(revision, 0));
    return t.checkpoint();
  },
  unreadable: (t, _revision, { mock }) =>
    mock.method(t.engine, "iterate", () => {
      throw new EngineError("engine/io", "input/output error");
    }),
};

for (const [name, inject] of Object.entries(faults)) {
  test(`the index replaces a page that is ${name}`, async (context) => {
    for (const revision of [2, 6, 7]) {
      const t = await openWithPages();
      const expected = await catchUp(t, "k", 2, { source: "index" });
      await inject(t, revision, context);
      const { changes } = await catchUp(t, "k", 2, { source: "keyMeta", scanBytes: 200 });
      assert.deepEqual(changes, expected.changes);
    }
  });
}

test("the index of a replaced store is no substitute for its pages", async (context) => {
  const t = await openWithPages();
  const { backend } = t.store.state;
  context.mock.method(backend, "readPacked", () => Promise.reject(new StoreReplacedError()));
  await assert.rejects(catchUp(t, "k", 2, { source: "keyMeta" }), StoreReplacedError);
});

/** Accepts the next response only when all watchers wait for the stream. */
async function readSlowly(w: TestWatch, client: TestClient): Promise<void> {
  while (w.watchable.counts.slowWatchers > 0) {
    await w.settle();
    if (client.stream.blocked.size === w.watchable.counts.slowWatchers) client.drain(1);
  }
}

for (const changeSource of ["index", "keyMeta"] as const) {
  test(`the watchers of a slow stream take turns and read each record once, from ${changeSource}`, async (context) => {
    const w = await TestWatch.open({ windowBytesMax: 0, changeSource });
    for (let i = 0; i < 4500; i++) w.t.put(`${i % 3}/${i % 50}`, "v");
    const read = context.mock.method(w.t.store.state, "readRecords");
    const client = w.client(1);
    for (let i = 0; i < 3; i++) client.watch(`${i}/`, `${i}0`, { startRevision: 2 + i });
    await readSlowly(w, client);
    assert.equal(client.events().length, 4500);
    assert.deepEqual(
      client.responses.slice(0, 3).map(({ watchId }) => watchId),
      [0, 1, 2],
    );
    assert.equal(read.mock.calls.flatMap((call) => call.arguments[0]).length, 4500);
  });
}

test("responses keep their events while later batches reuse the memory of the records", async (context) => {
  const w = await TestWatch.open({ windowBytesMax: 0, budgetBytes: 200_000 });
  const values = Array.from({ length: 60 }, (_none, i) => `${i};`.repeat(700));
  for (const value of values) w.t.put("k", value);
  await w.t.checkpoint();
  w.t.engine.getWarm = (key, memory) => {
    const block = w.t.engine.get(key)!;
    return memory.allocate(block.length).fill(block);
  };
  const acquire = context.mock.method(w.t.store.state.slabs, "acquire");
  const responses: WatchResponse[] = [];
  const stream = w.watchable.openStream({ send: (response) => responses.push(response) > 0 });
  const request = { key: Buffer.from("k"), startRevision: 2, prevKv: true };
  stream.create(WatchCreateRequest.create(request), () => undefined);
  while (w.watchable.counts.slowWatchers > 0) await w.settle();
  assert.deepEqual(
    responses.flatMap(({ events }) => events.map(formatEvent)),
    values.map((value, i) => `PUT k=${value}@${i + 2}${i > 0 ? `<-${values[i - 1]}` : ""}`),
  );
  const slabs = acquire.mock.calls.map(({ result }) => result);
  assert.ok(slabs.length > 10, "the catch-up takes many batches");
  assert.ok(new Set(slabs).size <= 3, "the batches reuse their slabs");
});

test("a slow client does not repeat the search of all its remaining revisions", async (context) => {
  const w = await TestWatch.open({ windowBytesMax: 0, budgetBytes: 2 ** 20 });
  for (let i = 0; i < 300; i++) w.t.put("k", "v".repeat(6000));
  const found = context.mock.method(KeyIndex.prototype, "versionAt");
  const client = w.client(1);
  client.watch("k", "", { startRevision: 2 });
  await readSlowly(w, client);
  assert.equal(client.events().length, 300);
  assert.ok(client.responses.length >= 30);
  assert.ok(found.mock.callCount() <= 3 * 300);
});

for (const filters of [[], [WatchCreateRequest_FilterType.NODELETE]]) {
  for (const turns of [0, 2]) {
    test(`a watcher with ${filters.length} filters lets the others of its slow stream go next, if a pause takes ${turns} turns`, async (context) => {
      context.mock.method(Scheduler.prototype, "slicerFor", () =>
        Object.assign(new CountingSlicer(), { pause: () => runEventLoop(turns) }),
      );
      const w = await TestWatch.open({ windowBytesMax: 0 });
      w.t.put("b/1", "v");
      for (let i = 0; i < 4000; i++) w.t.put(`a/${i % 50}`, "v");
      const client = w.client(1);
      client.watch("a/", "a0", { startRevision: 2, filters });
      client.watch("b/", "b0", { startRevision: 2 });
      await readSlowly(w, client);
      assert.equal(client.responses[1]!.watchId, 1);
      assert.equal(client.events().length, 4001);
    });
  }
}

test("a watcher does not wait for another stream that has queued the same range", async (context) => {
  const w = await TestWatch.open({ windowBytesMax: 0 });
  for (const key of ["a/1", "b/1", "c"]) w.t.put(key, "v");
  const { state } = w.t.store;
  const readRecords = state.readRecords.bind(state);
  context.mock.method(state, "readRecords", (...args: Parameters<typeof readRecords>) =>
    args[0].includes(2) ? new Promise(() => undefined) : readRecords(...args),
  );
  const [busy, other] = [w.client(), w.client()];
  for (const prefix of ["a", "b"]) busy.watch(`${prefix}/`, `${prefix}0`, { startRevision: 2 });
  other.watch("b/", "b0", { startRevision: 2 });
  await w.settle();
  assert.deepEqual(busy.formatEvents(0), []);
  assert.deepEqual(other.formatEvents(), ["PUT b/1=v@3"]);
});
