import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, Socket } from "node:net";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { Lease } from "@kvorum/proto";
import { ManualClock } from "../../base/env/testing/manual-clock.ts";
import { Http2Code } from "./http2/error-codes.ts";
import { FrameType } from "./http2/frames.ts";
import { listen } from "./listener.ts";
import { OpenSockets } from "./open-sockets.ts";
import { bidi, openEnded, serverStream, unary } from "./service.ts";
import { GRPC_HEADERS, RawClient } from "./testing/raw-client.ts";
import { startToyServer, Toy } from "./testing/toy-service.ts";

const echo = unary(Toy.echo, (request) => request);
const COUNT = { ...GRPC_HEADERS, ":path": Toy.count.path };

test("a connection that completes its handshake during a drain is served, and asked to leave", async () => {
  const toy = await startToyServer([echo]);
  toy.server.drain();
  const client = await RawClient.open(toy.port);
  client.call(1, "x");
  assert.equal((await client.waitForTrailers(1))["grpc-status"], "0");
  assert.equal((await client.waitForGoaway()).code, Http2Code.NO_ERROR);
});

test("an endless stream ends after the GOAWAY, and one that crosses it is refused", async () => {
  const toy = await startToyServer([openEnded(serverStream(Toy.count, () => undefined))]);
  const client = await RawClient.open(toy.port);
  client.call(1, "x", COUNT);
  await client.roundTrip();
  toy.server.drain();
  client.call(3, "x", COUNT);
  assert.equal(await client.waitForReset(3), Http2Code.REFUSED_STREAM);
  assert.equal((await client.waitForTrailers(1))["grpc-message"], "server stopped");
  const types = client.frames.map(({ type }) => type);
  assert.ok(types.indexOf(FrameType.GOAWAY) < types.lastIndexOf(FrameType.HEADERS));
});

test("a drain completes a finite stream, and a lock that waits only for its own write", async () => {
  const release = Promise.withResolvers<string>();
  const methods = [
    serverStream(Toy.count, (_request, _call, sink) => release.promise.then(() => sink.end())),
    openEnded(unary(Toy.echo, () => release.promise)),
  ];
  const toy = await startToyServer(methods, { clock: new ManualClock() });
  const client = await RawClient.open(toy.port);
  client.call(1, "x", COUNT);
  client.call(3, "x");
  await client.roundTrip();
  toy.server.drain();
  assert.ok(toy.server.isHandling);
  release.resolve("done");
  for (const id of [1, 3]) assert.equal((await client.waitForTrailers(id))["grpc-status"], "0");
  await client.close();
});

test("a new keep-alive stream gets its first response before a drain aborts it", async () => {
  const { path } = Lease.leaseKeepAlive;
  const renew = bidi({ ...Toy.chat, path }, (_call, sink) => ({
    onMessage: (message) => void sink.write(message),
    onEnd: () => undefined,
  }));
  const clock = new ManualClock();
  const toy = await startToyServer([renew], { clock });
  const client = await RawClient.open(toy.port);
  toy.server.drain();
  client.call(1, "x", { ...GRPC_HEADERS, ":path": path });
  await client.waitForFrame(({ type }) => type === FrameType.DATA);
  clock.advance(1000);
  assert.equal((await client.waitForTrailers(1))["grpc-message"], "server stopped");
  await client.close();
});

test("a server that cannot complete calls refuses them", async () => {
  const toy = await startToyServer([echo]);
  const client = await RawClient.open(toy.port);
  await client.roundTrip();
  toy.server.refuseCalls();
  client.call(1, "x");
  assert.equal(await client.waitForReset(1), Http2Code.REFUSED_STREAM);
});

test("an idle HTTP/1 connection is served one more request, and an unused one is closed", async () => {
  const clock = new ManualClock();
  const paths: unknown[] = [];
  const toy = await startToyServer([], {
    clock,
    onHttp1: ({ url }, response) => {
      paths.push(url);
      response.end();
    },
  });
  const get = (path: string): string => `GET ${path} HTTP/1.1\r\nHost: a\r\n\r\n`;
  const [used, unused] = [connect(toy.port, "127.0.0.1"), connect(toy.port, "127.0.0.1")];
  for (const socket of [used, unused]) {
    socket.write(get("/first"));
    await once(socket, "data");
  }
  toy.server.drain();
  used.write(get("/last") + get("/pipelined"));
  assert.match(await text(used), /200 OK.*Connection: close/s);
  assert.deepEqual(paths, ["/first", "/first", "/last"]);
  clock.advance(1000);
  await once(unused, "close");
});

test("a draining listener accepts the connections in the kernel's queue", async () => {
  const address = { url: "", hostname: "127.0.0.1", port: 0, socketPath: "" };
  const listener = await listen(address, (socket) => socket.end("served"));
  const replies = Array.from({ length: 20 }, () => text(connect(listener.port, "127.0.0.1")));
  await listener.drain();
  assert.deepEqual(new Set(await Promise.all(replies)), new Set(["served"]));
});

for (const [client, isSending, isExpected, endMs] of [
  ["a silent client", false, false, 2000],
  ["an upload", true, false, 7000],
  ["a running handler", false, true, 7000],
] as const) {
  test(`a stop waits ${endMs} ms for ${client}`, async () => {
    const clock = new ManualClock();
    const startMs = clock.monotonicMs();
    const sockets = new OpenSockets();
    const get = (): number => (isSending ? clock.monotonicMs() : 0);
    sockets.add(Object.defineProperty(new Socket(), "bytesRead", { get }));
    const limits = { timeoutMs: 7000, idleTimeoutMs: 2000, expectsResponse: () => isExpected };
    const ended = sockets.waitForClose(clock, limits).then(() => clock.monotonicMs() - startMs);
    for (let step = 0; step < 100; step++) {
      clock.advance(100);
      await new Promise(setImmediate);
    }
    assert.equal(await ended, endMs);
  });
}
