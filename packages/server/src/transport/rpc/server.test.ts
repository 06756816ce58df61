import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { createServer, Socket, type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { mkdtempSync, rmSync } from "node:fs";
import { test } from "node:test";
import { Client, credentials } from "@grpc/grpc-js";
import { GrpcCode } from "@kvorum/proto";
import { Reply } from "../../base/lib/reply.ts";
import {
  bidi,
  type Call,
  type Interceptor,
  type ResponseSink,
  serverStream,
  unary,
} from "./service.ts";
import { ListenError } from "./listener.ts";
import { RpcError } from "./status.ts";
import { toLazyMessage } from "./testing/lazy-message.ts";
import { GRPC_HEADERS, grpcMessage, RawClient } from "./testing/raw-client.ts";
import { callUnary, openChat, openCount, startToyServer, Toy } from "./testing/toy-service.ts";
import { closeAfterTest } from "../../testing/close-after-test.ts";

const echo = unary(Toy.echo, (request) => request);

test("a unary handler can respond synchronously or asynchronously", async () => {
  const slow = unary({ ...Toy.echo, path: "/toy.Toy/Later" }, async (request) => {
    await Promise.resolve();
    return request;
  });
  const toy = await startToyServer([echo, slow]);
  assert.equal((await callUnary(toy.client, Toy.echo.path, "a")).response, "a");
  assert.equal((await callUnary(toy.client, "/toy.Toy/Later", "b")).response, "b");
  assert.equal((await callUnary(toy.client, Toy.echo.path, "")).response, "");
});

test("a unary call fails with the thrown status, or with Unknown for any other error", async () => {
  const toy = await startToyServer([
    unary(Toy.echo, (request) => {
      if (request === "status") throw new RpcError(5, "etcdserver: 100% ü not found");
      if (request === "later") return Promise.reject(new RpcError(9, "later"));
      if (request === "string") throw "bare" as unknown as Error;
      throw new Error("broken \ud800");
    }),
  ]);
  const table: [string, number, string][] = [
    ["status", 5, "etcdserver: 100% ü not found"],
    ["later", 9, "later"],
    ["string", 2, "bare"],
    ["other", 2, "broken \ufffd"],
  ];
  for (const [request, code, details] of table) {
    const result = await callUnary(toy.client, Toy.echo.path, request);
    assert.deepEqual([result.code, result.details], [code, details]);
  }
});

test("a unary call with a malformed message fails with Internal", async () => {
  const toy = await startToyServer([echo]);
  const result = await callUnary(toy.client, Toy.echo.path, Buffer.from([0xff]));
  assert.equal(result.code, GrpcCode.Internal);
  assert.equal(
    result.details,
    "grpc: error unmarshalling request: cannot parse invalid wire-format data",
  );
});

test("a unary request is accepted at the size limit and rejected above it", async () => {
  const toy = await startToyServer([echo], { receiveBytesMax: 1000 });
  assert.equal((await callUnary(toy.client, Toy.echo.path, "x".repeat(1000))).code, 0);
  const result = await callUnary(toy.client, Toy.echo.path, "x".repeat(1001));
  assert.equal(result.code, GrpcCode.ResourceExhausted);
  assert.equal(result.details, "grpc: received message larger than max (1001 vs. 1000)");
});

test("a call to an unknown method fails with Unimplemented", async () => {
  const toy = await startToyServer([echo]);
  const result = await callUnary(toy.client, "/toy.Toy/Nope", "");
  assert.equal(result.code, GrpcCode.Unimplemented);
});

test("a unary handler sees the call's metadata, peer, path and deadline", async () => {
  let seen: Pick<Call, "path" | "peer" | "isStream"> | undefined;
  const toy = await startToyServer([
    unary(Toy.echo, (request, call) => {
      const { path, peer, isStream } = call;
      seen = { path, peer, isStream };
      return `${request} ${call.get("hasleader")} ${call.get("nope")}`;
    }),
  ]);
  const result = await callUnary(toy.client, Toy.echo.path, "x", { hasleader: "true" });
  assert.equal(result.response, "x true undefined");
  assert.equal(seen?.path, Toy.echo.path);
  assert.match(seen.peer, /^127\.0\.0\.1:\d+$/);
  assert.equal(seen.isStream, false);
});

test("a unary handler is notified when the client cancels", async () => {
  const canceled = Promise.withResolvers<boolean>();
  const started = Promise.withResolvers<void>();
  const toy = await startToyServer([
    unary(Toy.echo, (_request, call) => {
      call.onCancel(() => canceled.resolve(call.signal.aborted && call.isCanceled));
      started.resolve();
      return new Promise<string>(() => undefined);
    }),
  ]);
  const request = toy.client.makeUnaryRequest(
    Toy.echo.path,
    (text: string) => Buffer.from(text),
    (bytes) => bytes.toString(),
    "x",
    () => undefined,
  );
  await started.promise;
  assert.equal(toy.server.openCalls, 1);
  request.cancel();
  assert.equal(await canceled.promise, true);
  assert.equal(toy.server.openCalls, 0);
});

test("interceptors run in order, can reject calls, and see each call end exactly once", async () => {
  const log: string[] = [];
  const first: Interceptor = {
    begin: (call) => void log.push(`start ${call.path}`),
    end: (_call, code, message) => void log.push(`end ${code} ${message}`),
  };
  const second: Interceptor = {
    begin(call) {
      if (call.get("reject") !== undefined) throw new RpcError(14, "no leader");
    },
    end: (_call, code) => void log.push(`second saw ${code}`),
  };
  const toy = await startToyServer([echo], { interceptors: [first, second] });
  await callUnary(toy.client, Toy.echo.path, "x");
  const rejected = await callUnary(toy.client, Toy.echo.path, "x", { reject: "1" });
  assert.deepEqual([rejected.code, rejected.details], [14, "no leader"]);
  const start = `start ${Toy.echo.path}`;
  assert.deepEqual(log, [start, "end 0 ", "second saw 0", start, "end 14 no leader"]);
});

test("an interceptor can reject a stream", async () => {
  const rejecting: Interceptor = {
    begin() {
      throw new RpcError(14, "no leader");
    },
  };
  const toy = await startToyServer(
    [bidi(Toy.chat, () => ({ onMessage: () => undefined, onEnd: () => undefined }))],
    { interceptors: [rejecting] },
  );
  const chat = openChat(toy.client, Toy.chat.path);
  const [error] = (await once(chat, "error")) as [{ code: number; details: string }];
  assert.deepEqual([error.code, error.details], [14, "no leader"]);
});

test("a server stream delivers messages in order, including pre-encoded ones, and then the status", async () => {
  const toy = await startToyServer([
    serverStream(Toy.count, (request, _call, sink) => {
      sink.write(`${request}1`);
      sink.writeEncoded(Buffer.from(`${request}2`));
      sink.write(`${request}3`);
      sink.end(new RpcError(11, "compacted"));
      assert.equal(sink.write("late"), false);
    }),
  ]);
  const stream = openCount(toy.client, Toy.count.path, "n");
  const got: string[] = [];
  stream.on("data", (text: string) => got.push(text));
  const [error] = (await once(stream, "error")) as [{ code: number; details: string }];
  assert.deepEqual(got, ["n1", "n2", "n3"]);
  assert.deepEqual([error.code, error.details], [11, "compacted"]);
});

test("lazy messages keep their order, and one that cannot be loaded resets the stream with Internal", async () => {
  const texts = ["a".repeat(100_000), "b", "c"];
  const received = Promise.withResolvers<void>();
  const toy = await startToyServer([
    serverStream(Toy.count, async (_request, _call, sink) => {
      for (const text of texts) sink.writeEncoded(toLazyMessage(Buffer.from(text)));
      sink.write("last");
      await received.promise;
      sink.writeEncoded(toLazyMessage(Buffer.alloc(100_000), 50_000));
    }),
  ]);
  const stream = openCount(toy.client, Toy.count.path, "n");
  const got: string[] = [];
  stream.on("data", (text: string) => got.push(text) > texts.length && received.resolve());
  const [error] = (await once(stream, "error")) as [{ code: number }];
  assert.deepEqual([got, error.code], [[...texts, "last"], GrpcCode.Internal]);
});

test("a server stream fails with its handler's error", async () => {
  const toy = await startToyServer([
    serverStream(Toy.count, () => Promise.reject(new Error("disk on fire"))),
  ]);
  const stream = openCount(toy.client, Toy.count.path, "");
  stream.resume();
  const [error] = (await once(stream, "error")) as [{ code: number; details: string }];
  assert.deepEqual([error.code, error.details], [2, "disk on fire"]);
});

test("a server stream applies backpressure at the high-water mark without losing messages", async () => {
  const total = 200;
  const chunk = "x".repeat(10_000);
  let bufferedMax = 0;
  let waits = 0;
  const produce = (sink: ResponseSink<string>): void => {
    let sent = 0;
    const pump = (): void => {
      while (sent < total) {
        sent += 1;
        const more = sink.write(chunk);
        bufferedMax = Math.max(bufferedMax, sink.bufferedBytes);
        if (!more) {
          waits += 1;
          return;
        }
      }
      sink.end();
    };
    sink.onDrain(pump);
    pump();
  };
  const toy = await startToyServer([serverStream(Toy.count, (_r, _c, sink) => produce(sink))], {
    sinkBytesMax: 50_000,
  });
  const stream = openCount(toy.client, Toy.count.path, "");
  let received = 0;
  stream.on("data", () => {
    received += 1;
  });
  await once(stream, "end");
  assert.equal(received, total);
  assert.ok(waits > 1, `${waits} waits`);
  assert.ok(bufferedMax <= 60_000, `${bufferedMax} bytes were buffered`);
});

test("a bidi stream delivers requests in order, one at a time", async () => {
  const seen: string[] = [];
  const toy = await startToyServer([
    bidi(Toy.chat, (_call, sink) => ({
      onMessage: async (request) => {
        seen.push(`begin ${request}`);
        await new Promise((resolve) => setImmediate(resolve));
        seen.push(`end ${request}`);
        sink.write(request);
      },
      onEnd: () => sink.end(),
    })),
  ]);
  const chat = openChat(toy.client, Toy.chat.path);
  const got: string[] = [];
  chat.on("data", (text: string) => got.push(text));
  for (const text of ["a", "b", "c"]) chat.write(text);
  chat.end();
  await once(chat, "end");
  assert.deepEqual(got, ["a", "b", "c"]);
  assert.deepEqual(seen, ["begin a", "end a", "begin b", "end b", "begin c", "end c"]);
});

test("a bidi stream respects the handler's concurrency, and calls onEnd last", async () => {
  const replies: Reply<void>[] = [];
  const notified = Promise.withResolvers<void>();
  let hasEnded = false;
  const toy = await startToyServer([
    bidi(Toy.chat, (_call, sink) => ({
      concurrency: 2,
      onMessage: () => {
        const reply = new Reply<void>();
        if (replies.push(reply) >= 2) notified.resolve();
        return reply;
      },
      onEnd: () => {
        hasEnded = true;
        sink.end();
      },
    })),
  ]);
  const chat = openChat(toy.client, Toy.chat.path);
  chat.resume();
  for (const text of ["a", "b", "c"]) chat.write(text);
  chat.end();
  await notified.promise;
  await callUnary(toy.client, "/toy.Toy/Nope", "");
  assert.equal(replies.length, 2);
  replies[1]!.resolve();
  assert.equal(replies.length, 3, "the next request is delivered synchronously");
  replies[0]!.resolve();
  assert.ok(!hasEnded);
  replies[2]!.resolve();
  assert.ok(hasEnded);
  await once(chat, "end");
});

test("a bidi stream drains a long queue of requests that complete immediately", async () => {
  const total = 10_000;
  let count = 0;
  const first = new Reply<void>();
  const toy = await startToyServer([
    bidi(Toy.chat, (_call, sink) => ({
      onMessage: () => {
        count += 1;
        if (count === 1) return first;
        const reply = new Reply<void>();
        reply.resolve();
        return reply;
      },
      onEnd: () => {
        sink.write(String(count));
        sink.end();
      },
    })),
  ]);
  const client = await RawClient.open(toy.port);
  const message = grpcMessage("");
  client.headers(1, { ...GRPC_HEADERS, ":path": Toy.chat.path });
  const messages = Array.from({ length: total / 5 }, () => message);
  // These fit in the stream's window, so all of them queue behind the first.
  for (let part = 0; part < 5; part++) client.data(1, Buffer.concat(messages), part === 4);
  await client.roundTrip();
  assert.equal(count, 1);
  first.resolve();
  assert.equal((await client.waitForTrailers(1))["grpc-status"], "0");
  assert.equal(count, total);
});

test("a bidi stream is canceled when a request is malformed or the handler throws", async () => {
  let canceled = 0;
  const toy = await startToyServer([
    bidi(Toy.chat, (call) => {
      call.onCancel(() => (canceled += 1));
      return {
        onMessage: () => {
          throw new RpcError(3, "bad request");
        },
        onEnd: () => undefined,
      };
    }),
  ]);
  const table: [string | Buffer, number, string][] = [
    [
      Buffer.from([0xff]),
      13,
      "grpc: failed to unmarshal the received message: cannot parse invalid wire-format data",
    ],
    ["x", 3, "bad request"],
    ["x".repeat(65 * 1024), 8, "grpc: received message larger than max (66560 vs. 65536)"],
  ];
  for (const [request, code, details] of table) {
    const chat = openChat(toy.client, Toy.chat.path);
    chat.resume();
    chat.write(request);
    const [error] = (await once(chat, "error")) as [{ code: number; details: string }];
    assert.deepEqual([error.code, error.details], [code, details]);
  }
  assert.equal(canceled, table.length);
});

test("a bidi handler is notified when the client cancels", async () => {
  const canceled = Promise.withResolvers<void>();
  const toy = await startToyServer([
    bidi(Toy.chat, (call) => {
      call.onCancel(canceled.resolve);
      call.sendInitialMetadata();
      return { onMessage: () => undefined, onEnd: () => undefined };
    }),
  ]);
  const chat = openChat(toy.client, Toy.chat.path);
  chat.on("error", () => undefined);
  await once(chat, "metadata");
  chat.cancel();
  await canceled.promise;
});

test("stop() ends open streams with the stop status and waits for unary calls", async () => {
  const release = Promise.withResolvers<string>();
  const started = Promise.withResolvers<void>();
  const toy = await startToyServer([
    unary(Toy.echo, () => {
      started.resolve();
      return release.promise;
    }),
    bidi(Toy.chat, (call) => {
      call.sendInitialMetadata();
      return { onMessage: () => undefined, onEnd: () => undefined };
    }),
  ]);
  const chat = openChat(toy.client, Toy.chat.path);
  chat.resume();
  const ended = once(chat, "error");
  await once(chat, "metadata");
  const result = callUnary(toy.client, Toy.echo.path, "x");
  await started.promise;
  const stopped = toy.server.stop(60_000);
  const [error] = (await ended) as [{ code: number; details: string }];
  assert.deepEqual([error.code, error.details], [14, "server stopped"]);
  release.resolve("done");
  assert.equal((await result).response, "done");
  toy.client.close();
  await stopped;
});

test("stop() aborts the remaining calls after the grace period", async () => {
  const started = Promise.withResolvers<void>();
  const toy = await startToyServer([
    unary(Toy.echo, () => {
      started.resolve();
      return new Promise<string>(() => undefined);
    }),
  ]);
  const result = callUnary(toy.client, Toy.echo.path, "x");
  await started.promise;
  await toy.server.stop(1);
  assert.equal((await result).code, GrpcCode.Unavailable);
  assert.equal(toy.server.openCalls, 0);
  toy.client.close();
});

test("listen() reports the address that is in use", async () => {
  const other = createServer();
  closeAfterTest(() => other.close());
  other.listen(0, "127.0.0.1");
  await once(other, "listening");
  const { port } = other.address() as AddressInfo;
  const toy = await startToyServer([echo]);
  const address = {
    url: `http://127.0.0.1:${port}`,
    hostname: "localhost",
    port,
    socketPath: "",
  };
  await assert.rejects(toy.server.listen(address), (error) => {
    assert.ok(error instanceof ListenError);
    assert.equal(error.code, "EADDRINUSE");
    assert.equal(error.message, `listen tcp localhost:${port}: bind: address already in use`);
    return true;
  });
});

test("the server listens on unix sockets alongside TCP", async () => {
  const directory = mkdtempSync(join(tmpdir(), "kvorum-"));
  const socketPath = join(directory, "s");
  const toy = await startToyServer([echo]);
  const listener = await toy.server.listen({ url: "unix", hostname: "", port: 0, socketPath });
  assert.equal(listener.port, 0);
  const client = new Client(`unix:${socketPath}`, credentials.createInsecure());
  closeAfterTest(() => client.close());
  assert.equal((await callUnary(client, Toy.echo.path, "u")).response, "u");
  await toy.close();
  rmSync(directory, { recursive: true });
});

test("listen() replaces the socket file of a dead process, but not of a live one", async () => {
  const directory = mkdtempSync(join(tmpdir(), "kvorum-"));
  const socketPath = join(directory, "s");
  const removed: string[] = [];
  const removeSocket = (path: string): Promise<void> => {
    removed.push(path);
    rmSync(path);
    return Promise.resolve();
  };
  const address = { url: "unix", hostname: "", port: 0, socketPath, removeSocket };
  const script = `require("net").createServer().listen(${JSON.stringify(socketPath)}, () => process.kill(process.pid, "SIGKILL"))`;
  spawnSync(process.execPath, ["-e", script]);
  const toy = await startToyServer([echo]);
  await toy.server.listen(address);
  assert.deepEqual(removed, [socketPath]);
  const other = await startToyServer([echo]);
  await assert.rejects(other.server.listen(address), { code: "EADDRINUSE" });
  assert.deepEqual(removed, [socketPath]);
  await other.close();
  await toy.close();
  rmSync(directory, { recursive: true });
});

test("a client that disconnected before it was served does not block shutdown", async () => {
  const toy = await startToyServer([echo]);
  const closedSocket = new Socket();
  closedSocket.destroy();
  await once(closedSocket, "close");
  toy.server.accept(closedSocket);
  await toy.close();
});

test("the server survives a connection that does not speak HTTP/2", async () => {
  const toy = await startToyServer([echo]);
  const { connect } = await import("node:net");
  const socket = connect(toy.port, "127.0.0.1");
  socket.on("error", () => undefined);
  socket.write("GET / HTTP/1.1\r\n\r\n");
  socket.resume();
  await once(socket, "close");
  assert.equal((await callUnary(toy.client, Toy.echo.path, "a")).response, "a");
});
