import assert from "node:assert/strict";
import { on, once } from "node:events";
import http2, { type ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import { test, type TestContext } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { KV, Watch } from "@kvorum/proto";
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
    for (connection.connect(); !connection.isReady; ) await nextTurn();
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
  const responses = readStream(connection.bidiStream(Watch.watch, {}, scope), scope);
  const watch = await accept();
  await assert.rejects(put(), NOT_SENT);
  await connect();
  await Promise.all([put(), accept().then(respond)]);
  respond(watch);
  assert.equal((await responses.next()).done, false);
  await responses.return();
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
