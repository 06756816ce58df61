/** The client's side of a gRPC connection in simulated time: HTTP/2 streams, flow control and message framing. */
import { GrpcCode } from "@kvorum/proto";
import { Http2Code } from "../../../transport/rpc/http2/error-codes.ts";
import { type FrameInfo, FrameReader } from "../../../transport/rpc/http2/frame-reader.ts";
import {
  encodeFrame,
  encodeRstStream,
  encodeSettings,
  encodeWindowUpdate,
  Flag,
  FrameType,
  PREFACE,
  SETTINGS_ACK,
  WINDOW_BYTES_MAX,
} from "../../../transport/rpc/http2/frames.ts";
import { HpackDecoder } from "../../../transport/rpc/http2/hpack/decoder.ts";
import { HpackEncoder, OutgoingField } from "../../../transport/rpc/http2/hpack/encoder.ts";
import { FRAME_BYTES_MAX, HEADER_TABLE_BYTES_MAX } from "../../../transport/rpc/http2/limits.ts";
import { Setting } from "../../../transport/rpc/http2/settings.ts";
import { PREFIX_BYTES } from "../../../transport/rpc/message-reader.ts";
import { RpcError } from "../../../transport/rpc/status.ts";
import type { SimClock } from "../sim-clock.ts";
import type { SimSocket } from "./sim-socket.ts";

/** How a client reads each of its streams. */
export interface Reading {
  readonly windowBytes: number;
  /** 0 for a client that has stopped reading. */
  readonly bytesPerSecond: number;
}

export interface StreamListener {
  readonly onMessage: (bytes: Buffer) => void;
  /** Called once, without an error if the status is OK. */
  readonly onEnd: (error: RpcError | undefined) => void;
}

export interface GrpcStream {
  send(message: Uint8Array, isLast: boolean): void;
  /** Does not call the listener. */
  cancel(): void;
}

export const CONNECTION_LOST: RpcError = new RpcError(GrpcCode.Unavailable, "connection closed");
/** The server has not processed the call, so any client may repeat it. */
export const STREAM_REFUSED: RpcError = new RpcError(GrpcCode.Unavailable, "REFUSED_STREAM");

const DEFAULT_WINDOW_BYTES = 65_535;
const SETTING_BYTES = 6;

interface Stream {
  readonly id: number;
  readonly listener: StreamListener;
  readonly unsent: { bytes: Buffer; readonly isLast: boolean }[];
  /** The send window, less the initial one. */
  credit: number;
  /** The parts of the next message. */
  parts: Buffer[];
  partBytes: number;
  unacknowledgedBytes: number;
  /** The time at which the client will have read all that has arrived. */
  readUntilMs: number;
}

export class GrpcConnection {
  /** True once the server's settings have arrived. */
  wasReady = false;
  /** True once the server has closed the connection, or has asked the client to leave. */
  isClosing = false;
  readonly #socket: SimSocket;
  readonly #clock: SimClock;
  readonly #reading: Reading;
  readonly #encoder = new HpackEncoder();
  readonly #decoder = new HpackDecoder(HEADER_TABLE_BYTES_MAX);
  readonly #streams = new Map<number, Stream>();
  readonly #sending = new Set<Stream>();
  #nextId = 1;
  #sendWindow = DEFAULT_WINDOW_BYTES;
  #initialSendWindow = DEFAULT_WINDOW_BYTES;

  constructor(socket: SimSocket, clock: SimClock, reading: Reading) {
    this.#socket = socket;
    this.#clock = clock;
    this.#reading = reading;
    const reader = new FrameReader(
      { onFrame: (info, bytes, start, end) => this.#onFrame(info, bytes.subarray(start, end)) },
      FRAME_BYTES_MAX,
    );
    socket.on("data", (chunk: Buffer) => reader.push(chunk));
    socket.on("close", () => this.#leave(0, CONNECTION_LOST));
    socket.write(PREFACE);
    socket.write(encodeSettings([[Setting.INITIAL_WINDOW_SIZE, reading.windowBytes]]));
    // No run transfers this much, so the connection's window needs no further update.
    socket.write(encodeWindowUpdate(0, WINDOW_BYTES_MAX - DEFAULT_WINDOW_BYTES));
  }

  get isReady(): boolean {
    return this.wasReady && !this.isClosing;
  }

  open(path: string, metadata: Record<string, string>, listener: StreamListener): GrpcStream {
    const id = this.#nextId;
    this.#nextId += 2;
    const progress = { credit: 0, partBytes: 0, unacknowledgedBytes: 0, readUntilMs: 0 };
    const stream: Stream = { id, listener, unsent: [], parts: [], ...progress };
    this.#streams.set(id, stream);
    const head = { ":method": "POST", ":scheme": "http", ":path": path, ":authority": "member" };
    const headers = { ...head, "content-type": "application/grpc", te: "trailers", ...metadata };
    const fields = Object.entries(headers).map(([name, value]) => new OutgoingField(name, value));
    const block = Buffer.alloc(this.#encoder.maxEncodedBytes(fields));
    const encoded = block.subarray(0, this.#encoder.write(block, 0, fields));
    this.#socket.write(encodeFrame(FrameType.HEADERS, Flag.END_HEADERS, id, encoded));
    return {
      send: (message, isLast) => {
        if (!this.#streams.has(id)) return;
        const bytes = Buffer.concat([Buffer.alloc(PREFIX_BYTES), message]);
        bytes.writeUInt32BE(message.length, 1);
        stream.unsent.push({ bytes, isLast });
        this.#sending.add(stream);
        this.#send(stream);
      },
      cancel: () => {
        if (this.#remove(stream)) this.#socket.write(encodeRstStream(id, Http2Code.CANCEL));
      },
    };
  }

  close(): void {
    this.#leave(0, CONNECTION_LOST);
    this.#socket.destroy();
  }

  #send(stream: Stream): void {
    for (let next = stream.unsent[0]; next !== undefined; next = stream.unsent[0]) {
      const window = Math.min(this.#sendWindow, this.#initialSendWindow + stream.credit);
      if (window <= 0) return;
      const part = next.bytes.subarray(0, Math.min(window, FRAME_BYTES_MAX));
      next.bytes = next.bytes.subarray(part.length);
      if (next.bytes.length === 0) stream.unsent.shift();
      this.#sendWindow -= part.length;
      stream.credit -= part.length;
      const flags = next.isLast && next.bytes.length === 0 ? Flag.END_STREAM : 0;
      this.#socket.write(encodeFrame(FrameType.DATA, flags, stream.id, part));
    }
    this.#sending.delete(stream);
  }

  #onFrame({ type, flags, streamId }: FrameInfo, payload: Buffer): void {
    const stream = this.#streams.get(streamId);
    if (type === FrameType.HEADERS) this.#onHeaders(stream, payload);
    else if (type === FrameType.GOAWAY) this.#leave(payload.readUInt32BE(0), STREAM_REFUSED);
    else if (type === FrameType.SETTINGS && flags !== Flag.ACK) this.#onSettings(payload);
    else if (type === FrameType.PING && flags !== Flag.ACK) {
      this.#socket.write(encodeFrame(FrameType.PING, Flag.ACK, 0, payload));
    } else if (type === FrameType.WINDOW_UPDATE) {
      if (streamId === 0) this.#sendWindow += payload.readUInt32BE(0);
      else if (stream !== undefined) stream.credit += payload.readUInt32BE(0);
      for (const each of this.#sending) this.#send(each);
    } else if (type === FrameType.DATA && stream !== undefined) {
      this.#read(stream, payload.length, () => this.#onData(stream, payload));
    } else if (type === FrameType.RST_STREAM && stream !== undefined) {
      const code = payload.readUInt32BE(0);
      if (code === Http2Code.REFUSED_STREAM) this.#end(stream, STREAM_REFUSED);
      else if (code !== Http2Code.NO_ERROR) this.#end(stream, toResetError(code));
    }
  }

  #onSettings(payload: Buffer): void {
    for (let offset = 0; offset < payload.length; offset += SETTING_BYTES) {
      if (payload.readUInt16BE(offset) !== Setting.INITIAL_WINDOW_SIZE) continue;
      this.#initialSendWindow = payload.readUInt32BE(offset + 2);
    }
    this.#socket.write(SETTINGS_ACK);
    this.wasReady = true;
  }

  /** The block of a closed stream must be decoded too, because it may change the table. */
  #onHeaders(stream: Stream | undefined, block: Buffer): void {
    const fields = new Map<string, string>();
    this.#decoder.decode(block, 0, block.length, {
      add: ({ name, value }) => void fields.set(name, value),
    });
    if (stream === undefined || !fields.has("grpc-status")) return;
    const code = Number(fields.get("grpc-status"));
    const message = decodeURIComponent(fields.get("grpc-message") ?? "");
    const error = code === GrpcCode.OK ? undefined : new RpcError(code, message);
    this.#read(stream, 0, () => this.#end(stream, error));
  }

  /** Calls `onRead` once the client has read this many further bytes of the stream. */
  #read(stream: Stream, bytes: number, onRead: () => void): void {
    const { bytesPerSecond } = this.#reading;
    if (bytesPerSecond === Infinity) return onRead();
    if (bytesPerSecond === 0) return;
    const nowMs = this.#clock.monotonicMs();
    // Every step takes some time, so that rounding cannot reorder the timers.
    stream.readUntilMs =
      Math.max(stream.readUntilMs, nowMs) + Math.max(1e-3, (1000 * bytes) / bytesPerSecond);
    this.#clock.setTimer(stream.readUntilMs - nowMs, onRead);
  }

  #onData(stream: Stream, payload: Buffer): void {
    if (!this.#streams.has(stream.id)) return;
    stream.unacknowledgedBytes += payload.length;
    if (stream.unacknowledgedBytes >= this.#reading.windowBytes / 4) {
      this.#socket.write(encodeWindowUpdate(stream.id, stream.unacknowledgedBytes));
      stream.unacknowledgedBytes = 0;
    }
    stream.parts.push(payload);
    stream.partBytes += payload.length;
    while (stream.partBytes >= PREFIX_BYTES && this.#streams.has(stream.id)) {
      if (stream.parts[0]!.length < PREFIX_BYTES) stream.parts = [Buffer.concat(stream.parts)];
      const end = PREFIX_BYTES + stream.parts[0]!.readUInt32BE(1);
      if (stream.partBytes < end) return;
      const bytes = stream.parts.length === 1 ? stream.parts[0]! : Buffer.concat(stream.parts);
      stream.parts = end < bytes.length ? [bytes.subarray(end)] : [];
      stream.partBytes -= end;
      stream.listener.onMessage(bytes.subarray(PREFIX_BYTES, end));
    }
  }

  #leave(lastStreamId: number, error: RpcError): void {
    this.isClosing = true;
    for (const stream of [...this.#streams.values()]) {
      if (stream.id > lastStreamId) this.#end(stream, error);
    }
  }

  #end(stream: Stream, error: RpcError | undefined): void {
    if (this.#remove(stream)) stream.listener.onEnd(error);
  }

  #remove(stream: Stream): boolean {
    this.#sending.delete(stream);
    return this.#streams.delete(stream.id);
  }
}

/** Has the code and the message of grpc-go. */
function toResetError(code: number): RpcError {
  const name = Object.entries(Http2Code).find(([, value]) => value === code)?.[0] ?? code;
  return new RpcError(
    code === Http2Code.ENHANCE_YOUR_CALM ? GrpcCode.ResourceExhausted : GrpcCode.Internal,
    `stream terminated by RST_STREAM with error code: ${name}`,
  );
}
