import assert from "node:assert/strict";
import { test } from "node:test";
import { WatchCreateRequest, WatchCreateRequest_FilterType, WatchResponse } from "@kvorum/proto";
import { runEventLoop } from "../../../base/env/testing/manual-clock.ts";
import type { LazyMessage } from "../../../base/lib/long-message.ts";
import { alwaysYieldClock } from "../testing/test-store.ts";
import { loadAll, TestWatch } from "../testing/test-watch.ts";

const KEYS = 1500;

async function setUp(): Promise<TestWatch> {
  const w = await TestWatch.open({ clock: alwaysYieldClock(), fragmentBytes: 30_000 });
  const txn = w.t.store.beginWrite();
  for (let i = 0; i < KEYS; i++) txn.put(Buffer.from(`k${1000 + i}`), Buffer.from("v"), 0n);
  txn.end();
  return w;
}

async function waitUntilSynced(w: TestWatch): Promise<void> {
  while (w.watchable.counts.slowWatchers > 0 && w.t.errors.length === 0) await runEventLoop(1);
  assert.deepEqual(w.t.errors, []);
}

test("a large revision is delivered later and whole, without delaying watchers of other keys", async () => {
  const w = await setUp();
  const [whole, split, filtered, other] = [w.client(), w.client(), w.client(), w.client()];
  whole.watch("k", "l", { prevKv: true });
  split.watch("k", "l", { prevKv: true, fragment: true });
  filtered.watch("k", "l", { filters: [WatchCreateRequest_FilterType.NODELETE] });
  other.watch("z");

  // A large deletion delays only its own watchers.
  w.t.delete("k", "l");
  w.t.put("z", "1");
  w.t.put("k", "2");
  assert.equal(whole.responses.length, 0);
  assert.deepEqual(other.formatEvents(), ["PUT z=1@4"]);

  // They then get it whole, in fragments or filtered, as each asked.
  await waitUntilSynced(w);
  await Promise.all([whole.loaded, split.loaded]);
  const deletions = Array.from({ length: KEYS }, (_none, i) => `DELETE k${1000 + i}@3<-v`);
  assert.deepEqual(whole.formatEvents(), [...deletions, "PUT k=2@5"]);
  assert.equal(whole.responses[0]!.events.length, KEYS);
  assert.deepEqual(split.formatEvents(), whole.formatEvents());
  assert.deepEqual(
    split.responses.map(({ fragment }) => fragment),
    [true, false, false],
  );
  assert.deepEqual(filtered.formatEvents(), ["PUT k=2@5"]);
});

test("one client's watchers from old revisions do not delay another's catching up", async () => {
  const w = await setUp();
  const [noisy, quiet] = [w.client(), w.client()];
  noisy.stream.requester = { user: "noisy" };
  quiet.stream.requester = { user: "quiet" };
  for (let i = 0; i < 40; i++) noisy.watch("k", `l${i}`, { startRevision: 1 });
  quiet.watch("k1000", "", { startRevision: 1 });
  while (quiet.responses.length === 0) await runEventLoop(1);
  assert.ok(noisy.responses.length <= 16);
  noisy.stream.close();
  await waitUntilSynced(w);
});

test("large events are not copied for each watcher", async () => {
  const w = await TestWatch.open();
  const sent: LazyMessage[] = [];
  for (let watchId = 1; watchId <= 50; watchId++) {
    const stream = w.watchable.openStream({
      send: (_response, encoded) => sent.push(encoded as LazyMessage) > 0,
    });
    const range = { key: Buffer.from("k"), rangeEnd: Buffer.from("l") };
    stream.create(WatchCreateRequest.create({ ...range, watchId }), () => undefined);
  }
  const value = Buffer.alloc(600_000, "v");
  const txn = w.t.store.beginWrite();
  for (const key of ["k1", "k2"]) txn.put(Buffer.from(key), value, 0n);
  txn.end();
  await waitUntilSynced(w);

  // The cache has one copy of each value.
  assert.equal(Math.round(w.watchable.cachedBytes / value.length), 2);
  assert.ok(sent.every(({ retainedBytes }) => retainedBytes < 1000));

  // Every watcher gets the events, and then the cache is empty.
  const responses = (await Promise.all(sent.map(loadAll))).map((bytes) =>
    WatchResponse.decode(bytes),
  );
  await w.settle();
  assert.equal(w.watchable.cachedBytes, 0);
  assert.equal(new Set(responses.map(({ watchId }) => watchId)).size, 50);
  for (const { events } of responses) assert.ok(value.equals(events[1]!.kv!.value));
});

test("the preview of a fragment has its bytes, and neither consumes nor retains them", async () => {
  const w = await setUp();
  const sent: LazyMessage[] = [];
  const stream = w.watchable.openStream({
    send: (_response, encoded) => sent.push(encoded as LazyMessage) > 0,
  });
  const range = { key: Buffer.from("k"), rangeEnd: Buffer.from("l") };
  const request = WatchCreateRequest.create({ ...range, prevKv: true, fragment: true });
  stream.create(request, () => undefined);
  w.t.delete("k", "l");
  await waitUntilSynced(w);
  assert.equal(sent.length, 2);
  let events = 0;
  for (const message of sent) {
    const preview = await loadAll(message.preview() as LazyMessage);
    assert.deepEqual(await loadAll(message), preview);
    events += WatchResponse.decode(preview).events.length;
  }
  await w.settle();
  assert.equal(events, KEYS);
  assert.equal(w.watchable.cachedBytes, 0);
});
