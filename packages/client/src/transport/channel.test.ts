import assert from "node:assert/strict";
import { on, once } from "node:events";
import http2, { type ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import { test, type TestContext } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { KV, Lease, Watch } from "@kvorum/proto";
import { CallScope } from "./call-scope.ts";
import { ConnectionPool } from "./connection-pool.ts";
import { readStream } from "./read-stream.ts";

const scope = new CallScope(undefined);
const NOT_SENT = { message: "No connection established" };

function respond(stream: ServerHttp2Stream): void {
  stream.respond({ "content-type": "application/grpc" }, { waitForTrailers: true });
  stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" }));
  stream.resume().end(Buffer.alloc(5));
}

async function setUp(t: TestContext, maxConcurrentStreams = 100) {
  const server = http2.createServer({ settings: { maxConcurrentStreams } });
  server.on("session", (session) => t.after(() => session.destroy()));
  server.on("stream", (stream) => stream.on("error", () => undefined));
  const streams = on(server, "stream");
  await once(server.listen(0, "127.0.0.1"), "listening");
  const endpoint = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const pool = new ConnectionPool({ endpoints: [endpoint] });
  t.after(() => {
    pool.close();
    server.close();
  });
  await pool.load();
  const connection = pool.get(endpoint);
  const connect = async (): Promise<void> => {
    for (connection.connect(); !connection.isReady;) await nextTurn();
  };
  const put = () => connection.unary(KV.put, KV.put.requestType.create({}), {}, { scope });
  const accept = async () => ((await streams.next()).value as [ServerHttp2Stream])[0];
  return { connection, connect, put, accept };
}

test("a call outlives a GOAWAY and the pings that follow it", async (t) => {
  const sessions = t.mock.method(http2, "connect").mock;
  const { connection, connect, put, accept } = await setUp(t);
  t.mock.timers.enable({ apis: ["setTimeout"] });
  await connect();
  const response = put();
  const stream = await accept();
  const session = stream.session!;
  session.goaway(0, stream.id);
  while (connection.isReady) await nextTurn();
  const pinged = once(session, "ping");
  t.mock.timers.tick(30_000);
  await Promise.race([pinged, response]);
  const closed = once(sessions.calls[0]!.result!, "close");
  respond(stream);
  await response;
  await closed;
});

test("a connection that stays silent after a ping fails its calls", async (t) => {
  const { connect, put, accept } = await setUp(t);
  t.mock.timers.enable({ apis: ["setTimeout"] });
  await connect();
  const response = put();
  await accept();
  t.mock.timers.tick(30_000);
  t.mock.timers.tick(10_000);
  await assert.rejects(response, { message: "Connection dropped" });
});

test("calls beyond the stream limit wait for their turn", async (t) => {
  const { connect, put, accept } = await setUp(t, 2);
  t.mock.timers.enable({ apis: ["setInterval"] });
  await connect();
  const responses = Promise.all(Array.from({ length: 9 }, put));
  for (let i = 0; i < 9; i++) respond(await accept());
  assert.equal((await responses).length, 9);
});

test("if streams hold the whole limit, they go on, and other calls move to a new connection", async (t) => {
  const { connection, connect, put, accept } = await setUp(t, 1);
  await connect();
  const responses = readStream(connection.bidiStream(Lease.leaseKeepAlive, {}, scope), scope);
  const stream = await accept();
  await assert.rejects(put(), NOT_SENT);
  await connect();
  await Promise.all([put(), accept().then(respond)]);
  respond(stream);
  assert.equal((await responses.next()).done, false);
  await responses.return();
});

test("watches beyond half of the stream limit get further connections, which close after them", async (t) => {
  const { connection, connect, put, accept } = await setUp(t, 4);
  t.mock.timers.enable({ apis: ["setInterval"] });
  await connect();
  const watches = Array.from({ length: 11 }, () => connection.bidiStream(Watch.watch, {}, scope));
  const sessions: http2.Http2Session[] = [];
  for (const _ of watches) sessions.push((await accept()).session!);
  const distinct = [...new Set(sessions)];
  const counts = distinct.map((session) => sessions.filter((each) => each === session).length);
  assert.deepEqual(
    counts.toSorted((a, b) => a - b),
    [1, 2, 4, 4],
  );
  const response = put();
  const stream = await accept();
  const further = distinct.filter((session) => session !== stream.session);
  assert.equal(further.length, 3);
  respond(stream);
  await response;
  for (const watch of watches) watch.cancel();
  await Promise.all(further.map((session) => once(session, "close")));
});

test("a new watch joins no connection that is older than the one for other calls", async (t) => {
  const { connection, connect, put, accept } = await setUp(t, 2);
  await connect();
  const watch = async () => {
    connection.bidiStream(Watch.watch, {}, scope);
    return (await accept()).session!;
  };
  const old = [await watch(), await watch()];
  old[0]!.goaway(0, 1);
  while (connection.isReady) await nextTurn();
  await connect();
  for (const session of [await watch(), await watch()]) assert.ok(!old.includes(session));
  await Promise.all([put(), accept().then(respond)]);
});

test("a GOAWAY ends the calls that wait for a stream as not sent", async (t) => {
  const { connect, put, accept } = await setUp(t, 1);
  t.mock.timers.enable({ apis: ["setInterval"] });
  await connect();
  const [running, waiting] = [put(), put()];
  const stream = await accept();
  stream.session!.goaway(0, stream.id);
  await assert.rejects(waiting, NOT_SENT);
  respond(stream);
  await running;
});
