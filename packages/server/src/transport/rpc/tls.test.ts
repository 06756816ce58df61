/** A TLS port serves HTTP/2 and HTTP/1 via ALPN, and drops clients that speak neither. */
import assert from "node:assert/strict";
import { once } from "node:events";
import {
  type IncomingMessage,
  type OutgoingHttpHeaders,
  request as httpRequest,
  type ServerResponse,
} from "node:http";
import { type ClientHttp2Session, connect as connectHttp2 } from "node:http2";
import { request as httpsRequest, type RequestOptions } from "node:https";
import { connect, createServer, type Socket } from "node:net";
import { Duplex } from "node:stream";
import { test } from "node:test";
import { connect as connectTls, type TlsOptions } from "node:tls";
import * as fc from "fast-check";
import { nodeClock } from "../../base/env/node-env.ts";
import { closeAfterTest } from "../../testing/close-after-test.ts";
import { TestCa } from "../tls/testing/test-ca.ts";
import { getClient } from "./client.ts";
import { FORWARDED_BYTES, PENDING_CONNECTIONS_MIN } from "./http2/limits.ts";
import { listen } from "./listener.ts";
import { type Call, unary } from "./service.ts";
import { RpcError } from "./status.ts";
import { ListeningServer } from "./testing/listening-server.ts";
import { Toy } from "./testing/toy-service.ts";
import { isHelloComplete, TlsAcceptor } from "./tls.ts";

const issuer = new TestCa();
const { cert, key } = issuer.issue();
const ca = issuer.cert;

/** Larger than any flow-control window. */
const LONG = Buffer.alloc(3_000_000, "long ");

function describeClient({ socket }: IncomingMessage): unknown[] {
  const { address, isSecure, certificateName } = getClient(socket);
  return [address.replace(/\d+$/, "port"), isSecure, certificateName ?? "nobody"];
}

function serveHttp1(request: IncomingMessage, response: ServerResponse): void {
  if (request.url === "/long") response.end(LONG);
  else if (request.url === "/who") response.end(JSON.stringify(describeClient(request)));
  else if (request.url === "/break") response.write("half", () => response.destroy());
  else if (request.url === "/early") response.writeHead(404, { "content-length": 2 }).end("no");
  else if (request.method === "POST") request.pipe(response);
  else response.end(`plain old ${request.url}`);
}

let lastCall: Call | undefined;

async function withServer(
  body: (port: number, server: ListeningServer) => Promise<void>,
  options: TlsOptions = {},
  allowsPlaintext = false,
): Promise<void> {
  const server = new ListeningServer({
    clock: nodeClock,
    methods: [
      unary(Toy.echo, (request, call) => {
        lastCall = call;
        return request;
      }),
    ],
    interceptors: [],
    receiveBytesMax: 1024,
    concurrentStreamsMax: 10,
    keepaliveIntervalMs: 0,
    keepaliveTimeoutMs: 0,
    stopStatus: new RpcError(14, "server stopped"),
    onHttp1: serveHttp1,
  });
  const stop = closeAfterTest(() => server.stop(0));
  const address = { url: "https://127.0.0.1:0", hostname: "127.0.0.1", port: 0, socketPath: "" };
  const tls = { cert, key, ...options };
  const { port } = await server.listen({
    ...address,
    secure: { clock: nodeClock, options: () => tls },
    allowsPlaintext,
  });
  await body(port, server);
  await stop();
}

function getHttps(
  port: number,
  open = httpsRequest,
  overrides: RequestOptions = {},
): Promise<string> {
  return new Promise((resolve, reject) => {
    const options = { host: "127.0.0.1", port, path: "/health", ca, ...overrides };
    const request = open(options, (response) => {
      let text = "";
      response.on("data", (chunk: Buffer) => (text += chunk.toString()));
      response.on("end", () => resolve(text));
    });
    request.on("error", reject);
    request.end();
  });
}

/** Calls the echo RPC on an existing session. */
async function echo(session: ClientHttp2Session): Promise<string> {
  const call = session.request({
    ":method": "POST",
    ":path": Toy.echo.path,
    "content-type": "application/grpc",
    te: "trailers",
  });
  call.end(Buffer.from([0, 0, 0, 0, 2, 0x68, 0x69]));
  const trailers = once(call, "trailers");
  const chunks: Buffer[] = [];
  call.on("data", (chunk: Buffer) => chunks.push(chunk));
  const [fields] = (await trailers) as [Record<string, string>];
  assert.equal(fields["grpc-status"], "0");
  return Buffer.concat(chunks).toString("utf8", 5);
}

test("a TLS port serves gRPC over HTTP/2 and plain requests over HTTP/1", () =>
  withServer(async (port) => {
    const session = connectHttp2(`https://127.0.0.1:${port}`, { ca });
    assert.equal(await echo(session), "hi");
    session.close();
    assert.equal(await getHttps(port), "plain old /health");
  }));

test("a call exposes its client's certificate name, even after the client has disconnected", async () => {
  const ann = issuer.issue({ commonName: "ann" });
  const calls: (Call | undefined)[] = [];
  const options = { ca, requestCert: true, rejectUnauthorized: true };
  await withServer(async (port) => {
    for (const name of ["ann", undefined]) {
      const session = connectHttp2(`https://127.0.0.1:${port}`, { ca, ...ann });
      await echo(session);
      if (name !== undefined) assert.equal(lastCall?.certificateName, name);
      calls.push(lastCall);
      session.destroy();
      await new Promise<void>((resolve) => lastCall?.client.onClose?.(resolve));
    }
  }, options);
  const [read, unread] = calls.map((call) => call?.certificateName);
  assert.equal(read, "ann");
  // Node.js 24 keeps the certificate of a closed socket, and Node.js 20 discards it.
  assert.ok(unread === undefined || unread === "ann");
});

interface Http2Response {
  readonly status: number | undefined;
  readonly body: Buffer;
}

/** Sends a non-gRPC request over HTTP/2. Rejects if the stream is reset. */
function requestHttp2(
  session: ClientHttp2Session,
  headers: OutgoingHttpHeaders,
  body = "",
): Promise<Http2Response> {
  return new Promise((resolve, reject) => {
    const request = session.request(headers, { endStream: body === "" });
    const chunks: Buffer[] = [];
    let status: number | undefined;
    request.on("response", (fields) => (status = fields[":status"]));
    request.on("data", (chunk: Buffer) => chunks.push(chunk));
    request.on("end", () => resolve({ status, body: Buffer.concat(chunks) }));
    request.on("error", reject);
    if (body !== "") request.end(body);
  });
}

test("non-gRPC requests over HTTP/2 get the same responses as over HTTP/1", () =>
  withServer(async (port) => {
    const session = connectHttp2(`https://127.0.0.1:${port}`, { ca });
    const [health, large, echoed] = await Promise.all([
      requestHttp2(session, { ":path": "/health" }),
      requestHttp2(session, { ":path": "/long" }),
      requestHttp2(session, { ":path": "/echo", ":method": "POST" }, LONG.toString()),
    ]);
    assert.deepEqual([health.status, health.body.toString()], [200, "plain old /health"]);
    assert.ok(large.body.equals(LONG));
    assert.ok(echoed.body.equals(LONG));
    await assert.rejects(requestHttp2(session, { ":path": "/break" }), /INTERNAL_ERROR/);
    assert.equal((await requestHttp2(session, { ":path": "/a b" })).status, 400);
    const long = { ":path": "/health", "x-long": "y".repeat(20_000) };
    assert.equal((await requestHttp2(session, long)).status, 431);
    const many = Object.fromEntries(Array.from({ length: 600 }, (_, index) => [`x-${index}`, "y"]));
    assert.equal((await requestHttp2(session, { ":path": "/health", ...many })).status, 431);
    assert.equal((await requestHttp2(session, { ":path": "/", ":method": "A B" })).status, 400);
    assert.equal(await echo(session), "hi");
    session.close();
  }));

test("a response that precedes the request body does not reset the stream", () =>
  withServer(async (port) => {
    const session = connectHttp2(`https://127.0.0.1:${port}`, { ca });
    const request = session.request({ ":method": "POST", ":path": "/early" });
    const closed = once(request, "close");
    assert.equal(String(await once(request, "data")), "no");
    // A reset that followed the response would arrive before this round trip ends.
    assert.equal(await echo(session), "hi");
    assert.equal(request.closed, false);
    request.end(LONG);
    await closed;
    assert.equal(request.rstCode, 0);
    session.close();
  }));

test("a response ends even if its request never does", () =>
  withServer(async (port) => {
    const session = connectHttp2(`https://127.0.0.1:${port}`, { ca });
    const request = session.request({ ":method": "POST", ":path": "/early" });
    assert.equal((await request.toArray()).join(""), "no");
    assert.equal(await echo(session), "hi");
    session.close();
  }));

test("a client that waits for 100 Continue over HTTP/2 gets it", () =>
  withServer(async (port) => {
    const session = connectHttp2(`https://127.0.0.1:${port}`, { ca });
    const request = session.request({ ":method": "POST", expect: "100-continue" });
    await once(request, "continue");
    request.end("the rest");
    const [received] = (await once(request, "data")) as [Buffer];
    assert.equal(received.toString(), "the rest");
    session.close();
  }));

test("the HTTP/1 listener can identify the client with either HTTP version", () => {
  const ann = issuer.issue({ commonName: "ann" });
  const options = { ca, requestCert: true, rejectUnauthorized: true };
  const expected = JSON.stringify(["127.0.0.1:port", true, "ann"]);
  return withServer(
    async (port) => {
      const session = connectHttp2(`https://127.0.0.1:${port}`, { ca, ...ann });
      assert.equal((await requestHttp2(session, { ":path": "/who" })).body.toString(), expected);
      session.close();
      assert.equal(await getHttps(port, httpsRequest, { path: "/who", ...ann }), expected);
      const plain = JSON.stringify(["127.0.0.1:port", false, "nobody"]);
      assert.equal(await getHttps(port, httpRequest, { path: "/who" }), plain);
    },
    options,
    true,
  );
});

test("a forwarded request is charged for the memory that the HTTP/1 server holds for it", () =>
  withServer(async (port, server) => {
    const session = connectHttp2(`https://127.0.0.1:${port}`, { ca });
    const requests = Array.from({ length: 5 }, () => session.request({ ":method": "POST" }));
    for (const request of requests) request.on("error", () => undefined).write("a beginning");
    const iteration = (): Promise<void> => new Promise((next) => setImmediate(next));
    while (server.retainedBytes < requests.length * FORWARDED_BYTES) await iteration();
    for (const request of requests) request.close();
    while (server.retainedBytes >= FORWARDED_BYTES) await iteration();
    session.close();
  }));

test("a TLS port can also serve plaintext connections", () =>
  withServer(
    async (port) => {
      assert.equal(await getHttps(port), "plain old /health");
      assert.equal(await getHttps(port, httpRequest), "plain old /health");
      const session = connectHttp2(`http://127.0.0.1:${port}`);
      assert.equal(await echo(session), "hi");
      session.close();
    },
    {},
    true,
  ));

test("the first bytes of a plaintext connection are buffered for its receiver", async () => {
  const address = { url: "", hostname: "127.0.0.1", port: 0, socketPath: "" };
  const secure = { clock: nodeClock, options: () => ({ cert, key }) };
  const { promise, resolve } = Promise.withResolvers<Socket>();
  const listener = await listen({ ...address, secure, allowsPlaintext: true }, resolve);
  closeAfterTest(() => listener.close());
  const client = connect(listener.port, "127.0.0.1");
  closeAfterTest(() => client.destroy());
  client.write("hello");
  const socket = await promise;
  for (let iteration = 0; iteration < 10; iteration++) {
    await new Promise((next) => setImmediate(next));
  }
  const [bytes] = (await once(socket, "data")) as [Buffer];
  assert.equal(bytes.toString(), "hello");
});

test("a client that does not start a handshake is dropped, and others are served", () =>
  withServer(async (port) => {
    const socket = connect(port, "127.0.0.1");
    socket.on("error", () => undefined);
    socket.write("GET / HTTP/1.1\r\n\r\n");
    socket.resume();
    await once(socket, "close");
    assert.equal(await getHttps(port), "plain old /health");
  }));

function captureClientHello(): Promise<Buffer> {
  return new Promise((resolve) => {
    const socket = new Duplex({ read: () => undefined, write: (bytes: Buffer) => resolve(bytes) });
    connectTls({ socket }).on("error", () => undefined);
  });
}

test("concurrent handshakes start in separate event-loop iterations, with other work in between", async () => {
  let iteration = 0;
  let isDone = false;
  const count = (): void => {
    iteration += 1;
    if (!isDone) setImmediate(count);
  };
  count();
  closeAfterTest(() => (isDone = true));
  const started: number[] = [];
  const tls = { cert, key };
  const options = (): TlsOptions => {
    started.push(iteration);
    return tls;
  };
  const address = { url: "", hostname: "127.0.0.1", port: 0, socketPath: "" };
  const secure = { clock: nodeClock, options };
  const listener = await listen({ ...address, secure }, (socket) => socket.destroy());
  closeAfterTest(() => listener.close());
  started.length = 0;
  const hello = await captureClientHello();
  const clients = Array.from({ length: 50 }, () => connect(listener.port, "127.0.0.1"));
  closeAfterTest(() => clients.forEach((client) => client.destroy()));
  await Promise.all(clients.map((client) => once(client, "connect")));
  const responses = clients.map((client) => once(client, "data"));
  // A handshake is not queued until its ClientHello is complete.
  for (const client of clients) client.write(hello.subarray(0, 100));
  for (const since = iteration; iteration < since + 10;) {
    await new Promise((next) => setImmediate(next));
  }
  assert.equal(started.length, 0);
  for (const client of clients) client.write(hello.subarray(100));
  await Promise.all(responses);
  assert.equal(new Set(started).size, clients.length);
});

test("a ClientHello that arrived in pieces while the connection waited is answered", async () => {
  const acceptor = new TlsAcceptor({
    port: { clock: nodeClock, options: () => ({ cert, key }) },
    onSecure: (socket) => socket.destroy(),
  });
  const server = createServer().listen(0, "127.0.0.1");
  closeAfterTest(() => void server.close());
  await once(server, "listening");
  const client = connect({
    port: (server.address() as { port: number }).port,
    host: "127.0.0.1",
    noDelay: true,
  });
  closeAfterTest(() => client.destroy());
  const [waiting] = (await once(server, "connection")) as [Socket];
  const hello = await captureClientHello();
  for (const end of [100, 200, hello.length]) {
    client.write(hello.subarray(waiting.readableLength, end));
    while (waiting.readableLength < end) await new Promise((next) => setImmediate(next));
  }
  acceptor.accept(waiting);
  const [response] = (await once(client, "data")) as [Buffer];
  assert.equal(response[0], hello[0], "a handshake record");
});

test("a client that never sends a ClientHello is dropped after the handshake timeout", () =>
  withServer(
    async (port) => {
      const bystander = connectHttp2(`https://127.0.0.1:${port}`, { ca });
      assert.equal(await echo(bystander), "hi");
      const silent = connect(port, "127.0.0.1");
      await once(silent.resume(), "close");
      assert.equal(await echo(bystander), "hi");
      bystander.close();
    },
    { handshakeTimeout: 200 },
  ));

test("with too many pending handshakes, a new client evicts the oldest", () =>
  withServer(async (port) => {
    const bystander = connectHttp2(`https://127.0.0.1:${port}`, { ca });
    assert.equal(await echo(bystander), "hi");
    const silent: Socket[] = [];
    while (silent.length < PENDING_CONNECTIONS_MIN) {
      silent.push(connect(port, "127.0.0.1"));
      await once(silent.at(-1)!, "connect");
    }
    await Promise.all([once(silent[0]!.resume(), "close"), getHttps(port)]);
    assert.equal(await echo(bystander), "hi");
    bystander.close();
    for (const socket of silent) socket.destroy();
  }));

function encodeRecord(payload: Uint8Array): Buffer {
  return Buffer.concat([Buffer.of(22, 3, 1, payload.length >> 8, payload.length & 0xff), payload]);
}

test("a ClientHello is complete with its last byte, however it is split into records", async () => {
  await fc.assert(
    fc.property(fc.array(fc.uint8Array({ maxLength: 300 }), { minLength: 1 }), (parts) => {
      const length = parts.reduce((sum, part) => sum + part.length, 0);
      const header = Buffer.of(1, 0, length >> 8, length & 0xff);
      const records = [header, ...parts.filter((part) => part.length > 0)].map(encodeRecord);
      const hello = Buffer.concat(records);
      assert.equal(isHelloComplete(hello), true);
      assert.equal(isHelloComplete(hello.subarray(0, -1)), false);
    }),
  );
});

test("isHelloComplete does not wait for bytes that cannot be a ClientHello", () => {
  assert.equal(isHelloComplete(Buffer.from("G")), true);
  assert.equal(
    isHelloComplete(Buffer.concat([encodeRecord(Buffer.of(1, 0)), Buffer.from("G")])),
    true,
  );
  assert.equal(isHelloComplete(Buffer.alloc(0)), false);
});
