import assert from "node:assert/strict";
import { test } from "node:test";
import {
  Change,
  ChangesResponse,
  EtcdError,
  EtcdErrors,
  Event,
  KeyValue,
  Origin,
  Reach,
  WatchResponse,
} from "@kvorum/proto";
import { openLocalMember } from "../../../api/testing/local-member.ts";
import type { ScriptedMember } from "../../../api/testing/scripted-member.ts";
import { nodeClock } from "../../../base/env/node-env.ts";
import { isLazy } from "../../../base/lib/long-message.ts";
import { StoreReplacedError } from "../../../store/mvcc/replaceable-backend.ts";
import type { WatchSink } from "../../../store/mvcc/watch/watch-stream.ts";
import type { TestWatch } from "../../../store/mvcc/testing/test-watch.ts";
import type { TreeEvent } from "../tree.ts";
import { waitForEvents, type WaitOptions } from "./wait-for-events.ts";
import type { ChangeSource } from "./range-changes.ts";

interface Fixture {
  readonly member: ScriptedMember;
  readonly watch: TestWatch;
  readonly history: ChangeSource["history"];
}

async function open(): Promise<Fixture> {
  const { member, watch } = await openLocalMember();
  const currentRevision = { get: () => watch.watchable.currentRevision };
  Object.defineProperty(member, "currentRevision", currentRevision);
  member.range = async ({ key, rangeEnd, revision }) =>
    watch.t.range(Buffer.from(key).toString(), Buffer.from(rangeEnd).toString(), { revision });
  return {
    member,
    watch,
    history: { changes: () => assert.fail("not expected"), isExpiry: () => false },
  };
}

interface Reader {
  /** Returns the next events as `action path=value@index`. */
  read(count?: number): Promise<string[]>;
  close(): void;
}

async function wait(
  fixture: Fixture,
  path: string,
  options: Partial<WaitOptions> = {},
): Promise<Reader> {
  const defaults = { recursive: false, stream: false, waitIndex: 0 };
  const events = await waitForEvents(fixture, nodeClock, { path, ...defaults, ...options });
  const iterator = events[Symbol.asyncIterator]();
  const read = async (count = Infinity): Promise<string[]> => {
    const found: string[] = [];
    while (found.length < count) {
      const { done, value } = await iterator.next();
      if (done === true) break;
      found.push(formatEvent(value as TreeEvent));
    }
    return found;
  };
  return { read, close: () => events.close() };
}

function formatEvent({ action, node }: TreeEvent): string {
  const content = node.dir === true ? "/" : node.value === undefined ? "" : `=${node.value}`;
  return `${action} ${node.key ?? ""}${content}@${node.modifiedIndex}`;
}

test("a watch returns the first change of its node, with or without a leading slash in the key", async () => {
  const fixture = await open();
  const { t } = fixture.watch;
  const waits = [await wait(fixture, "/a"), await wait(fixture, "/a/b"), await wait(fixture, "/")];
  t.put("/ab", "0");
  t.put("/a", "1");
  t.put("a/b", "2");
  assert.deepEqual(await waits[0]!.read(), ["set /a=1@3"]);
  assert.deepEqual(await waits[1]!.read(), ["set /a/b=2@4"]);
  waits[2]!.close();
  assert.deepEqual(await waits[2]!.read(), []);
  assert.equal(fixture.watch.watchable.counts.streams, 0);
});

test("a recursive watch sees descendants, except hidden ones", async () => {
  const fixture = await open();
  const recursiveWatch = await wait(fixture, "/a", { recursive: true });
  const byName = await wait(fixture, "/a/_b", { recursive: true });
  const { t } = fixture.watch;
  t.put("/a/_b/c", "1");
  t.put("/a/x/_y", "2");
  t.put("/a//no-path-leads-here", "3");
  t.put("/a/x/y", "4");
  assert.deepEqual(await recursiveWatch.read(), ["set /a/x/y=4@5"]);
  assert.deepEqual(await byName.read(), ["set /a/_b/c=1@2"]);
});

test("a client that resumes after the last index misses nothing", async () => {
  const fixture = await open();
  const { t } = fixture.watch;
  t.put("/a/x", "1");
  t.put("a/y", "2");
  t.put("/b", "3");
  t.delete("/a/x");
  const seen: string[] = [];
  for (let waitIndex = 2; waitIndex <= 5;) {
    const [event = ""] = await (await wait(fixture, "/a", { recursive: true, waitIndex })).read();
    seen.push(event);
    waitIndex = Number(event.split("@")[1]) + 1;
  }
  assert.deepEqual(seen, ["set /a/x=1@2", "set /a/y=2@3", "delete /a/x@5"]);
});

function putAll({ watch }: Fixture, ...keys: readonly string[]): void {
  const txn = watch.t.store.beginWrite();
  for (const key of keys) txn.put(Buffer.from(key), Buffer.from("v"), 0n);
  txn.end();
}

test("a revision with several changes is one event on their common directory", async () => {
  const fixture = await open();
  const options = { recursive: true };
  const waits = [
    await wait(fixture, "/", options),
    await wait(fixture, "/a/b", options),
    await wait(fixture, "/a/b/x", options),
  ];
  const stream = await wait(fixture, "/", { recursive: true, stream: true });
  putAll(fixture, "/a/b/x", "/a/b/y/z", "/a/_hidden");
  assert.deepEqual(await waits[0]!.read(), ["set /a/b/@2"]);
  assert.deepEqual(await waits[1]!.read(), ["set /a/b/@2"]);
  assert.deepEqual(await waits[2]!.read(), ["set /a/b/x=v@2"]);
  assert.deepEqual(await stream.read(2), ["set /a/b/x=v@2", "set /a/b/y/z=v@2"]);
  stream.close();
});

test("deleting a directory's last key removes the directory and notifies all watchers inside it", async () => {
  const fixture = await open();
  const { t } = fixture.watch;
  putAll(fixture, "/a/b/x", "/a/b/y/z", "a/c");
  const waits = [
    await wait(fixture, "/a/b"),
    await wait(fixture, "/a/b/y", { recursive: true }),
    await wait(fixture, "/", { recursive: true, stream: true }),
  ];
  const others = await wait(fixture, "/a");
  t.delete("/a/b/x");
  assert.deepEqual(await waits[2]!.read(1), ["delete /a/b/x@3"]);
  t.delete("/a/b/", "/a/b0");
  for (const wait of waits) assert.deepEqual(await wait.read(1), ["delete /a/b/@4"]);
  t.delete("a/c");
  assert.deepEqual(await others.read(), ["delete /a/@5"]);
  waits[2]!.close();
});

test("a marker that only keeps a directory alive is not reported as a change", async () => {
  const fixture = await open();
  const first = await wait(fixture, "/", { recursive: true });
  putAll(fixture, "/a/", "/a/x");
  assert.deepEqual(await first.read(), ["set /a/x=v@2"]);
  const second = await wait(fixture, "/", { recursive: true });
  putAll(fixture, "/b/");
  assert.deepEqual(await second.read(), ["set /b/@3"]);
});

test("a key deleted with its lease is reported as expired", async () => {
  const fixture = await open();
  const { t } = fixture.watch;
  t.put("/a", "1");
  const expired = await wait(fixture, "/a");
  fixture.history.isExpiry = (revision) => revision === 3;
  t.delete("/a");
  assert.deepEqual(await expired.read(), ["expire /a@3"]);
});

test("a slow reader of a stream misses nothing", async () => {
  const fixture = await open();
  const stream = await wait(fixture, "/", { recursive: true, stream: true });
  const expected: string[] = [];
  for (let index = 2; index <= 5000; index++) {
    fixture.watch.t.put(index % 2 === 0 ? "/a" : "b", "v");
    expected.push(`set ${index % 2 === 0 ? "/a" : "/b"}=v@${index}`);
  }
  assert.deepEqual(await stream.read(expected.length), expected);
  stream.close();
});

/** Stubs a history of the keys `/a` and `b`, as a member would read it after a compaction. */
function stubHistory({ history }: Fixture, reachRevision: number): void {
  const all = ["/a", "b", "/a", "b"].map((key, position) => ({ key, modRevision: position + 2 }));
  history.changes = async function* ({ key, fromRevision, toRevision }) {
    yield ChangesResponse.create({ reach: Reach.create({ revision: reachRevision }) });
    for (const { key: name, modRevision } of all) {
      const isIncluded = modRevision >= fromRevision && modRevision <= toRevision;
      if (!isIncluded || Buffer.from(key).toString() !== name) continue;
      const value = Buffer.from("old");
      const kv = KeyValue.create({ key: Buffer.from(name), value, modRevision });
      const change = Change.create({ event: Event.create({ kv }), origin: Origin.create() });
      yield ChangesResponse.create({ changes: [change] });
    }
  };
}

test("compacted changes come from the history, and later ones from a watch", async () => {
  const fixture = await open();
  const { t } = fixture.watch;
  for (const key of ["/a", "b", "/a", "b"]) t.put(key, "new");
  await t.store.compact(5);
  stubHistory(fixture, 2);
  const stream = await wait(fixture, "/a", { stream: true, waitIndex: 3 });
  t.put("/a", "new");
  assert.deepEqual(await stream.read(2), ["set /a=old@4", "set /a=new@6"]);
  stream.close();
});

test("a watch that starts before the retained history is rejected and leaves no stream open", async () => {
  const fixture = await open();
  const { t } = fixture.watch;
  for (const key of ["/a", "b", "/a", "b"]) t.put(key, "new");
  await t.store.compact(5);
  stubHistory(fixture, 3);
  const subject = "the requested history has been cleared [4/3]";
  await assert.rejects(wait(fixture, "/a", { waitIndex: 3 }), { code: 401, subject, index: 5 });
  assert.equal(fixture.watch.watchable.counts.streams, 0);
});

test("a watch is rejected if its history is trimmed while it starts", async () => {
  const fixture = await open();
  const { t } = fixture.watch;
  for (const key of ["/a", "b", "/a", "b"]) t.put(key, "new");
  await t.store.compact(5);
  stubHistory(fixture, 4);
  const { history } = fixture;
  const changes = history.changes.bind(history);
  const requests = new Set<string>();
  history.changes = async function* (request, getCaller) {
    const range = Buffer.from(request.key).toString();
    if (requests.has(range)) return yield* changes(request, getCaller);
    requests.add(range);
    yield ChangesResponse.create({ reach: Reach.create({ revision: 2 }) });
    throw EtcdError.from(EtcdErrors.compacted);
  };
  const subject = "the requested history has been cleared [5/3]";
  await assert.rejects(wait(fixture, "/a", { waitIndex: 3 }), { code: 401, subject, index: 5 });
});

test("a canceled watch fails with the cancel reason", async () => {
  const fixture = await open();
  const sinks: WatchSink[] = [];
  const openStream = fixture.member.openWatchStream.bind(fixture.member);
  fixture.member.openWatchStream = (sink) => {
    sinks.push(sink);
    return openStream(sink);
  };
  const events = await wait(fixture, "/a");
  const read = events.read();
  sinks[0]!.send(WatchResponse.create({ canceled: true, cancelReason: "a corrupt record" }));
  await assert.rejects(read, /a corrupt record/);
  events.close();
});

test("a watch skips ranges that the client may not read, and is rejected if it may read none", async () => {
  const fixture = await open();
  const { member, watch } = fixture;
  const allowed = new Set(["/a/", "a/"]);
  member.openWatchStream = (sink) => {
    const stream = watch.watchable.openStream(sink);
    const create = stream.create.bind(stream);
    stream.create = (request, onCreated) => {
      const isAllowed = allowed.has(Buffer.from(request.key).toString());
      if (!isAllowed) throw EtcdError.from(EtcdErrors.permissionDenied);
      return create(request, onCreated);
    };
    return stream;
  };
  const recursiveWatch = await wait(fixture, "/a", { recursive: true });
  watch.t.put("/a", "1");
  watch.t.put("/a/x", "2");
  assert.deepEqual(await recursiveWatch.read(), ["set /a/x=2@3"]);
  await assert.rejects(wait(fixture, "/b", { recursive: true }), /permission denied/);
  assert.equal(watch.watchable.counts.streams, 0);
});

test("a removed directory is reported whatever its size, and other changes that do not fit clear the index", async () => {
  const budget = { usedBytes: 0, bytesMax: 1_000_000 };
  const fixture = { ...(await open()), budget };
  const { t } = fixture.watch;
  for (let i = 0; i < 60; i++) {
    for (const prefix of ["/dir/sub/", "/dir/file"]) t.put(`${prefix}${i}`, "v".repeat(100_000));
  }
  t.put("/dir/kept", "v");
  t.delete("/dir/sub/", "/dir/sub0");
  const waitIndex = t.store.currentRevision;
  const events = await (await wait(fixture, "/dir", { recursive: true, waitIndex })).read();
  assert.match(events.join(), /^delete \/dir\/sub\/?@\d+$/);
  t.delete("/dir/f", "/dir/g");
  const index = waitIndex + 1;
  await assert.rejects(wait(fixture, "/dir", { recursive: true, waitIndex: index }), {
    code: 401,
    index,
  });
  assert.equal(budget.usedBytes, 0);
});

test("a large revision whose read is interrupted is read again, and reported once", async (context) => {
  for (const [error, failingLoad] of [
    [new StoreReplacedError(), 0],
    [new StoreReplacedError(), 80],
    [EtcdError.from(EtcdErrors.compacted), 20],
  ] as const) {
    const fixture = { ...(await open()), budget: { usedBytes: 0, bytesMax: Infinity } };
    const { t, watchable } = fixture.watch;
    const keys = Array.from({ length: 20 }, (_none, i) => `/dir/file${10 + i}`);
    for (const key of [...keys, "/dir/kept"]) t.put(key, "v".repeat(100_000));
    t.delete("/dir/f", "/dir/g");
    const waitIndex = t.store.currentRevision;
    t.put("/dir/last", "v");
    let lazyMessages = 0;
    fixture.member.openWatchStream = (sink) =>
      watchable.openStream({
        send(response, encoded) {
          if (isLazy(encoded) && lazyMessages++ === 0) {
            const { mock } = context.mock.method(encoded, "load");
            mock.mockImplementationOnce(() => Promise.reject(error), failingLoad);
          }
          return sink.send(response, encoded);
        },
      });
    const reader = await wait(fixture, "/dir", { recursive: true, stream: true, waitIndex });
    assert.deepEqual(await reader.read(keys.length + 1), [
      ...keys.map((key) => `delete ${key}@${waitIndex}`),
      `set /dir/last=v@${waitIndex + 1}`,
    ]);
    assert.deepEqual([lazyMessages, fixture.budget.usedBytes], [2, 0]);
    reader.close();
    assert.deepEqual([watchable.counts.streams, watchable.cachedBytes], [0, 0]);
  }
});
