import assert from "node:assert/strict";
import { once } from "node:events";
import { constants, createServer, type ServerHttp2Stream } from "node:http2";
import { type AddressInfo, createServer as createTcpServer, type Socket } from "node:net";
import { test, type TestContext } from "node:test";
import { KV, PROBE_SERVICE } from "@kvorum/proto";
import { isNotSent } from "../failover/classify-failure.ts";
import { Invoker } from "../failover/invoker.ts";
import { CallScope } from "./call-scope.ts";
import { ConnectionPool } from "./connection-pool.ts";

const scope = new CallScope(undefined);

function respond(stream: ServerHttp2Stream): void {
  stream.respond({ "content-type": "application/grpc" }, { waitForTrailers: true });
  stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" }));
  stream.resume().end(Buffer.alloc(5));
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
  const server = createServer().on("stream", (stream: ServerHttp2Stream, headers) => {
    stream.on("error", () => undefined);
    if (headers[":path"] !== KV.put.path) return respond(stream);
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
    await once(server.close(), "close");
  });
  const put = async () =>
    (await pool.connect(endpoint, scope)).unary(
      KV.put,
      KV.put.requestType.create({}),
      {},
      { scope },
    );
  return { invoker, endpoint, sessions, pool, put };
}

test("a call that a GOAWAY rejects does not move to the next connection", async (t) => {
  const { put, sessions } = await serve(t, goAway);
  await assert.rejects(put(), isNotSent);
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
    const { invoker, endpoint, sessions } = await serve(t, refuse, refuse, goAway, goAway);
    await invoker.unary(KV.put, {}, "nonRepeatable", isNamed ? { endpoint } : {});
    assert.equal(sessions.length, 5);
  });
}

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
