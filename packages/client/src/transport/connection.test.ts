import assert from "node:assert/strict";
import { once } from "node:events";
import { constants, createServer, sensitiveHeaders, type ServerHttp2Stream } from "node:http2";
import { type AddressInfo, createServer as createTcpServer, type Socket } from "node:net";
import { test, type TestContext } from "node:test";
import { GrpcCode, KV, PROBE_SERVICE, WRITE_ID_METADATA } from "@kvorum/proto";
import { isStreamRefused } from "../failover/classify-failure.ts";
import { Invoker } from "../failover/invoker.ts";
import { CallScope } from "./call-scope.ts";
import { ConnectionPool } from "./connection-pool.ts";

const scope = new CallScope(undefined);

function respond(stream: ServerHttp2Stream, hex = "0000000000"): void {
  stream.respond({ "content-type": "application/grpc" }, { waitForTrailers: true });
  stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" }));
  stream.resume().end(Buffer.from(hex, "hex"));
}

function refuse(stream: ServerHttp2Stream): void {
  stream.close(constants.NGHTTP2_REFUSED_STREAM);
}

function goAway(stream: ServerHttp2Stream): void {
  stream.session?.goaway();
  setImmediate(refuse, stream);
}

/** Handles the first puts by the script, and responds to the rest. */
async function serve(t: TestContext, ...script: ((stream: ServerHttp2Stream) => void)[]) {
  const sessions: unknown[] = [];
  const neverIndexed: unknown[] = [];
  const server = createServer().on("stream", (stream: ServerHttp2Stream, headers) => {
    stream.on("error", () => undefined);
    if (headers[":path"] !== KV.put.path) return respond(stream);
    neverIndexed.push(Reflect.get(headers, sensitiveHeaders));
    sessions.push(stream.session);
    (script.shift() ?? respond)(stream);
  });
  const sockets: Socket[] = [];
  server.on("connection", (socket: Socket) => sockets.push(socket));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const endpoint = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const pool = new ConnectionPool({ endpoints: [endpoint] });
  await pool.load();
  const invoker = new Invoker({ endpoints: [endpoint] });
  t.after(async () => {
    pool.close();
    invoker.close();
    for (const socket of sockets) socket.destroy();
    server.close();
    await once(server, "close");
  });
  const put = async () =>
    (await pool.connect(endpoint, scope)).unary(
      KV.put,
      KV.put.requestType.create({}),
      {},
      { scope },
    );
  return { invoker, endpoint, sessions, neverIndexed, pool, put };
}

test("a call that a GOAWAY rejects does not move to the next connection", async (t) => {
  const { put, sessions } = await serve(t, goAway);
  await assert.rejects(put(), isStreamRefused);
  await put();
  assert.equal(new Set(sessions).size, 2);
});

test("a replaced connection lets a started call finish", async (t) => {
  const { put, sessions, pool, endpoint } = await serve(t, (stream) => {
    pool.replace(pool.open(endpoint));
    void put().then(() => respond(stream));
  });
  await put();
  assert.equal(new Set(sessions).size, 2);
});

for (const isNamed of [false, true]) {
  test(`a refused write is retried on ${isNamed ? "a named" : "the only"} endpoint`, async (t) => {
    const { invoker, endpoint, sessions } = await serve(t, goAway, refuse, goAway, goAway);
    await invoker.unary(KV.put, {}, "nonRepeatable", isNamed ? { endpoint } : {});
    assert.equal(sessions.length, 5);
  });
}

test("a write without an ID is repeated only once after a refused stream", async (t) => {
  const { invoker, sessions } = await serve(t, refuse, refuse);
  await assert.rejects(invoker.unary(KV.put, {}, "nonRepeatable"), { isOutcomeUnknown: true });
  assert.equal(sessions.length, 2);
});

test("a write queries the position before the server has sent its settings", async (t) => {
  const server = createTcpServer();
  await once(server.listen(0, "127.0.0.1"), "listening");
  const invoker = new Invoker({
    endpoints: [`127.0.0.1:${(server.address() as AddressInfo).port}`],
  });
  t.after(() => server.close());
  const put = invoker.unary(KV.put, {}, "nonRepeatable", { timeoutMs: 10_000 });
  const ended = put.catch(() => invoker.close());
  const [socket] = (await once(server, "connection")) as [Socket];
  let received = "";
  for await (const chunk of socket) if ((received += String(chunk)).includes(PROBE_SERVICE)) break;
  invoker.close();
  await ended;
  assert.ok(received.includes(PROBE_SERVICE));
});

test("a failed call formats no stack trace, which is slow with source maps", async (t) => {
  const { put } = await serve(t, (stream) =>
    stream.respond({ "grpc-status": "14", "grpc-message": "gone" }, { endStream: true }),
  );
  const original: unknown = Reflect.get(Error, "prepareStackTrace");
  const format = t.mock.fn(() => "");
  Reflect.set(Error, "prepareStackTrace", format);
  t.after(() => Reflect.set(Error, "prepareStackTrace", original));
  await assert.rejects(put(), { code: GrpcCode.Unavailable, message: "gone" });
  assert.equal(format.mock.callCount(), 0);
});

test("a missing or malformed response fails the call, although its status is OK", async (t) => {
  const { put } = await serve(
    t,
    (stream) => respond(stream, ""),
    (stream) => respond(stream, "0000000001ff"),
  );
  await assert.rejects(put(), { code: GrpcCode.Unimplemented, message: "No message received" });
  await assert.rejects(put(), { code: GrpcCode.Internal, message: /^Response message parsing/ });
});

test("the write ID stays out of the HPACK table", async (t) => {
  const { put, neverIndexed } = await serve(t);
  await put();
  assert.deepEqual(neverIndexed, [[WRITE_ID_METADATA]]);
});
