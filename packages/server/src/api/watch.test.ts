import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import {
  EtcdError,
  EtcdErrors,
  Watch,
  WatchCreateRequest,
  type WatchRequest,
  WatchResponse,
} from "@kvorum/proto";
import { nodeClock } from "../base/env/node-env.ts";
import {
  type ApiClient,
  type BidiStream,
  type ServeOptions,
  serveApi,
} from "./testing/api-client.ts";
import {
  CLUSTER_ID,
  MEMBER_ID,
  createScriptedMember,
  type ScriptedMember,
  type ScriptedWatchStream,
} from "./testing/scripted-member.ts";

type WatchClientStream = BidiStream<WatchRequest, WatchResponse>;

interface Fixture {
  readonly member: ScriptedMember;
  readonly api: ApiClient;
  readonly watch: WatchClientStream;
  /** The member's side of the stream. */
  readonly memberStream: ScriptedWatchStream;
}

const key = Buffer.from("k");

function create(watch: WatchClientStream, overrides: Partial<WatchCreateRequest> = {}): void {
  watch.send({ createRequest: WatchCreateRequest.create({ key, ...overrides }) });
}

async function withWatch(
  body: (fixture: Fixture) => Promise<void>,
  options: ServeOptions & { metadata?: Record<string, string> } = {},
): Promise<void> {
  const member = createScriptedMember();
  const api = await serveApi(member, options);
  const watch = api.stream(Watch.watch, options.metadata);
  // Headers arrive before the first request; the member's stream exists by then.
  await new Promise((resolve) => watch.duplex.once("metadata", resolve));
  const memberStream = member.watchStreams[0];
  assert.ok(memberStream !== undefined);
  try {
    await body({ member, api, watch, memberStream });
  } finally {
    watch.duplex.cancel();
    await api.close();
  }
}

test("the created response carries the watch ID and the current revision", () =>
  withWatch(async ({ watch, memberStream }) => {
    create(watch, { startRevision: 5, prevKv: true });
    const created = await watch.next();
    assert.equal(created.watchId, 0);
    assert.equal(created.created, true);
    assert.equal(created.canceled, false);
    assert.deepEqual(created.header, {
      clusterId: CLUSTER_ID,
      memberId: MEMBER_ID,
      revision: 42,
      raftTerm: 7,
    });
    assert.equal(memberStream.created[0]?.startRevision, 5);
    assert.equal(memberStream.created[0]?.prevKv, true);
  }));

test("requests wait for the next event-loop iteration once the time budget is spent", () => {
  let nowMs = 0;
  const deferred: (() => void)[] = [];
  const clock = {
    ...nodeClock,
    monotonicMs: () => (nowMs += 0.5),
    defer: (callback: () => void) => void deferred.push(callback),
  };
  return withWatch(
    async ({ watch, memberStream }) => {
      for (let i = 0; i < 6; i++) create(watch);
      for (let i = 0; i < 3; i++) assert.equal((await watch.next()).watchId, i);
      for (let i = 0; i < 50; i++) await new Promise((resolve) => setImmediate(resolve));
      assert.equal(memberStream.created.length, 3);
      deferred.shift()?.();
      for (let i = 3; i < 6; i++) assert.equal((await watch.next()).watchId, i);
    },
    { clock },
  );
});

for (const reason of [
  "mvcc: watcher range is empty",
  "mvcc: duplicate watch ID provided on the WatchStream",
  "etcdserver: mvcc: required revision has been compacted",
]) {
  test(`a rejected watcher gets a response that is both created and canceled: ${reason}`, () =>
    withWatch(async ({ watch, memberStream }) => {
      memberStream.createError = Object.assign(new Error(reason), { name: "WatchCreateError" });
      create(watch);
      const response = await watch.next();
      assert.equal(response.watchId, -1);
      assert.equal(response.created, true);
      assert.equal(response.canceled, true);
      assert.equal(response.cancelReason, reason);
      assert.equal(response.header?.revision, 42);
      memberStream.createError = undefined;
      create(watch);
      assert.equal((await watch.next()).watchId, 0);
    }));
}

test("canceling a watcher is confirmed, and canceling an unknown one is ignored", () =>
  withWatch(async ({ watch, memberStream }) => {
    create(watch);
    await watch.next();
    watch.send({ cancelRequest: { watchId: 9 } });
    watch.send({ cancelRequest: { watchId: 0 } });
    const response = await watch.next();
    assert.deepEqual(memberStream.canceled, [9, 0]);
    assert.deepEqual(
      [response.watchId, response.canceled, response.created, response.cancelReason],
      [0, true, false, ""],
    );
  }));

test("the member responds to a progress request, and an unknown request is ignored", () =>
  withWatch(async ({ watch, memberStream }) => {
    watch.send({});
    watch.send({ progressRequest: {} });
    assert.equal((await watch.next()).watchId, -1);
    assert.equal(memberStream.progressRequests, 1);
  }));

test("pre-encoded responses are sent unchanged", () =>
  withWatch(async ({ watch, memberStream }) => {
    const encoded = WatchResponse.encode(WatchResponse.create({ watchId: 3 }));
    assert.equal(memberStream.sink.send(WatchResponse.create({ watchId: 4 }), encoded), true);
    memberStream.sink.send(WatchResponse.create({ watchId: 5 }));
    assert.equal((await watch.next()).watchId, 3);
    assert.equal((await watch.next()).watchId, 5);
  }));

test("a full sink pauses the member's stream, and a drained one resumes it", () =>
  withWatch(
    async ({ watch, memberStream }) => {
      const cancelReason = "x".repeat(6000);
      assert.equal(
        memberStream.sink.send(WatchResponse.create({ watchId: 1, cancelReason })),
        false,
      );
      await watch.next();
      // Requests wait for the drain, so the next response comes after it.
      watch.send({ progressRequest: {} });
      await watch.next();
      assert.equal(memberStream.resumes, 1);
    },
    { sinkBytesMax: 5000 },
  ));

test("a client half-close does not close the stream", () =>
  withWatch(async ({ watch, memberStream }) => {
    create(watch);
    await watch.next();
    watch.duplex.end();
    memberStream.sink.send(WatchResponse.create({ watchId: 0 }));
    assert.equal((await watch.next()).created, false);
    assert.equal(memberStream.isClosed, false);
  }));

const LAST_WATCHER_ENDINGS: Record<string, (fixture: Fixture) => void | Promise<void>> = {
  "is canceled by the client": ({ watch }) => {
    watch.send({ cancelRequest: { watchId: 0 } });
    watch.duplex.end();
  },
  "is compacted": async ({ api, watch, memberStream }) => {
    await once(watch.duplex.end(), "finish");
    // A later stream on the connection shows that the half-close has arrived.
    await once(api.stream(Watch.watch).duplex.end(), "status");
    memberStream.sink.send(WatchResponse.create({ canceled: true, compactRevision: 5 }));
  },
};

for (const [ending, endWatcher] of Object.entries(LAST_WATCHER_ENDINGS)) {
  test(`a half-closed stream ends when its last watcher ${ending}`, () =>
    withWatch(async (fixture) => {
      const { watch, memberStream } = fixture;
      const status = once(watch.duplex, "status") as Promise<[{ code: number }]>;
      create(watch);
      await watch.next();
      await endWatcher(fixture);
      assert.equal((await watch.next()).canceled, true);
      assert.equal((await status)[0].code, 0);
      assert.equal(memberStream.isClosed, true);
    }));
}

test("a client has time to reset its stream after it has canceled the last watcher", () => {
  const timers = new Set<() => void>();
  const setTimer = (_: number, callback: () => void) => {
    timers.add(callback);
    return { cancel: () => void timers.delete(callback) };
  };
  return withWatch(
    async ({ api, watch, memberStream }) => {
      create(watch);
      await watch.next();
      watch.send({ cancelRequest: { watchId: 0 } });
      await once(watch.duplex.end(), "finish");
      assert.equal((await watch.next()).canceled, true);
      // A later stream on the connection shows that the half-close has arrived.
      await once(api.stream(Watch.watch).duplex, "metadata");
      assert.equal(memberStream.isClosed, false);
      const pending = timers.size;
      await new Promise<void>((resolve) => {
        memberStream.onClose = resolve;
        watch.duplex.cancel();
      });
      assert.equal(timers.size, pending - 1);
    },
    { clock: { ...nodeClock, setTimer } },
  );
});

test("a client disconnect closes the member's stream", () =>
  withWatch(async ({ watch, memberStream }) => {
    const closed = new Promise<void>((resolve) => {
      memberStream.onClose = resolve;
    });
    watch.duplex.cancel();
    await closed;
    assert.equal(memberStream.isClosed, true);
  }));

test("an unexpected error is logged and closes the stream with code Unknown", () =>
  withWatch(async ({ watch, memberStream, api }) => {
    memberStream.createError = new TypeError("x is not a function");
    create(watch);
    assert.deepEqual(await watch.ended, { code: 2, text: "x is not a function" });
    assert.equal(api.lines[0]?.level, "warn");
    assert.equal(memberStream.isClosed, true);
  }));

test("a stream that requires a leader is closed when the leader is lost", () =>
  withWatch(
    async ({ watch, memberStream, member }) => {
      create(watch);
      await watch.next();
      member.loseLeader();
      assert.deepEqual(await watch.ended, { code: 14, text: "etcdserver: no leader" });
      assert.equal(memberStream.isClosed, true);
    },
    { metadata: { hasleader: "true" } },
  ));

test("credentials that cannot be verified without a leader end the stream with an error that clients retry", () =>
  withWatch(
    async ({ watch, member }) => {
      member.verifyCredentials = () => Promise.reject(EtcdError.from(EtcdErrors.noLeader));
      create(watch);
      const text = "kvorum: cannot verify the credentials yet: etcdserver: no leader";
      assert.deepEqual(await watch.ended, { code: 14, text });
    },
    { clock: { ...nodeClock, setTimer: (_, callback) => nodeClock.setTimer(0, callback) } },
  ));

test("a stream that does not require a leader survives leader loss", () =>
  withWatch(async ({ watch, member, memberStream }) => {
    member.loseLeader();
    create(watch);
    await watch.next();
    assert.equal(memberStream.isClosed, false);
  }));

test("a stopping server closes open streams with its stop status", () =>
  withWatch(async ({ watch, api }) => {
    const stopped = api.server.stop(0);
    assert.deepEqual(await watch.ended, { code: 14, text: "etcdserver: server stopped" });
    await stopped;
  }));
