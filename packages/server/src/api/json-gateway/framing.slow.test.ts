import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { test } from "node:test";
import {
  Event,
  GrpcCode,
  KeyValue,
  KV,
  Maintenance,
  RangeResponse,
  SnapshotResponse,
  Watch,
  WatchResponse,
} from "@kvorum/proto";
import { nodeClock } from "../../base/env/node-env.ts";
import { createHttp1Server } from "../../transport/rpc/http1-server.ts";
import { listen } from "../../transport/rpc/listener.ts";
import { bidi, serverStream, unary } from "../../transport/rpc/service.ts";
import { RpcError } from "../../transport/rpc/status.ts";
import { toLazyMessage } from "../../transport/rpc/testing/lazy-message.ts";
import { sendRaw, splitChunks, splitFrames } from "../../transport/rpc/testing/read-framing.ts";
import { closeAfterTest } from "../../testing/close-after-test.ts";
import { Gateway } from "./gateway.ts";

const [TEXT, CLOSE, PING, PONG] = [0x81, 0x88, 0x89, 0x8a];
const SIZES = [1, 1, 5000, 20_000, 30_000, 100_000, 1_200_000, 1];
/** Exceeds the kernel's buffers, so that the frame is still in progress when the client reacts to its start. */
const BLOB = Buffer.alloc(24 * 1024 * 1024);

const toKv = (bytes: number): KeyValue => KeyValue.create({ value: Buffer.alloc(bytes, "v") });
const toKvJson = (bytes: number): object => ({ value: btoa("v".repeat(bytes)) });
const WATCH_MESSAGES = [
  ...SIZES.flatMap((bytes) => {
    const result = { cancel_reason: "é", events: [{ kv: toKvJson(bytes) }] };
    return [{ result }, { result }];
  }),
  { error: { code: GrpcCode.Aborted, message: "é" } },
];

/** Range responds with a value of `limit` bytes. Watch sends each size from memory and lazily, and then fails. */
const METHODS = [
  unary(KV.range, ({ limit }) => RangeResponse.create({ kvs: [toKv(limit)] })),
  bidi(Watch.watch, (_call, sink) => ({
    onMessage() {
      for (const bytes of SIZES) {
        const events = [Event.create({ kv: toKv(bytes) })];
        const response = WatchResponse.create({ cancelReason: "é", events });
        sink.write(response);
        sink.writeEncoded(toLazyMessage(WatchResponse.encode(response)));
      }
      sink.end(new RpcError(GrpcCode.Aborted, "é"));
    },
    onEnd: () => undefined,
  })),
  serverStream(Maintenance.snapshot, (_request, _call, sink) => {
    sink.write(SnapshotResponse.create({ blob: BLOB }));
  }),
];

async function startGateway(): Promise<number> {
  const gateway = new Gateway({
    methods: METHODS,
    interceptors: [],
    errorToStatus: (error) => RpcError.from(error),
    stopStatus: new RpcError(GrpcCode.Unavailable, "stopped"),
    clock: nodeClock,
    receiveBytesMax: 1000,
    usesCertificates: () => false,
  });
  const server = createHttp1Server((...call) => gateway.serve(call[0].url!, ...call), {
    clock: nodeClock,
  });
  const address = { url: "", hostname: "127.0.0.1", port: 0, socketPath: "" };
  const listener = await listen(address, (socket) => server.emit("connection", socket));
  closeAfterTest(() => {
    server.close();
    return listener.close();
  });
  return listener.port;
}

function post(port: number, path: string, body: string, version = "1.1") {
  const headers = `host: a\r\nconnection: close\r\ncontent-length: ${body.length}`;
  return sendRaw(port, `POST /v3/${path} HTTP/${version}\r\n${headers}\r\n\r\n${body}`);
}

function sendFrame(socket: Socket, head: number, payload: string): void {
  socket.write(Buffer.of(head, 0x80 + payload.length, 0, 0, 0, 0, ...Buffer.from(payload)));
}

async function openWebSocket(port: number, path: string, request: string): Promise<Socket> {
  const socket = connect(port, "127.0.0.1");
  closeAfterTest(() => void socket.destroy());
  socket.write(
    `GET /v3/${path} HTTP/1.1\r\nhost: a\r\nconnection: upgrade\r\nupgrade: websocket\r\n` +
      `sec-websocket-version: 13\r\nsec-websocket-key: ${btoa("k".repeat(16))}\r\n\r\n`,
  );
  await once(socket, "data");
  sendFrame(socket, TEXT, request);
  return socket;
}

/** Returns what arrives until it ends with `suffix`, or until the connection closes. */
async function readUntil(socket: Socket, suffix: string): Promise<Buffer> {
  const pieces: Buffer[] = [];
  for await (const piece of socket) {
    pieces.push(piece as Buffer);
    if (Buffer.concat(pieces.slice(-2)).toString("latin1").endsWith(suffix)) break;
  }
  return Buffer.concat(pieces);
}

const NORMAL_CLOSURE = "\x88\x02\x03\xe8";

test("a unary response has a Content-Length if it is short, and is otherwise one chunk", async () => {
  const port = await startGateway();
  for (const limit of SIZES) {
    const expected = JSON.stringify({ kvs: [toKvJson(limit)] });
    const [head, body] = await post(port, "kv/range", JSON.stringify({ limit }));
    assert.equal(/content-length/i.test(head), limit === 1);
    assert.deepEqual(limit === 1 ? [String(body)] : splitChunks(body), [expected]);
    const [, unchunked] = await post(port, "kv/range", JSON.stringify({ limit }), "1.0");
    assert.equal(String(unchunked), expected);
  }
});

test("each message of a stream is one chunk with its newline, and so is an error", async () => {
  const port = await startGateway();
  const lines = WATCH_MESSAGES.map((message) => `${JSON.stringify(message)}\n`);
  assert.deepEqual(splitChunks((await post(port, "watch", "{}"))[1]), lines);
  assert.equal(String((await post(port, "watch", "{}", "1.0"))[1]), lines.join(""));
});

test("a malformed request for a server stream gets the error of a unary call", async () => {
  const [, body] = await post(await startGateway(), "maintenance/snapshot", "{x");
  assert.match(String(body), /^{"code":3,"message":".*"}$/);
});

test("each message on a WebSocket is one frame without a newline", async () => {
  const port = await startGateway();
  const read = async (path: string, request: string): Promise<unknown[]> => {
    const socket = await openWebSocket(port, path, request);
    return splitFrames(await readUntil(socket, NORMAL_CLOSURE)).slice(0, -1);
  };
  const frames = WATCH_MESSAGES.map((message) => [TEXT, JSON.stringify(message)]);
  assert.deepEqual(await read("watch", "{}"), frames);
  for (const limit of SIZES) {
    const expected = JSON.stringify({ kvs: [toKvJson(limit)] });
    assert.deepEqual(await read("kv/range", JSON.stringify({ limit })), [[TEXT, expected]]);
  }
});

test("neither a pong nor a close frame is written into a long frame", async () => {
  const port = await startGateway();
  const expected = JSON.stringify({ result: { blob: BLOB.toString("base64") } });
  const interrupt = async (head: number, payload: string, suffix: string): Promise<Buffer> => {
    const socket = await openWebSocket(port, "maintenance/snapshot", "{}");
    await once(socket, "readable");
    sendFrame(socket, head, payload);
    return readUntil(socket, suffix);
  };
  const [message, pong] = splitFrames(await interrupt(PING, "ping", "ping"));
  assert.ok(message?.[1] === expected);
  assert.deepEqual(pong, [PONG, "ping"]);
  const truncated = await interrupt(CLOSE, "", "never");
  assert.ok(expected.startsWith(truncated.toString("latin1", 10)));
});

test("text after a single request is ignored only if it can hold no field", async () => {
  const port = await startGateway();
  for (const [rest, status] of [
    ["}", 200],
    ["\0", 200],
    ["];\n", 200],
    ["{}", 400],
    [',"limit":2}', 400],
  ] as const) {
    const [head] = await post(port, "kv/range", `{"limit":1}${rest}`);
    assert.equal(head.split(" ")[1], String(status), rest);
  }
});
