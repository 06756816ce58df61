import assert from "node:assert/strict";
import { test } from "node:test";
import { WatchCreateRequest } from "@kvorum/proto";
import { ManualClock } from "../../../base/env/testing/manual-clock.ts";
import type { LazyMessage } from "../../../base/lib/long-message.ts";
import {
  loadAll,
  type TestClient,
  TestWatch,
  type TestWatchOptions,
} from "../testing/test-watch.ts";

const EVENTS = ["PUT a=1@3<-0", "PUT a=2@4<-1", "PUT a=3@5<-2"];

async function setUp(options: TestWatchOptions = {}) {
  const clock = new ManualClock();
  const w = await TestWatch.open({ clock, ...options });
  w.t.put("a", "0");
  const write = (): void => ["1", "2", "3"].forEach((value) => w.t.put("a", value));
  const pass = async (ms: number): Promise<void> => {
    for (let left = ms; left > 0; left -= 100) clock.advance(100);
    await w.settle();
  };
  const compact = (): { isDone: boolean } => {
    const removal = { isDone: false };
    void w.t.store.compact(w.t.store.currentRevision).then(() => (removal.isDone = true));
    return removal;
  };
  return { w, write, pass, compact };
}

function suspend({ stream }: TestClient, key: string, startRevision = 0): number {
  const request = WatchCreateRequest.create({ key: Buffer.from(key), startRevision, prevKv: true });
  return Number(stream.create(request, () => undefined, true));
}

const compactedAt = ({ responses }: TestClient): number[] =>
  responses.filter(({ canceled }) => canceled).map(({ compactRevision }) => compactRevision);

for (const windowBytesMax of [1, 1 << 20]) {
  test(`a throttled, queued, full or suspended watcher loses nothing (window of ${windowBytesMax})`, async () => {
    const { w, write, pass, compact } = await setUp({ responseMs: 50, windowBytesMax });
    const clients = [w.client(), w.client(), w.client(1), w.client(), w.client()] as const;
    const [throttled, queued, full, suspended, suspendedResuming] = clients;

    // Each watcher falls behind for its own reason.
    for (const client of [full, throttled]) client.watch("a", "", { prevKv: true });
    suspend(suspended, "a");
    write();
    queued.watch("a", "", { prevKv: true, startRevision: 3 });
    suspend(suspendedResuming, "a", 3);

    // Two compactions pass their revisions.
    const removals = [compact()];
    w.t.put("b", "1");
    removals.push(compact());
    await pass(1000);
    full.drain();
    await pass(500);
    assert.deepEqual(suspended.responses, []);
    assert.deepEqual(suspendedResuming.responses, []);

    // All of them catch up, and then the history is removed.
    for (const { stream } of [suspended, suspendedResuming]) stream.release(0);
    await pass(100);
    await pass(2000);
    for (const client of clients) {
      assert.deepEqual(client.formatEvents(), EVENTS);
      assert.deepEqual(compactedAt(client), []);
    }
    assert.ok(removals.every(({ isDone }) => isDone));
  });
}

test("only a watcher that had to wait behind a suspended one may start below the compaction", async () => {
  const { w, write, pass, compact } = await setUp();
  const client = w.client();
  write();
  suspend(client, "b", 3);
  compact();

  // A watcher that starts at once is canceled.
  const late = client.watch("a", "", { startRevision: 3 });
  await pass(100);
  assert.deepEqual(client.events(late), []);
  assert.deepEqual(compactedAt(client), [5]);

  // The one that follows the release gets the compacted events.
  client.stream.release(0);
  await pass(500);
  const next = client.watch("a", "", { startRevision: 3, prevKv: true });
  await pass(100);
  assert.deepEqual(client.formatEvents(next), EVENTS);
});

test("a removal that nothing waits for is delayed by up to a minute", async () => {
  const { w, write, pass, compact } = await setUp();
  const [stalled, suspended, idle] = [w.client(1), w.client(), w.client()];
  suspend(idle, "b");
  write();
  const unneeded = compact();
  await w.settle();
  assert.equal(unneeded.isDone, true, "a suspended watcher without events needs no history");

  // Two watchers need the history for longer than a minute.
  stalled.watch("a");
  suspend(suspended, "a");
  write();
  const removal = compact();
  await pass(59_000);
  assert.equal(removal.isDone, false);
  await pass(1000);
  assert.equal(removal.isDone, true);

  // Both are canceled, and the idle one is not.
  stalled.drain();
  for (const { stream } of [suspended, idle]) stream.release(0);
  await pass(100);
  assert.deepEqual(compactedAt(stalled), [8]);
  assert.deepEqual(compactedAt(suspended), [8]);
  assert.deepEqual(compactedAt(idle), []);
});

for (const waiter of ["a caller", "the next compaction"]) {
  test(`a watcher that keeps reading gets two seconds once ${waiter} waits`, async () => {
    const { w, write, pass, compact } = await setUp();
    const client = w.client(1);
    for (let i = 0; i < 100; i++) client.watch("a");
    write();
    const removal = compact();
    const readSlowly = async (ms: number): Promise<void> => {
      for (let left = ms; left > 0; left -= 100) {
        client.drain(1);
        await w.settle();
        await pass(100);
      }
    };

    // The two seconds start only when something waits for the removal.
    await readSlowly(3000);
    w.t.put("b", "1");
    if (waiter === "a caller") w.t.store.expediteCompactions();
    else compact();
    await readSlowly(1900);
    assert.equal(removal.isDone, false);
    w.t.store.expediteCompactions();
    await readSlowly(100);
    assert.equal(removal.isDone, true, "a second waiter must not restart the two seconds");

    // The watchers that are still behind are canceled.
    client.drain();
    await w.settle();
    assert.ok(compactedAt(client).length > 0);
  });
}

test("a watcher that is always behind the latest of many compactions loses nothing", async () => {
  const { w, pass, compact } = await setUp();
  const client = w.client(1);
  client.watch("a");
  for (let round = 0; round < 50; round++) {
    client.drain(1);
    await w.settle();
    for (const value of ["1", "2", "3"]) w.t.put("a", value);
    compact();
    await pass(100);
  }
  client.drain();
  await w.settle();
  assert.deepEqual(compactedAt(client), []);
  assert.equal(client.events().length, 150);
});

test("a half-sent large revision is kept like the history of a watcher", async () => {
  const { w, pass, compact } = await setUp({ budgetBytes: 64 * 1024 });
  const sent: LazyMessage[] = [];
  for (let i = 0; i < 2; i++) {
    const stream = w.watchable.openStream({
      send: (_response, encoded) => sent.push(encoded as LazyMessage) > 0,
    });
    const range = { key: Buffer.from("k"), rangeEnd: Buffer.from("l") };
    stream.create(WatchCreateRequest.create(range), () => undefined);
  }
  const txn = w.t.store.beginWrite();
  for (let i = 0; i < 50; i++) txn.put(Buffer.from(`k${i}`), Buffer.alloc(10_000), 0n);
  txn.end();
  await w.settle();
  w.t.put("b", "1");

  // One stream can read the revision long after the compaction.
  const removal = compact();
  await pass(10_000);
  assert.ok((await loadAll(sent[0]!)).length > 500_000);
  assert.equal(removal.isDone, false);

  // The other loses it two seconds after something waits for the removal.
  w.t.store.expediteCompactions();
  await pass(2000);
  assert.equal(removal.isDone, true);
  await assert.rejects(loadAll(sent[1]!), /compacted/);
});

test("an evicted watcher ends as compacted at a revision from which it misses nothing", async () => {
  const { w, write } = await setUp();
  const client = w.client(1);
  for (const key of ["a", "a", "b"]) client.watch(key);
  suspend(client, "c");
  write();
  client.stream.evict(Infinity, "too many");
  assert.deepEqual(compactedAt(client), [5, 3, 4]);
  assert.equal(client.stream.size, 1);
});
