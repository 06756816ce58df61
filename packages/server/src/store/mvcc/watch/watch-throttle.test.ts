import assert from "node:assert/strict";
import { test } from "node:test";
import { nodeClock } from "../../../base/env/node-env.ts";
import { ManualClock } from "../../../base/env/testing/manual-clock.ts";
import { alwaysYieldClock } from "../testing/test-store.ts";
import { type TestClient, TestWatch } from "../testing/test-watch.ts";

async function open(responseMs: number): Promise<{ w: TestWatch; clock: ManualClock }> {
  const clock = new ManualClock();
  return { w: await TestWatch.open({ clock, responseMs }), clock };
}

function eventCounts(client: TestClient): number[] {
  return client.responses.map(({ events }) => events.length);
}

test("an isolated change is delivered immediately to any number of watchers", async () => {
  const { w, clock } = await open(0.5);
  const client = w.client();
  for (let i = 0; i < 50; i++) {
    client.watch("a");
  }
  for (const count of [50, 100]) {
    w.t.put("a", "1");
    assert.equal(client.responses.length, count);
    clock.advance(25);
  }
});

test("rapid changes are batched into one response once the debt is paid off", async () => {
  const { w, clock } = await open(4);
  const client = w.client();
  const keyWatchId = client.watch("a");
  const rangeWatchId = client.watch("a", "z");
  w.t.put("a", "1");
  w.t.put("a", "2");
  w.t.put("b", "3");
  clock.advance(7.9);
  await w.settle();
  assert.deepEqual(eventCounts(client), [1, 1]);
  clock.advance(0.1);
  await w.settle();
  assert.deepEqual(eventCounts(client), [1, 1, 1, 2]);
  assert.deepEqual(client.formatEvents(keyWatchId), ["PUT a=1@2", "PUT a=2@3"]);
  assert.deepEqual(client.formatEvents(rangeWatchId), ["PUT a=1@2", "PUT a=2@3", "PUT b=3@4"]);
  assert.deepEqual(
    client.responses.map(({ header }) => header?.revision),
    [2, 2, 4, 4],
  );
});

test("throttling never lasts longer than 100 ms", async () => {
  const { w, clock } = await open(1000);
  const client = w.client();
  client.watch("a");
  for (let round = 1; round <= 3; round++) {
    w.t.put("a", "1");
    w.t.put("a", "2");
    clock.advance(100);
    await w.settle();
    assert.equal(client.events().length, 2 * round);
  }
});

test("an idle stream is not throttled because of other streams", async () => {
  const { w } = await open(50);
  const busy = w.client();
  const idle = w.client();
  busy.watch("a");
  idle.watch("b");
  w.t.put("a", "1");
  w.t.put("a", "2");
  w.t.put("b", "3");
  assert.deepEqual(eventCounts(busy), [1]);
  assert.deepEqual(eventCounts(idle), [1]);
});

test("a progress notification follows the changes delayed by throttling", async () => {
  const { w, clock } = await open(10);
  const client = w.client();
  client.watch("a");
  w.t.put("a", "1");
  w.t.put("a", "2");
  client.stream.requestProgress();
  await w.settle();
  assert.equal(client.responses.length, 1);
  clock.advance(10);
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

test("continuous writes do not starve the progress notification of a stream with many watchers", async () => {
  const { w, clock } = await open(0.5);
  const client = w.client();
  for (let i = 0; i < 600; i++) {
    client.watch("a");
  }
  w.t.put("a", "first");
  w.t.put("a", "waits for the end of the rest");
  client.stream.requestProgress();
  clock.advance(100);
  for (let iteration = 0; iteration < 20; iteration++) {
    w.t.put("a", "and on");
    await new Promise<void>((resolve) => {
      clock.defer(resolve);
    });
  }

  // The notification arrives, after all events of its revision and before any later one.
  const progressIndex = client.responses.findIndex(({ watchId }) => watchId === -1);
  assert.ok(progressIndex > 0);
  const { revision } = client.responses[progressIndex]!.header!;
  const before = client.responses.slice(0, progressIndex).flatMap(({ events }) => events);
  const after = client.responses.slice(progressIndex).flatMap(({ events }) => events);
  assert.equal(before.filter(({ kv }) => kv!.modRevision === revision).length, 600);
  assert.ok(after.every(({ kv }) => kv!.modRevision > revision));
});

test("a stream that is full when throttling ends resumes only once it has capacity", async () => {
  const { w, clock } = await open(10);
  const client = w.client(1);
  client.watch("a");
  w.t.put("a", "1");
  w.t.put("a", "2");
  clock.advance(10);
  await w.settle();
  assert.equal(client.responses.length, 1);
  client.drain();
  await w.settle();
  assert.deepEqual(client.formatEvents(), ["PUT a=1@2", "PUT a=2@3"]);
});

test("throttled watchers share encoded events across streams", async () => {
  const { w, clock } = await open(1);
  const encodings: (Uint8Array | undefined)[] = [];
  for (let i = 0; i < 3; i++) {
    const stream = w.watchable.openStream({
      send: (_response, encoded) => {
        encodings.push(encoded as Uint8Array | undefined);
        return true;
      },
    });
    stream.create(watchA, () => {});
  }
  for (let i = 0; i < 5; i++) {
    w.t.put("a", "1");
  }
  clock.advance(3);
  await w.settle();
  assert.equal(encodings.length, 6);
  assert.notEqual(encodings[3], undefined);
  for (const bytes of encodings.slice(4)) assert.equal(bytes, encodings[3]);
});

const watchA = {
  key: Buffer.from("a"),
  rangeEnd: Buffer.alloc(0),
  startRevision: 0,
  progressNotify: false,
  filters: [],
  prevKv: false,
  watchId: 0,
  fragment: false,
};

test("a revision is delivered to thousands of watchers exactly once, in time slices", async () => {
  const w = await TestWatch.open();
  const clients = Array.from({ length: 3 }, () => w.client());
  for (let i = 0; i < 900; i++) {
    for (const client of clients) {
      client.watch("a");
    }
  }
  const received = (): number => clients.reduce((sum, { responses }) => sum + responses.length, 0);
  w.t.put("a", "1");
  assert.equal(received(), 0);
  await nextIteration();
  assert.ok(received() < 2700);
  w.t.put("b", "2");
  await w.settle();
  assert.equal(received(), 2700);
  for (const client of clients) {
    const ids = new Set(client.responses.map(({ watchId }) => watchId));
    assert.equal(ids.size, 900);
  }
  assert.equal(w.watchable.counts.slowWatchers, 0);
});

test("the watchers of a closed stream are removed in slices and receive nothing meanwhile", async () => {
  const w = await TestWatch.open({ clock: alwaysYieldClock() });
  const client = w.client();
  const other = w.client();
  for (let i = 0; i < 500; i++) {
    client.watch(`a${i}`);
  }
  client.watch("a", "", { startRevision: 1 });
  other.watch("a0");
  client.stream.close();
  await nextIteration();
  const { watchers } = w.watchable.counts;
  assert.ok(watchers > 1 && watchers < 502, `${watchers} watchers remain`);
  w.t.put("a0", "1");
  w.t.put("a499", "1");
  assert.equal(client.stream.cancel(0), false);
  await w.settle();
  assert.deepEqual(w.watchable.counts, { streams: 1, watchers: 1, slowWatchers: 0 });
  assert.equal(client.responses.length, 0);
  assert.equal(other.responses.length, 1);
});

async function nextIteration(): Promise<void> {
  await new Promise<void>((resolve) => {
    nodeClock.defer(resolve);
  });
}
