import assert from "node:assert/strict";
import { test } from "node:test";
import { WatchCreateRequest } from "@kvorum/proto";
import { ManualClock } from "../../../base/env/testing/manual-clock.ts";
import { alwaysYieldClock } from "../testing/test-store.ts";
import { TestWatch } from "../testing/test-watch.ts";
import { WatchCreateError } from "./watch-stream.ts";

test("a watcher from the current revision receives each put and delete in its range once", async () => {
  const w = await TestWatch.open();
  w.t.put("a", "0");
  const client = w.client();
  const keyWatchId = client.watch("a");
  const rangeWatchId = client.watch("a", "c");
  w.t.put("a", "1");
  w.t.put("b", "2");
  w.t.put("c", "3");
  w.t.delete("a");
  assert.deepEqual(client.formatEvents(keyWatchId), ["PUT a=1@3", "DELETE a@6"]);
  assert.deepEqual(client.formatEvents(rangeWatchId), ["PUT a=1@3", "PUT b=2@4", "DELETE a@6"]);
  assert.equal(client.events(keyWatchId)[1]?.kv?.createRevision, 0);
  assert.deepEqual(client.responses[0]?.header, {
    clusterId: 0xcdf818194e3a8c32n,
    memberId: 0x8e9e05c52164694dn,
    revision: 3,
    raftTerm: 3,
  });
});

test("watch IDs are sequential, unique and not reused after a cancel", async () => {
  const w = await TestWatch.open();
  const client = w.client();
  assert.equal(client.watch("a", "", { watchId: 1 }), 1);
  assert.equal(client.watch("a"), 0);
  assert.equal(client.watch("a"), 2);
  assert.throws(() => client.watch("a", "", { watchId: 2 }), WatchCreateError);
  assert.equal(client.stream.cancel(2), true);
  assert.equal(client.stream.cancel(2), false);
  assert.equal(client.watch("a"), 3);
  assert.equal(w.watchable.counts.watchers, 3);
});

test("invalid ranges are rejected with etcd's messages", async () => {
  const w = await TestWatch.open();
  const client = w.client();
  assert.throws(() => client.watch("b", "a"), { message: "mvcc: watcher range is empty" });
  assert.throws(() => client.watch("a", "a"), { message: "mvcc: watcher range is empty" });
  assert.throws(() => client.watch("a", "", { startRevision: -1 }), {
    message: "etcdserver: mvcc: required revision has been compacted",
  });
  client.watch("", "\0");
  w.t.put("x", "1");
  assert.deepEqual(client.formatEvents(), ["PUT x=1@2"]);
});

test("a watcher receives its ID before any event", async () => {
  const w = await TestWatch.open();
  w.t.put("a", "1");
  const client = w.client();
  const order: string[] = [];
  client.stream.create(
    {
      key: Buffer.from("a"),
      rangeEnd: Buffer.alloc(0),
      startRevision: 1,
      progressNotify: false,
      filters: [],
      prevKv: false,
      watchId: 0,
      fragment: false,
    },
    (id) => order.push(`created ${id} after ${client.responses.length}`),
  );
  await w.settle();
  assert.deepEqual(order, ["created 0 after 0"]);
  assert.deepEqual(client.formatEvents(), ["PUT a=1@2"]);
});

for (const windowBytesMax of [0, 1000, 1_000_000]) {
  test(`a watcher from an old revision catches up and continues, with a window of ${windowBytesMax} bytes`, async () => {
    const w = await TestWatch.open({ windowBytesMax });
    for (let i = 0; i < 30; i++) {
      w.t.put(`k${i % 3}`, String(i));
    }
    w.t.delete("k0", "k2");
    const client = w.client();
    const keyWatchId = client.watch("k1", "", { startRevision: 20 });
    const range = client.watch("k0", "k2", { startRevision: 28, prevKv: true });
    await w.settle();
    w.t.put("k1", "live");
    assert.deepEqual(client.formatEvents(keyWatchId), [
      "PUT k1=19@21",
      "PUT k1=22@24",
      "PUT k1=25@27",
      "PUT k1=28@30",
      "DELETE k1@32",
      "PUT k1=live@33",
    ]);
    assert.deepEqual(client.formatEvents(range), [
      "PUT k0=27@29<-24",
      "PUT k1=28@30<-25",
      "DELETE k0@32<-27",
      "DELETE k1@32<-28",
      "PUT k1=live@33",
    ]);
    assert.deepEqual(w.watchable.counts.slowWatchers, 0);
  });
}

test("a watcher from a future revision receives no earlier events", async () => {
  const w = await TestWatch.open();
  const client = w.client();
  client.watch("a", "", { startRevision: 4 });
  w.t.put("a", "1");
  w.t.put("a", "2");
  w.t.put("a", "3");
  assert.deepEqual(client.formatEvents(), ["PUT a=3@4"]);
});

test("events include the previous version, except for creations", async () => {
  const w = await TestWatch.open();
  const client = w.client();
  client.watch("a", "", { prevKv: true });
  const plain = client.watch("a");
  w.t.put("a", "1");
  w.t.put("a", "2");
  w.t.delete("a");
  w.t.put("a", "3");
  assert.deepEqual(client.formatEvents(0), [
    "PUT a=1@2",
    "PUT a=2@3<-1",
    "DELETE a@4<-2",
    "PUT a=3@5",
  ]);
  assert.deepEqual(client.formatEvents(plain), [
    "PUT a=1@2",
    "PUT a=2@3",
    "DELETE a@4",
    "PUT a=3@5",
  ]);
});

test("a compacted previous version is omitted even if another watcher received it earlier", async () => {
  const w = await TestWatch.open();
  const client = w.client();
  client.watch("a", "", { prevKv: true });
  w.t.put("a", "1");
  w.t.put("a", "2");
  w.t.put("a", "3");
  await w.t.store.compact(3);
  const late = client.watch("a", "", { prevKv: true, startRevision: 3 });
  await w.settle();
  assert.deepEqual(client.formatEvents(0), ["PUT a=1@2", "PUT a=2@3<-1", "PUT a=3@4<-2"]);
  assert.deepEqual(client.formatEvents(late), ["PUT a=2@3", "PUT a=3@4<-2"]);
});

test("filters drop events, and empty responses are not sent", async () => {
  const w = await TestWatch.open();
  const client = w.client();
  const noPut = client.watch("a", "", { filters: [0] });
  const noDelete = client.watch("a", "", { filters: [1] });
  const neither = client.watch("a", "", { filters: [0, 1] });
  w.t.put("a", "1");
  w.t.delete("a");
  assert.deepEqual(client.formatEvents(noPut), ["DELETE a@3"]);
  assert.deepEqual(client.formatEvents(noDelete), ["PUT a=1@2"]);
  assert.deepEqual(client.formatEvents(neither), []);
  assert.equal(client.responses.length, 2);
});

test("the changes of one revision are in one response", async () => {
  for (const windowBytesMax of [0, 1e6]) {
    const w = await TestWatch.open({ windowBytesMax });
    const live = w.client();
    live.watch("a", "z");
    const txn = w.t.store.beginWrite();
    for (let i = 0; i < 2000; i++) {
      txn.put(Buffer.from(`k${i}`), Buffer.from("v"), 0n);
    }
    txn.end();
    const late = w.client();
    late.watch("a", "z", { startRevision: 1 });
    await w.settle();
    for (const { responses } of [live, late]) {
      assert.deepEqual(
        responses.map(({ events }) => events.length),
        [2000],
      );
    }
  }
});

test("all fragments but the last are marked, and no event is lost", async () => {
  const w = await TestWatch.open({ fragmentBytes: 1000 });
  const client = w.client();
  client.watch("a", "z", { fragment: true });
  const txn = w.t.store.beginWrite();
  for (let i = 0; i < 100; i++) {
    txn.put(Buffer.from(`k${String(i).padStart(3, "0")}`), Buffer.from("v".repeat(50)), 0n);
  }
  txn.end();
  w.t.put("k", "x".repeat(5000));
  const fragments = client.responses.map(({ fragment }) => fragment);
  assert.deepEqual(fragments.slice(-2), [false, false]);
  assert.ok(fragments.slice(0, -2).every(Boolean));
  assert.ok(fragments.length > 5);
  assert.equal(client.events().length, 101);
});

test("a full stream receives no events until it resumes, and then all that it missed", async () => {
  for (const windowBytesMax of [0, 1e6]) {
    const w = await TestWatch.open({ windowBytesMax });
    const client = w.client(2);
    const other = w.client();
    client.watch("a");
    other.watch("a");
    for (let i = 0; i < 10; i++) {
      w.t.put("a", String(i));
    }
    assert.equal(client.responses.length, 2);
    assert.equal(other.responses.length, 10);
    assert.equal(w.watchable.counts.slowWatchers, 1);
    client.drain();
    await w.settle();
    w.t.put("a", "end");
    assert.deepEqual(client.formatEvents(), other.formatEvents());
  }
});

test("a revoked stream gets no further event, and each watcher is told where to resume", async () => {
  for (const windowBytesMax of [0, 1e6]) {
    const w = await TestWatch.open({ windowBytesMax });
    const client = w.client(1);
    const [lagging, quiet, busy] = ["a", "b", "c"].map((key) => client.watch(key));
    client.watch("d", "", { startRevision: 100 });
    w.t.put("a", "sent");
    w.t.put("other", "");
    w.t.put("a", "unsent");
    client.hasAccess = false;
    client.drain();
    w.t.put("c", "secret");
    w.t.put("other", "");
    await w.settle();
    assert.deepEqual(client.formatEvents(), ["PUT a=sent@2"]);
    assert.deepEqual(
      client.responses.slice(1).map(({ watchId, header }) => [watchId, header?.revision]),
      [
        [lagging, 3],
        [quiet, 6],
        [busy, 4],
      ],
    );
    assert.deepEqual(w.watchable.counts, { streams: 0, watchers: 0, slowWatchers: 0 });
  }
});

test("a stream that ends tells each watcher its position, even if its client does not read", async () => {
  const w = await TestWatch.open();
  const client = w.client(1);
  const lagging = client.watch("a");
  const quiet = Array.from({ length: 1200 }, () => client.watch("b"));
  client.watch("c", "", { startRevision: 5 });
  for (const value of ["sent", "unsent"]) w.t.put("a", value);
  const ended = client.stream.end();
  w.t.put("other", "");
  await ended;
  assert.deepEqual(client.formatEvents(), ["PUT a=sent@2"]);
  assert.deepEqual(
    client.responses.slice(1).map(({ watchId, header }) => [watchId, header?.revision]),
    [[lagging, 2], ...quiet.map((id) => [id, 4])],
  );
  assert.ok(client.stream.isClosed);
});

test("a store whose history may be wrong reports no position", async () => {
  const w = await TestWatch.open({ isSuspect: true });
  const client = w.client();
  client.watch("a");
  w.t.put("other", "");
  await client.stream.end();
  assert.deepEqual(client.responses, []);
});

test("a watcher that was sent away can return after a compaction, for a short time", async () => {
  const clock = new ManualClock();
  const w = await TestWatch.open({ clock });
  const away = w.client();
  away.watch("a");
  w.t.put("other", "");
  w.watchable.awaitReturn();
  away.stream.close();
  for (const value of ["1", "2", "3"]) w.t.put("a", value);
  void w.t.store.compact(5);
  const resumeAt = async (startRevision: number) => {
    const client = w.client();
    client.watch("a", "", { startRevision });
    for (let turn = 0; turn < 20; turn++) {
      clock.advance(10);
      await w.settle();
    }
    return client.responses[0]?.canceled === true ? "compacted" : client.formatEvents();
  };
  assert.deepEqual(await resumeAt(3), ["PUT a=1@3", "PUT a=2@4", "PUT a=3@5"]);
  assert.equal(await resumeAt(2), "compacted");
  clock.advance(10_000);
  assert.equal(await resumeAt(3), "compacted");
});

test("a watcher below the compact revision is canceled as soon as its stream has capacity", async () => {
  // etcd #17529: events were lost when a compaction overtook a slow watcher.
  const clock = new ManualClock();
  const w = await TestWatch.open({ clock });
  const client = w.client(1);
  client.watch("a");
  w.t.put("a", "1");
  w.t.put("a", "2");
  w.t.put("a", "3");

  // A compaction overtakes the watcher while its stream is full.
  const compacted = w.t.store.compact(4);
  w.t.store.expediteCompactions();
  clock.advance(2000);
  await compacted;
  await w.settle();
  assert.equal(client.responses.length, 1);

  // The client reads, and gets the cancellation.
  client.drain();
  await w.settle();
  const last = client.responses.at(-1);
  assert.equal(last?.canceled, true);
  assert.equal(last?.compactRevision, 4);
  assert.equal(last?.watchId, 0);
  assert.equal(last?.header?.revision, 0);
  assert.equal(last?.cancelReason, "");
  assert.equal(client.responses.length, 2);
  assert.equal(w.watchable.counts.watchers, 0);
  assert.equal(client.stream.cancel(0), false);
});

test("a watch may start at the compact revision and sees a delete there, but not below it", async () => {
  // etcd #18089: compacting at a delete's revision hid it from a watch that started there. etcd #19179: the same bug
  // after a restart.
  const w = await TestWatch.open({ windowBytesMax: 0 });
  w.t.put("a", "1");
  w.t.delete("a");
  w.t.put("b", "1");
  await w.t.store.compact(3);
  for (const restarted of [false, true]) {
    if (restarted) {
      await w.t.checkpoint();
      await w.t.restart();
    }
    const current = restarted ? TestWatch.wrap(w.t) : w;
    const client = current.client();
    const belowCompaction = client.watch("a", "z", { startRevision: 2 });
    const atCompaction = client.watch("a", "z", { startRevision: 3 });
    await current.settle();
    assert.deepEqual(client.formatEvents(atCompaction), ["DELETE a@3", "PUT b=1@4"]);
    assert.deepEqual(client.formatEvents(belowCompaction), []);
    assert.equal(
      client.responses.find(({ watchId }) => watchId === belowCompaction)?.compactRevision,
      3,
    );
  }
});

test("a requested progress notification is sent once all watchers are synced, after their events", async () => {
  // etcd #15220: a progress notification overtook events on another queue.
  const w = await TestWatch.open({ windowBytesMax: 0 });
  for (let i = 0; i < 20; i++) {
    w.t.put("a", String(i));
  }
  const client = w.client();
  client.watch("a", "", { startRevision: 1 });
  client.watch("b");
  client.stream.requestProgress();
  assert.equal(client.responses.length, 0);
  await w.settle();
  const last = client.responses.at(-1);
  assert.equal(last?.watchId, -1);
  assert.equal(last?.events.length, 0);
  assert.equal(last?.header?.revision, 21);
  assert.equal(client.events().length, 20);
  client.stream.requestProgress();
  assert.equal(client.responses.at(-1)?.watchId, -1);
  assert.equal(client.responses.length, 3);
});

test("no progress notification is sent without watchers, or with a watcher from a future revision", async () => {
  // etcd #20221: a progress notification was below the start revision.
  const w = await TestWatch.open();
  const client = w.client();
  client.stream.requestProgress();
  client.watch("a", "", { startRevision: 5 });
  client.stream.requestProgress();
  await w.settle();
  assert.equal(client.responses.length, 0);
  for (let i = 0; i < 4; i++) {
    w.t.put("b", "1");
  }
  client.stream.requestProgress();
  assert.equal(client.responses.at(-1)?.header?.revision, 5);
});

test("a full stream receives its progress notification after the pending events", async () => {
  const w = await TestWatch.open();
  const client = w.client(1);
  client.watch("a");
  w.t.put("a", "1");
  w.t.put("a", "2");
  client.stream.requestProgress();
  await w.settle();
  assert.equal(client.responses.length, 1);
  client.drain();
  await w.settle();
  assert.deepEqual(
    client.responses.map(({ watchId, header }) => ({ watchId, revision: header?.revision })),
    [
      { watchId: 0, revision: 2 },
      { watchId: 0, revision: 3 },
      { watchId: -1, revision: 3 },
    ],
  );
});

test("periodic progress notifications go to idle watchers that requested them", async () => {
  const clock = new ManualClock();
  const w = await TestWatch.open({ clock, progressIntervalMs: 1000 });
  const client = w.client();
  const busy = client.watch("a", "", { progressNotify: true });
  const idle = client.watch("b", "", { progressNotify: true });
  client.watch("c");
  w.t.put("a", "1");
  clock.advance(999);
  assert.equal(client.responses.length, 1);
  clock.advance(1);
  assert.deepEqual(
    client.responses
      .slice(1)
      .map(({ watchId, header }) => ({ watchId, revision: header?.revision })),
    [{ watchId: idle, revision: 2 }],
  );
  clock.advance(1000);
  assert.deepEqual(
    client.responses.slice(2).map(({ watchId }) => watchId),
    [busy, idle],
  );
});

test("a closed stream gets no periodic progress notification", async () => {
  const clock = new ManualClock();
  const w = await TestWatch.open({ clock, progressIntervalMs: 1000 });
  const [closedClient, openClient] = [w.client(), w.client()];
  openClient.watch("a", "", { progressNotify: true });
  closedClient.watch("a", "", { progressNotify: true });
  closedClient.stream.close();
  clock.advance(1000);
  assert.equal(closedClient.responses.length, 0);
  assert.equal(openClient.responses.length, 1);
});

test("a closed stream leaves no timer, even if it closes while a watcher is being created", async (t) => {
  const clock = new ManualClock();
  const w = await TestWatch.open({ clock, progressIntervalMs: 1000 });
  const [earlier, later] = [w.client(), w.client()];
  earlier.watch("a", "", { progressNotify: true });
  earlier.stream.close();
  const request = WatchCreateRequest.create({ key: Buffer.from("a"), progressNotify: true });
  later.stream.create(request, () => later.stream.close());
  const setTimer = t.mock.method(w.watchable, "setTimer");
  clock.advance(3000);
  assert.equal(setTimer.mock.callCount(), 0);
});

test("periodic progress notifications follow a short interval, and resume for a later watcher", async () => {
  const clock = new ManualClock();
  const w = await TestWatch.open({ clock, progressIntervalMs: 100 });
  const client = w.client();
  const first = client.watch("a", "", { progressNotify: true });
  clock.advance(300);
  client.stream.cancel(first);
  clock.advance(300);
  const second = client.watch("a", "", { progressNotify: true });
  client.watch("b");
  clock.advance(200);
  assert.deepEqual(
    client.responses.map(({ watchId }) => watchId),
    [first, first, first, second, second],
  );
});

test("periodic progress notifications for many watchers span several event-loop iterations", async () => {
  const clock = new ManualClock();
  const w = await TestWatch.open({ clock, progressIntervalMs: 1000 });
  const client = w.client();
  for (let i = 0; i < 1200; i++) {
    client.watch("a", "", { progressNotify: true });
  }
  clock.advance(1000);
  const first = client.responses.length;
  assert.ok(first > 0 && first < 1200, `${first} responses in the first iteration`);
  await w.settle();
  assert.equal(new Set(client.responses.map(({ watchId }) => watchId)).size, 1200);
  assert.equal(client.responses.length, 1200);
});

test("a restore never rewinds a synced, future or blocked watcher", async () => {
  // etcd #15271, #20221: watchers received old events again after a snapshot was installed.
  const w = await TestWatch.open({ windowBytesMax: 0 });
  const other = await TestWatch.open();
  for (const item of [w, other]) {
    for (let i = 0; i < 5; i++) {
      item.t.put("a", String(i));
    }
  }

  // Both stores get two more writes, which block the slow watcher.
  const client = w.client();
  const synced = client.watch("a");
  const idle = client.watch("z");
  const future = client.watch("a", "", { startRevision: 9 });
  const slow = w.client(1);
  slow.watch("a");
  for (const item of [w, other]) {
    item.t.put("a", "5");
    item.t.put("a", "6");
  }

  // The other store moves ahead, and its snapshot replaces this one's data.
  for (let i = 7; i < 10; i++) {
    other.t.put("a", String(i));
  }
  await other.t.store.compact(8);
  await other.t.checkpoint();
  await w.t.store.restore(other.t.backend);
  await w.settle();
  assert.equal(w.t.store.currentRevision, 11);

  // Each watcher gets each of its events once.
  w.t.put("a", "live");
  assert.deepEqual(client.formatEvents(synced), [
    "PUT a=5@7",
    "PUT a=6@8",
    "PUT a=7@9",
    "PUT a=8@10",
    "PUT a=9@11",
    "PUT a=live@12",
  ]);
  assert.deepEqual(client.formatEvents(future), [
    "PUT a=7@9",
    "PUT a=8@10",
    "PUT a=9@11",
    "PUT a=live@12",
  ]);
  assert.ok(client.responses.every(({ watchId }) => watchId !== idle));

  // So does the blocked one, once its client reads.
  slow.drain();
  await w.settle();
  assert.deepEqual(slow.formatEvents(), [
    "PUT a=5@7",
    "PUT a=6@8",
    "PUT a=7@9",
    "PUT a=8@10",
    "PUT a=9@11",
    "PUT a=live@12",
  ]);
});

test("a restore cancels a watcher whose next revision is compacted in the new store", async () => {
  const w = await TestWatch.open();
  const other = await TestWatch.open();
  const client = w.client();
  client.watch("a");
  for (let i = 0; i < 5; i++) {
    other.t.put("a", String(i));
  }
  await other.t.store.compact(6);
  await other.t.checkpoint();
  await w.t.store.restore(other.t.backend);
  await w.settle();
  assert.equal(client.responses.at(-1)?.compactRevision, 6);
});

test("a closed stream receives nothing more and leaks no watchers", async () => {
  const w = await TestWatch.open();
  w.t.put("a", "0");
  const client = w.client(1);
  client.watch("a");
  client.watch("a", "b");
  client.watch("a", "", { startRevision: 1 });
  w.t.put("a", "1");
  client.stream.close();
  client.stream.close();
  client.drain();
  await w.settle();
  w.t.put("a", "2");
  assert.equal(client.responses.length, 1);
  assert.deepEqual(w.watchable.counts, { streams: 0, watchers: 0, slowWatchers: 0 });
  assert.throws(() => client.watch("a"), WatchCreateError);
});

test("watchers with the same ID on different streams share the encoded response", async () => {
  const w = await TestWatch.open();
  const encodings: (Uint8Array | undefined)[] = [];
  for (let i = 0; i < 3; i++) {
    const stream = w.watchable.openStream({
      send: (_response, encoded) => {
        encodings.push(encoded as Uint8Array | undefined);
        return true;
      },
    });
    const request = {
      key: Buffer.from("a"),
      rangeEnd: Buffer.alloc(0),
      startRevision: 0,
      progressNotify: false,
      filters: [],
      prevKv: false,
      watchId: 0,
      fragment: false,
    };
    stream.create(request, () => {});
  }
  w.t.put("a", "1");
  assert.equal(encodings.length, 3);
  assert.notEqual(encodings[0], undefined);
  for (const bytes of encodings.slice(1)) assert.equal(bytes, encodings[0]);
});

test("a slow client that pauses mid-batch receives the complete history", async () => {
  const w = await TestWatch.open({ windowBytesMax: 0, clock: alwaysYieldClock() });
  const value = "v".repeat(4000);
  for (let i = 0; i < 1500; i++) {
    w.t.put(`k${i % 7}`, value);
  }
  const client = w.client(1);
  client.watch("k", "l", { startRevision: 1 });
  for (let iteration = 0; iteration < 200; iteration++) {
    await new Promise((resolve) => setImmediate(resolve));
    client.drain(1);
  }
  const mains = client.events().map(({ kv }) => kv!.modRevision);
  assert.deepEqual(
    mains,
    Array.from({ length: 1500 }, (_, i) => i + 2),
  );
  assert.ok(client.responses.length > 5);
});
