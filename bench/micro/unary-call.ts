/** Benchmarks a unary call through the transport, from request bytes to response bytes. */
import { Duplex } from "node:stream";
import type { Socket } from "node:net";
import { nodeClock } from "../../packages/server/src/env/node-env.ts";
import {
  encodeFrame,
  encodeSettings,
  encodeWindowUpdate,
  Flag,
  FrameType,
  PREFACE,
} from "../../packages/server/src/rpc/http2/frames.ts";
import { HpackEncoder, OutgoingField } from "../../packages/server/src/rpc/http2/hpack/encoder.ts";
import { Setting } from "../../packages/server/src/rpc/http2/settings.ts";
import { RpcServer } from "../../packages/server/src/rpc/server.ts";
import { unary } from "../../packages/server/src/rpc/service.ts";
import { RpcError, StatusCode } from "../../packages/server/src/rpc/status.ts";

const WINDOW = 2 ** 30;
const CALLS_A_WINDOW = 100_000;
const STREAM_ID_AT = 5;
const FRAME_HEADER_BYTES = 9;

const bytes = {
  decode: (message: Uint8Array) => message,
  encode: (message: Uint8Array) => message,
};
const echo = {
  path: "/bench.Bench/Echo",
  requestType: bytes,
  responseType: bytes,
  requestStream: false,
  responseStream: false,
};

/** A socket that discards all written data immediately. */
class Wire extends Duplex {
  constructor() {
    super({ writableHighWaterMark: WINDOW });
  }

  override _read(): void {
    return undefined;
  }

  override _write(_chunk: Buffer, _encoding: string, done: () => void): void {
    done();
  }
}

function connect(): Wire {
  const server = new RpcServer({
    clock: nodeClock,
    methods: [unary(echo, (request) => request)],
    interceptors: [],
    receiveBytesMax: 1024,
    concurrentStreamsMax: 0,
    keepaliveIntervalMs: 0,
    keepaliveTimeoutMs: 0,
    stopStatus: new RpcError(StatusCode.Unavailable, "stopped"),
  });
  const wire = new Wire();
  server.accept(wire as unknown as Socket);
  const settings = encodeSettings([[Setting.INITIAL_WINDOW_SIZE, WINDOW]]);
  wire.emit("data", Buffer.concat([PREFACE, settings, encodeWindowUpdate(0, WINDOW)]));
  return wire;
}

function requestHead(): Buffer {
  const headers = {
    ":method": "POST",
    ":scheme": "http",
    ":path": echo.path,
    ":authority": "localhost",
    "content-type": "application/grpc",
    te: "trailers",
  };
  const fields = Object.entries(headers).map(([name, value]) => new OutgoingField(name, value));
  const encoder = new HpackEncoder();
  const block = Buffer.alloc(encoder.bound(fields));
  return block.subarray(0, encoder.write(block, 0, fields));
}

/** Returns a function that makes one call whenever it runs, always on the same connection. */
export function unaryCalls(messageBytes: number): () => void {
  const message = Buffer.alloc(5 + messageBytes, 7);
  message.writeUIntBE(messageBytes, 0, 5);
  const head = requestHead();
  const request = Buffer.concat([
    encodeFrame(FrameType.HEADERS, Flag.END_HEADERS, 1, head),
    encodeFrame(FrameType.DATA, Flag.END_STREAM, 1, message),
  ]);
  const dataAt = FRAME_HEADER_BYTES + head.length;
  const wire = connect();
  let calls = 0;
  return () => {
    const id = 2 * calls++ + 1;
    request.writeUInt32BE(id, STREAM_ID_AT);
    request.writeUInt32BE(id, dataAt + STREAM_ID_AT);
    wire.emit("data", request);
    if (calls % CALLS_A_WINDOW !== 0) return;
    if (wire.writableEnded) throw new Error("the server has closed the connection");
    wire.emit("data", encodeWindowUpdate(0, CALLS_A_WINDOW * message.length));
  };
}
