/** A burst of calls or cancellations stays below the 5000 queued frames at which nghttp2 ends a connection. */
import assert from "node:assert/strict";
import { once } from "node:events";
import http2 from "node:http2";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { test, type TestContext } from "node:test";
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import { EtcdErrors, Health, KV, Lease, type MethodDefinition, Watch } from "@kvorum/proto";
import { createClient, isOutcomeUnknown } from "@kvorum/client";
import { FakeMember } from "../../packages/client/src/testing/fake-member.ts";
import { CallScope, Canceler } from "../../packages/client/src/transport/call-scope.ts";
import { ConnectionPool } from "../../packages/client/src/transport/connection-pool.ts";
import { stopTrackingHandles } from "../harness/open-handles.ts";

stopTrackingHandles();

const CALLS = 8000;
const unlimited = new CallScope(undefined);

async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await sleep(10);
}

/** The server responds to all but watches. It sits behind a relay, whose end of the client's socket can stop reading. */
async function setUp(t: TestContext) {
  const sessions = t.mock.method(http2, "connect").mock;
  const received: http2.IncomingHttpHeaders[] = [];
  const counts = { closed: 0 };
  const server = http2.createServer({
    maxSessionMemory: 1000,
    streamResetBurst: CALLS,
    streamResetRate: CALLS,
  });
  server.on("stream", (stream: http2.ServerHttp2Stream, headers) => {
    received.push(headers);
    stream.on("error", () => undefined).on("close", () => counts.closed++);
    if (headers[":path"] === Watch.watch.path) return;
    stream.resume().on("end", () => {
      if (stream.closed) return;
      stream.respond({ "content-type": "application/grpc" }, { waitForTrailers: true });
      stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" }));
      stream.end(Buffer.alloc(5));
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const sockets: Socket[] = [];
  const relay = createServer((socket) => {
    const upstream = connect((server.address() as AddressInfo).port, "127.0.0.1");
    for (const each of [socket, upstream])
      sockets.push(each.setNoDelay().on("error", () => undefined));
    // A pipe would resume a paused socket.
    socket.on("data", (chunk) => upstream.write(chunk));
    upstream.pipe(socket);
  });
  await once(relay.listen(0, "127.0.0.1"), "listening");
  const endpoint = `127.0.0.1:${(relay.address() as AddressInfo).port}`;
  const pool = new ConnectionPool({ endpoints: [endpoint] });
  t.after(() => {
    pool.close();
    for (const socket of sockets) socket.destroy();
    relay.close();
    server.close();
  });
  await pool.load();
  const connection = await pool.connect(endpoint, new CallScope(60_000));
  const call = <Request>(
    method: MethodDefinition<Request, unknown>,
    extra = {},
    scope = unlimited,
  ) => connection.unary(method, method.requestType.create({}), { extra }, { scope });
  const session = sessions.calls[0]!.result!;
  return { connection, call, received, counts, session, socket: sockets[0]! };
}

test("calls start in their order, and renewals, probes and resumed watches take turns with them", async (t) => {
  const { connection, call, received } = await setUp(t);
  const indexes = Array.from({ length: CALLS }, (_, index) => String(index));
  const calls = indexes.map((index) => call(KV.put, { index }));
  calls.push(call(Lease.leaseKeepAlive), call(Health.check, {}, new CallScope(undefined).unref()));
  connection.bidiStream(Watch.watch, { isResumed: true }, unlimited);
  await Promise.all(calls);
  assert.deepEqual(
    received.flatMap(({ index }) => index ?? []),
    indexes,
  );
  assert.ok(received.findLastIndex(({ index }) => index === undefined) < 1000);
});

test("a lone call starts at once, however many have preceded it", async (t) => {
  const { call, session } = await setUp(t);
  const requests = t.mock.method(session, "request").mock;
  for (let count = 1; count <= 600; count++) {
    const response = call(KV.put);
    assert.equal(requests.callCount(), count);
    await response;
  }
});

test("calls and cancellations wait for a peer that has stopped reading", async (t) => {
  const { connection, call, received, counts, session, socket } = await setUp(t);
  const canceler = new Canceler();
  const scope = unlimited.fork(canceler);
  const watches = Array.from({ length: CALLS }, () =>
    connection.bidiStream(Watch.watch, {}, scope),
  );
  await until(() => received.length === CALLS);
  socket.pause();
  // Headers have no flow control, so they fill the socket.
  const extra = { padding: "~".repeat(4000) };
  const calls = Array.from({ length: CALLS }, () => call(KV.put, extra));
  await until(() => !connection.hasBacklog);
  canceler.abort();
  await until(() => watches.every(({ failure }) => failure !== undefined));
  assert.ok(session.state.outboundQueueSize! < 5000);
  socket.resume();
  await Promise.all(calls);
  await until(() => counts.closed === 2 * CALLS);
  assert.equal(session.destroyed, false);
});

test("no call starts on a destroyed session, and those that wait end as not sent", async (t) => {
  const { call, session } = await setUp(t);
  const requests = t.mock.method(session, "request").mock;
  session.destroy();
  await assert.rejects(call(KV.put), { message: "No connection established" });
  assert.equal(requests.callCount(), 0);
});

test("a write that ends while it waits has a known outcome", async (t) => {
  const member = new FakeMember(1, new Set());
  const client = createClient({ endpoints: [(await member.server.start()).endpoint] });
  t.after(() => {
    client.close();
    member.server.stop();
  });
  await client.kv.put({ key: "k", value: "v" });
  const controller = new AbortController();
  const put = () => client.kv.put({ key: "k", value: "v" }, { signal: controller.signal });
  const ended = Promise.allSettled(Array.from({ length: CALLS }, put));
  await nextTurn();
  controller.abort();
  const errors = (await ended).flatMap((each) =>
    each.status === "rejected" ? [each.reason as Error] : [],
  );
  assert.ok(errors.every(({ message }) => message === EtcdErrors.contextCanceled.message));
  const unsent = errors.filter((error) => !isOutcomeUnknown(error)).length;
  await client.kv.put({ key: "k", value: "v" });
  assert.ok(unsent >= CALLS / 2, `${unsent} were not sent`);
  assert.ok(member.puts <= 2 + CALLS - unsent);
});

test("few of the calls that wait for a connection poll, and all get it in their order", async () => {
  const pool = new ConnectionPool({ endpoints: [] });
  const listeners = new Set<() => void>();
  const chosen: number[] = [];
  let isReady = false;
  const waits = Array.from({ length: CALLS }, (_, index) =>
    pool.waitFor(unlimited, {
      pick: () => (isReady ? chosen.push(index) : undefined),
      connections: () => [],
      subscribe: (listener) => {
        listeners.add(listener);
        return () => listeners.delete(listener);
      },
    }),
  );
  const pollers = listeners.size;
  isReady = true;
  for (const listener of listeners) listener();
  await Promise.all(waits);
  assert.ok(pollers < CALLS / 10);
  assert.deepEqual(chosen, [...waits.keys()]);
});
