/** Tests watches against a model of the server. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setImmediate as nextIteration } from "node:timers/promises";
import { EtcdErrors, toText, type WatchResponse } from "@kvorum/proto";
import { ModelWatchServer } from "../testing/model-watch-server.ts";
import { KeyPrefix } from "./key-prefix.ts";
import { Watcher, type WatchOptions } from "./watcher.ts";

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
  return { server, invoker, step, until, settle, watch, next, open };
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
      [6, () => server.write(Array.from({ length: 1 + random(4) }, randomKey))],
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

test("a watch from the next revision reports its progress, which the server does not", async (t) => {
  const { next, open } = setUp(t);
  const watcher = await open({ key: "a", startRevision: 2 });
  watcher.requestProgress();
  const { header, created, canceled } = await next(watcher);
  assert.deepEqual(
    { revision: header?.revision, created, canceled },
    {
      revision: 1,
      created: false,
      canceled: false,
    },
  );
});

test("a periodic progress request does not answer a later one of the consumer", async (t) => {
  t.mock.timers.enable({ apis: ["setInterval"] });
  const { server, step, next, open } = setUp(t);
  const watcher = await open({ key: "a" });
  t.mock.timers.tick(5000);
  await step();
  server.write(["b"]);
  await step();
  watcher.requestProgress();
  assert.equal((await next(watcher)).header?.revision, 2);
});

test("an idle watch resumes after a compaction of the revisions that it did not need", async (t) => {
  t.mock.timers.enable({ apis: ["setInterval"] });
  const { server, step, next, open } = setUp(t);
  const watcher = await open({ key: "a" });
  server.write(["b"]);
  server.write(["b"]);
  await step();
  t.mock.timers.tick(5000);
  await step();
  server.compactRevision = 3;
  server.breakStreams();
  server.write(["a"]);
  assert.deepEqual(revisionsOf(await next(watcher)), [4]);
});

test("an idle watch with one endpoint resumes after a crash and a compaction", async (t) => {
  t.mock.timers.enable({ apis: ["setInterval"] });
  const { server, invoker, step, next, open } = setUp(t);
  Object.assign(invoker, { mayMove: false });
  const watcher = await open({ key: "a" });
  server.write(["b"]);
  server.write(["b"]);
  await step();
  t.mock.timers.tick(40_000);
  await step();
  server.compactRevision = 3;
  server.breakStreams();
  server.write(["a"]);
  assert.deepEqual(revisionsOf(await next(watcher)), [4]);
});

test("a watch that etcd 3.4 denies for its expired token starts with a new one", async (t) => {
  const { server, watch, settle } = setUp(t);
  server.staleTokenError = EtcdErrors.permissionDenied;
  const watcher = watch({ key: "a" });
  const first = watcher.next();
  await nextIteration();
  server.token++;
  assert.equal((await settle(first)).value?.created, true);
  assert.equal([...server.streams][0]!.token, 1);
});

test("a watcher that the member evicts resumes", async (t) => {
  const { server, next, open } = setUp(t);
  const watcher = await open({ key: "a" });
  server.evict();
  server.write(["a"]);
  assert.deepEqual(revisionsOf(await next(watcher)), [2]);
});

test("a stream whose member reports its progress is not probed", async (t) => {
  t.mock.timers.enable({ apis: ["setInterval"] });
  const { server, step, open } = setUp(t);
  void (await open({ key: "a" })).next();
  const [stream] = server.streams;
  for (let intervals = 0; intervals < 10; intervals++) {
    await step();
    t.mock.timers.tick(5000);
    assert.deepEqual(
      stream!.requests.map(({ createRequest }) => createRequest),
      [undefined],
    );
  }
});

test("behind a balancer, a silent stream counts as waiting until its member refuses a probe", async (t) => {
  t.mock.timers.enable({ apis: ["setInterval"] });
  const { server, until, open } = setUp(t, true);
  const watcher = await open({ key: "a" });
  const [stream] = server.streams;
  t.mock.timers.tick(5000);
  assert.equal(stream!.waitingSince(), Infinity, "its consumer is not reading");
  void watcher.next();
  await nextIteration();
  t.mock.timers.tick(5000);
  assert.notEqual(stream!.waitingSince(), Infinity);
  // An expired token is as good a refusal as any.
  server.token++;
  await until(() => stream!.waitingSince() === Infinity);
  assert.deepEqual([...server.streams], [stream]);
});
