import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { WatchCreateRequest, WatchResponse } from "@kvorum/proto";
import { ManualClock, runEventLoop } from "../../../base/env/testing/manual-clock.ts";
import { isLazy, type LazyMessage } from "../../../base/lib/long-message.ts";
import { readEvents } from "../../../base/lib/read-events.ts";
import { toKeyInterval } from "../key-interval.ts";
import { loadAll, TestWatch, type TestWatchOptions } from "../testing/test-watch.ts";

const BUDGET_BYTES = 256 * 1024;
const VALUE = "v".repeat(10_000);
const KEYS = Array.from({ length: 100 }, (_none, i) => `k${100 + i}`);

async function setUp(options: TestWatchOptions = {}): Promise<TestWatch> {
  const w = await TestWatch.open({
    budgetBytes: BUDGET_BYTES,
    clock: new ManualClock(),
    responseMs: 0,
    ...options,
  });
  for (const key of KEYS) w.t.put(key, VALUE);
  await w.t.checkpoint();
  return w;
}

/** Opens a watch whose client reads nothing until the test does. */
function watchUnread(w: TestWatch): { messages: LazyMessage[]; close: () => void } {
  const messages: LazyMessage[] = [];
  const stream = w.watchable.openStream({
    send: (_response, encoded) => {
      if (isLazy(encoded)) messages.push(encoded);
      return false;
    },
  });
  const request = { key: Buffer.from("k"), rangeEnd: Buffer.from("l"), prevKv: true };
  stream.create(WatchCreateRequest.create(request), () => undefined);
  return { messages, close: () => stream.close() };
}

function trackLargestRead(t: TestContext, w: TestWatch): () => Promise<number> {
  const { mock } = t.mock.method(w.t.store.state, "readRecords");
  return async () => {
    const reads = await Promise.all(mock.calls.map(({ result }) => result!));
    return Math.max(...reads.map((read) => read.reduce((sum, record) => sum + record!.length, 0)));
  };
}

test("apply reads no value for watchers, and a revision above the budget is delivered within it", async (t) => {
  const w = await setUp();
  const [reader, stalled] = [watchUnread(w), watchUnread(w)];
  const getLargestRead = trackLargestRead(t, w);
  const { mock } = t.mock.method(w.t.store.state, "readRecord");

  // Applying the deletion reads no record.
  w.t.delete("k", "l");
  assert.equal(mock.callCount(), 0);

  // One client reads the revision within the budget.
  await w.settle();
  const keys: string[] = [];
  for await (const { prevKv } of readEvents(reader.messages[0]!)) {
    assert.equal(Buffer.from(prevKv!.value).toString(), VALUE);
    assert.ok(w.watchable.cachedBytes <= BUDGET_BYTES);
    keys.push(Buffer.from(prevKv!.key).toString());
  }
  assert.deepEqual(keys, KEYS);
  assert.ok((await getLargestRead()) + mock.callCount() * VALUE.length <= BUDGET_BYTES);

  // The other leaves, which frees the cache and lets a compaction finish.
  stalled.close();
  assert.equal(w.watchable.cachedBytes, 0);
  await w.t.store.compact(w.t.store.currentRevision);
});

test("large values after many small ones are read in small batches", async (t) => {
  const w = await setUp();
  const startRevision = w.t.store.currentRevision + 1;
  for (const value of ["", VALUE]) for (const key of KEYS) w.t.put(key, value);
  const getLargestRead = trackLargestRead(t, w);
  const client = w.client();
  client.watch("k", "l", { startRevision });
  await w.settle();
  assert.equal(client.events().length, 2 * KEYS.length);
  assert.ok((await getLargestRead()) <= BUDGET_BYTES);
});

test("a compaction right after a write takes nothing from a watcher that was synced", async () => {
  for (const end of ["", "l"]) {
    const clock = new ManualClock();
    const w = await setUp({ clock });
    const client = w.client();
    client.watch("k", "l", { prevKv: true });
    w.t.delete(KEYS[0]!, end);
    w.t.put("z", "1");
    const compacted = w.t.store.compact(w.t.store.currentRevision);
    await w.settle();
    await client.loaded;
    clock.advance(100);
    await compacted;
    const deleted = end === "" ? KEYS.slice(0, 1) : KEYS;
    assert.deepEqual(
      client.formatEvents(),
      deleted.map((key) => `DELETE ${key}@102<-${VALUE}`),
    );
    assert.ok(client.responses.every(({ canceled }) => !canceled));
  }
});

test("a stalled client does not hold up a compaction, and still gets a revision that fits the budget", async () => {
  for (const fits of [true, false]) {
    const clock = new ManualClock();
    const w = await setUp({ clock });
    const { messages } = watchUnread(w);
    w.t.delete("k", fits ? KEYS[10] : "l");
    await w.settle();
    const compacted = w.t.store.compact(w.t.store.currentRevision);
    w.t.store.expediteCompactions();
    clock.advance(2000);
    await compacted;
    if (fits) assert.equal(WatchResponse.decode(await loadAll(messages[0]!)).events.length, 10);
    else await assert.rejects(loadAll(messages[0]!), /compacted/);
  }
});

test("a revision that exceeds one message cancels only the watchers that need it in one", async () => {
  const w = await setUp({ messageBytesMax: 500_000, fragmentBytes: 100_000 });
  const client = w.client();
  const [whole, ...others] = [{ prevKv: true }, { prevKv: true, fragment: true }, {}].map(
    (options) => client.watch("k", "l", options),
  );
  w.t.delete("k", "l");
  await w.settle();
  await client.loaded;
  const { canceled, compactRevision, cancelReason } = client.responses.find(
    ({ watchId }) => watchId === whole,
  )!;
  assert.equal(canceled, true);
  assert.equal(compactRevision, 103);
  assert.equal(w.watchable.oversizedTotal, 1);
  assert.match(cancelReason, /revision 102 .* list the keys again/);
  for (const id of others) assert.equal(client.events(id).length, KEYS.length);
});

test("a revision that is too large to list keeps the order of its operations", async () => {
  const w = await setUp();
  const name = (i: number): string => `m${1000 + i}`.padEnd(i % 7 === 0 ? 2000 : 0, "-");
  const names = Array.from({ length: 1200 }, (_none, i) => name(i));
  for (const key of names) w.t.put(key, "old");
  const client = w.client();
  client.watch("m", "n", { prevKv: true });
  const txn = w.t.store.beginWrite();
  txn.deleteRange(toKeyInterval(Buffer.from(name(600)), Buffer.from("n")));
  for (const i of [900, 5, 700]) txn.put(Buffer.from(name(i)), Buffer.from("new"), 0n);
  txn.deleteRange(toKeyInterval(Buffer.from("m"), Buffer.from(name(600))));
  assert.equal(txn.changes!.list, undefined);
  txn.end();
  while (client.responses.length === 0 && w.t.errors.length === 0) await runEventLoop(1);
  await client.loaded;
  const toDeletion = (key: string): string => `DELETE ${key}@${txn.revision}<-old`;
  assert.deepEqual(client.formatEvents(), [
    ...names.slice(600).map(toDeletion),
    ...[900, 5, 700].map((i) => `PUT ${name(i)}=new@${txn.revision}${i === 5 ? "<-old" : ""}`),
    ...names.slice(0, 600).map(toDeletion),
  ]);
});
