/** Tests watches on shared streams against a model of the server. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setImmediate as nextIteration, setTimeout as sleep } from "node:timers/promises";
import { EtcdErrors, prefixRange, toText, type WatchResponse } from "@kvorum/proto";
import { ModelWatchServer } from "../testing/model-watch-server.ts";
import { KeepAliveLoop } from "./keep-alive.ts";
import { KeyPrefix } from "./key-prefix.ts";
import { WatchCompactedError, Watcher, type WatchOptions } from "./watcher.ts";

const MEBIBYTE = new Uint8Array(1024 * 1024);
const LARGE_VALUE = new Uint8Array(4 * MEBIBYTE.length);

function setUp(t: TestContext, isProxy = false) {
  const server = new ModelWatchServer(isProxy);
  const { invoker } = server;
  const step = async (): Promise<void> => {
    server.step();
    await nextIteration();
  };
  const until = async (isDone: () => boolean): Promise<void> => {
    while (!isDone()) await step();
  };
  const settle = async <T>(promise: Promise<T>): Promise<T> => {
    let isSettled = false;
    void promise.catch(() => undefined).then(() => (isSettled = true));
    await until(() => isSettled);
    return promise;
  };
  const watch = (options: WatchOptions): Watcher => {
    const watcher = new Watcher(invoker, new KeyPrefix(new Uint8Array()), options);
    t.after(() => watcher.cancel());
    return watcher;
  };
  const next = async (watcher: Watcher) => (await settle(watcher.next())).value as WatchResponse;
  const open = async (options: WatchOptions): Promise<Watcher> => {
    const watcher = watch(options);
    assert.ok((await next(watcher)).created);
    return watcher;
  };
  return { server, step, until, settle, watch, next, open };
}

const revisionsOf = ({ events }: WatchResponse): number[] =>
  events.map(({ kv }) => kv!.modRevision);

/** Reads one response per `read`, so that the schedule decides how slow it is. */
class Consumer {
  readonly revisions: number[] = [];
  readonly watcher: Watcher;
  readonly key: string;
  startRevision: number;
  isReading = false;

  constructor(watcher: Watcher, key: string, startRevision: number) {
    this.watcher = watcher;
    this.key = key;
    this.startRevision = startRevision;
  }

  expected({ history }: ModelWatchServer, toRevision = Infinity): number[] {
    return history
      .flat()
      .filter(({ kv }) => toText(kv?.key) === this.key)
      .map(({ kv }) => kv!.modRevision)
      .filter((revision) => revision >= this.startRevision && revision <= toRevision);
  }

  async read(server: ModelWatchServer): Promise<void> {
    if (this.isReading) return;
    this.isReading = true;
    const { value } = await this.watcher.next();
    if (value === undefined) return;
    this.isReading = false;
    const revision = value.header!.revision;
    if (value.created) return void (this.startRevision ||= revision + 1);
    this.revisions.push(...revisionsOf(value));
    // Each response, with or without events, ends at a whole revision.
    assert.deepEqual(this.revisions, this.expected(server, revisionsOf(value).at(-1) ?? revision));
  }
}

for (let seed = 1; seed <= 12; seed++) {
  test(`every watch gets its events once and in order, with seed ${seed}`, async (t) => {
    let state = seed;
    const random = (count: number): number => (state = (state * 48_271) % 2_147_483_647) % count;
    const randomKey = (): string => "abc"[random(3)]!;
    const { server, step, until, watch } = setUp(t, seed % 3 === 0);
    const consumers: Consumer[] = [];
    const add = (key: string, startRevision: number): number =>
      consumers.push(new Consumer(watch({ key, startRevision }), key, startRevision));
    const actions: [weight: number, run: () => unknown][] = [
      [3, () => add(randomKey(), random(2) * (1 + random(server.revision + 3)))],
      [1, () => consumers.splice(random(consumers.length + 1), 1)[0]?.watcher.cancel()],
      [6, () => server.write(Array.from({ length: 1 + random(4) }, randomKey), LARGE_VALUE)],
      [6, () => consumers.forEach((consumer) => random(2) === 0 && void consumer.read(server))],
      [2, () => consumers[random(consumers.length + 1)]?.watcher.requestProgress()],
      [1, () => (random(2) === 0 ? server.breakStreams() : server.token++)],
      [10, step],
    ];
    const weighted = actions.flatMap(([weight, run]) => Array.from({ length: weight }, () => run));
    for (let i = 0; i < 200; i++) await weighted[random(weighted.length)]!();

    const isComplete = (consumer: Consumer): boolean => {
      void consumer.read(server);
      const { watcher, revisions } = consumer;
      return watcher.isOpen && revisions.length === consumer.expected(server).length;
    };
    await until(() => consumers.map(isComplete).every(Boolean));
    await until(() => server.watcherCount === consumers.length);
    for (const { watcher } of consumers) watcher.cancel();
    await until(() => server.streams.size === 0);
  });
}

test("a thousand watches share a stream, and each sees its own watch ID", async (t) => {
  const { server, settle, watch } = setUp(t);
  const watchers = Array.from({ length: 1000 }, (_, i) =>
    watch({ key: "a", watchId: i % 2 } as WatchOptions),
  );
  const results = await settle(Promise.all(watchers.map((watcher) => watcher.next())));
  assert.ok(results.every(({ value }, i) => value?.watchId === i % 2));
  assert.deepEqual([server.streams.size, server.watcherCount], [1, 1000]);
});

test("a slow consumer loses its watcher, stalls no other, and misses nothing", async (t) => {
  const { server, until, next, open } = setUp(t);
  const [slow, fast] = [await open({ key: "a" }), await open({ key: "a" })];
  for (let revision = 2; revision < 24; revision++) {
    server.write(["a"], MEBIBYTE);
    assert.deepEqual(revisionsOf(await next(fast)), [revision]);
  }
  await until(() => server.watcherCount === 1);
  for (let revision = 2; revision < 24; revision++) {
    assert.deepEqual(revisionsOf(await next(slow)), [revision]);
  }
});

test("a consumer that is 12 MiB behind on a shared stream survives a compaction", async (t) => {
  const { server, next, open } = setUp(t);
  const [slow, fast] = [await open({ key: "a" }), await open({ key: "a" })];
  for (let revision = 2; revision < 14; revision++) {
    server.write(["a"], MEBIBYTE);
    await next(fast);
  }
  server.compactRevision = server.revision;
  for (let revision = 2; revision < 14; revision++) {
    assert.deepEqual(revisionsOf(await next(slow)), [revision]);
  }
});

test("a watch that is canceled before its creation is confirmed leaves no watcher", async (t) => {
  const { server, until, watch, open } = setUp(t);
  await open({ key: "a" });
  const watcher = watch({ key: "b" });
  const first = watcher.next();
  await nextIteration();
  watcher.cancel();
  assert.equal((await first).done, true);
  await until(() => server.watcherCount === 2);
  await until(() => server.watcherCount === 1);
});

test("a refusal, a compaction and a response that is too large end only their own watch", async (t) => {
  const { server, watch, next, open } = setUp(t);
  server.write(["a"]);
  server.write(["a"]);
  const [other, large] = [await open({ key: "a" }), await open({ key: "large" })];
  await assert.rejects(next(watch({ key: "forbidden" })), EtcdErrors.permissionDenied);
  server.compactRevision = 3;
  await assert.rejects(next(await open({ key: "a", startRevision: 2 })), WatchCompactedError);
  server.responseBytesMax = 1;
  server.write(["large"], MEBIBYTE);
  await assert.rejects(next(large), /larger than max/);
  server.write(["a"]);
  assert.deepEqual(revisionsOf(await next(other)), [5]);
});

test("an expired token does not interrupt an idle watch that is behind a compaction", async (t) => {
  const { server, step, next, open } = setUp(t);
  const idle = await open({ key: "a" });
  server.write(["b"]);
  server.write(["b"]);
  await step();
  server.compactRevision = 3;
  server.token++;
  await open({ key: "b" });
  server.write(["a"]);
  assert.deepEqual(revisionsOf(await next(idle)), [4]);
});

test("a watch from a future revision does not keep another from getting its progress", async (t) => {
  const { server, next, open } = setUp(t);
  const future = await open({ key: "a", startRevision: 3 });
  const watcher = await open({ key: "a" });
  watcher.requestProgress();
  assert.equal((await next(watcher)).header?.revision, 1);
  server.write(["a"]);
  server.write(["a"]);
  assert.deepEqual(revisionsOf(await next(future)), [3]);
});

test("a watcher that the member evicts resumes", async (t) => {
  const { server, next, open } = setUp(t);
  const watcher = await open({ key: "a" });
  server.evict();
  server.write(["a"]);
  assert.deepEqual(revisionsOf(await next(watcher)), [2]);
});

test("a silent stream counts as waiting, until its member responds to a probe", async (t) => {
  const { server, until, open } = setUp(t, true);
  const watcher = await open({ key: "a" });
  const [stream] = server.streams;
  assert.equal(stream!.waitingSince(), Infinity);
  watcher.requestProgress();
  while (stream!.waitingSince() === Infinity) await sleep(50);
  await until(() => stream!.waitingSince() === Infinity && server.watcherCount === 1);
});

test("bad arguments throw a TypeError", (t) => {
  const { server, watch } = setUp(t);
  const ranges = ["key", Buffer.of(1), undefined, { prefix: "p" }, { key: "p", prefix: true }];
  const fields = [{ startRevision: "x" }, { startRevision: 1.5 }, { filters: 1n }, { key: 1 }];
  for (const options of [...ranges, ...fields]) {
    assert.throws(() => watch(options as WatchOptions), TypeError);
  }
  for (const options of [{}, { key: "a", other: 1 }, { ...prefixRange("p"), prefix: true }]) {
    watch(options);
  }
  for (const ID of [1, "1f", undefined, 2n ** 63n]) {
    assert.throws(() => new KeepAliveLoop(server.invoker).keepAlive(ID as bigint, {}), TypeError);
  }
});
