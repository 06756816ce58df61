/**
 * Carries one call of the gateway over a WebSocket, like etcd's grpc-websocket-proxy: the client's messages form the
 * request body, and each line of the response body is a text message in a single frame.
 */
import { EventEmitter } from "node:events";
import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import { unpooled } from "@kvorum/proto";
import { WebSocket, WebSocketServer } from "ws";
import { waitForDrain } from "../../base/lib/sliced-text.ts";
import { trackRequestBytes } from "../../transport/rpc/memory/http1-memory.ts";
import type { ResponseWriter } from "../../transport/rpc/http1-response.ts";
import { CLOSE_TIMEOUT_MS } from "../../transport/rpc/http2/limits.ts";

const BEARER = "Bearer";
const NORMAL_CLOSURE = 1000;
/** The first byte of a text frame that completes its message. */
const FINAL_TEXT_FRAME = 0x81;
/** The size of a client's ping or pong without its payload. */
const CONTROL_HEADER_BYTES = 6;
/** A large message is handed on in pieces, so that splitting it can be sliced. */
const PIECE_BYTES = 64 * 1024;
/** Above this, a client must read its responses before more of its requests are served. */
const UNSENT_BYTES_MAX = 1024 * 1024;

/** The library writes only whole frames, so a long frame bypasses it, and must not be interrupted by one of its own. */
class SharedWebSocket extends WebSocket {
  /** The bytes that the frame in progress still lacks. */
  unwrittenBytes = 0;

  /** The library also calls this, in response to a close frame or a protocol error. */
  override close(code?: number, reason?: string | Buffer): void {
    if (this.unwrittenBytes > 0) this.terminate();
    else super.close(code, reason);
  }
}

/** Encodes the length in as few bytes as possible, which RFC 6455, section 5.2, requires. */
function encodeFrameHeader(bytes: number): Buffer {
  if (bytes < 126) return Buffer.of(FINAL_TEXT_FRAME, bytes);
  if (bytes < 65_536) return Buffer.of(FINAL_TEXT_FRAME, 126, bytes >> 8, bytes & 255);
  const header = Buffer.concat([Buffer.of(FINAL_TEXT_FRAME, 127)], 10);
  header.writeBigUInt64BE(BigInt(bytes), 2);
  return header;
}

/** Completes the handshake and calls `onOpen`. An invalid handshake gets an HTTP error instead. */
export function acceptWebSocket(
  request: IncomingMessage,
  messageBytesMax: number,
  onOpen: (channel: WebSocketChannel) => void,
): void {
  const { socket, headers } = request;
  const { timeout = 0 } = socket;
  const options = {
    WebSocket: SharedWebSocket,
    noServer: true,
    clientTracking: false,
    maxPayload: messageBytesMax,
    closeTimeout: CLOSE_TIMEOUT_MS,
    // One message or ping per event-loop iteration, so that a flood of small ones cannot stall the member.
    allowSynchronousEvents: false,
    autoPong: false,
    handleProtocols: (offered: Set<string>) => offered.has(BEARER) && BEARER,
  };
  const token = findToken(request);
  if (token !== undefined) headers.authorization = `${BEARER} ${token}`;
  new WebSocketServer<typeof SharedWebSocket>(options).handleUpgrade(
    request,
    socket,
    Buffer.alloc(0),
    (webSocket) => {
      // The library clears the timeout that detects a client that does not read.
      socket.setTimeout(timeout);
      onOpen(new WebSocketChannel(webSocket, socket));
    },
  );
}

/** A browser cannot set the Authorization header. As in etcd, a cookie takes precedence over the subprotocols. */
function findToken({ headers }: IncomingMessage): string | undefined {
  return (
    /(?:^|;)\s*token="?([^";\s]+)/.exec(headers.cookie ?? "")?.[1] ??
    /(?:^|,)\s*Bearer\s*,\s*([^,\s]+)/.exec(headers["sec-websocket-protocol"] ?? "")?.[1]
  );
}

export class WebSocketChannel extends EventEmitter implements ResponseWriter {
  readonly socket: Socket;
  /** There is no HTTP status to send. A client learns of an error from the last message. */
  readonly headersSent = true;
  readonly #webSocket: SharedWebSocket;
  /** Undefined once the call needs no more messages. */
  #unread: Buffer[] | undefined = [];
  #unreadBytes = 0;
  /** The bytes received since the last complete message. Its successor's fragments may retain all of them. */
  #receivedBytes = 0;
  /** The part of `#receivedBytes` that belongs to pings and pongs. */
  #controlBytes = 0;
  #wakeReader: (() => void) | undefined = undefined;
  /** The latest ping that arrived during a frame. Earlier ones need no pong (RFC 6455, section 5.5.3). */
  #unansweredPing: Buffer | undefined = undefined;
  #isClosed = false;

  constructor(webSocket: SharedWebSocket, socket: Socket) {
    super();
    this.socket = socket;
    this.#webSocket = webSocket;
    socket.on("drain", () => this.emit("drain"));
    socket.on("data", (chunk: Buffer) => {
      this.#receivedBytes += chunk.length;
      this.#trackMemory();
    });
    webSocket.on("message", (message: Buffer) => this.#onMessage(message));
    webSocket.on("pong", (payload) => this.#onControlFrame(payload));
    webSocket.on("ping", (payload) => {
      this.#onControlFrame(payload);
      if (webSocket.unwrittenBytes > 0) this.#unansweredPing = unpooled(payload);
      // Pongs would accumulate without limit for a client that does not read.
      else if (!this.writableNeedDrain) webSocket.pong(payload);
    });
    // After a protocol error, the library closes the connection with the matching code.
    webSocket.on("error", () => this.#onClose());
    webSocket.on("close", () => this.#onClose());
  }

  get destroyed(): boolean {
    return this.#isClosed;
  }

  get writableLength(): number {
    return this.socket.writableLength;
  }

  get writableNeedDrain(): boolean {
    return this.socket.writableNeedDrain || this.#webSocket.readyState !== this.#webSocket.OPEN;
  }

  /** Yields the request body. Throws when the connection closes, because a WebSocket cannot be half-closed. */
  async *read(): AsyncGenerator<Buffer> {
    for (;;) {
      if (this.writableLength > UNSENT_BYTES_MAX) await waitForDrain(this);
      if (this.#isClosed || this.#unread === undefined) throw new Error("the WebSocket is closed");
      const message = this.#unread.shift();
      if (message === undefined) {
        this.#webSocket.resume();
        await new Promise<void>((resolve) => (this.#wakeReader = resolve));
        continue;
      }
      // Copied, because a few bytes of an incomplete request would otherwise retain the buffer that they arrived in.
      for (let start = 0; start < message.length; start += PIECE_BYTES) {
        yield unpooled(message.subarray(start, start + PIECE_BYTES));
      }
      this.#unreadBytes -= message.length;
      this.#trackMemory();
    }
  }

  /** Discards further messages, but keeps reading, so that pings and the client's close are seen. */
  discardInput(): void {
    this.#unread = undefined;
    this.#trackMemory();
    this.#webSocket.resume();
  }

  writeHead(): this {
    return this;
  }

  startFrame(bytes: number): void {
    if (this.#webSocket.readyState !== WebSocket.OPEN) return;
    this.#webSocket.unwrittenBytes = bytes;
    this.socket.write(encodeFrameHeader(bytes));
  }

  write(bytes: Uint8Array, onSent: (error?: Error | null) => void): boolean {
    const webSocket = this.#webSocket;
    if (webSocket.unwrittenBytes === 0) {
      webSocket.send(bytes, { binary: false }, onSent);
      return !this.writableNeedDrain;
    }
    webSocket.unwrittenBytes -= bytes.length;
    this.socket.write(bytes, onSent);
    if (webSocket.unwrittenBytes === 0 && this.#unansweredPing !== undefined) {
      webSocket.pong(this.#unansweredPing);
      this.#unansweredPing = undefined;
    }
    return !this.writableNeedDrain;
  }

  end(body: string | Uint8Array = ""): void {
    this.discardInput();
    const close = (): void => this.#webSocket.close(NORMAL_CLOSURE);
    // The closing handshake has a short timeout, so it starts only once a slow client has received the rest.
    if (body.length > 0) this.#webSocket.send(body, { binary: false }, close);
    else if (this.socket.writable) this.socket.write("", close);
  }

  destroy(): void {
    this.#webSocket.terminate();
    this.#onClose();
  }

  #onMessage(message: Buffer): void {
    this.#receivedBytes = this.#controlBytes = 0;
    if (this.#unread !== undefined) {
      this.#unread.push(message);
      this.#unreadBytes += message.length;
      this.#webSocket.pause();
      this.#wakeReader?.();
    }
    this.#trackMemory();
  }

  #onControlFrame(payload: Buffer): void {
    this.#controlBytes += CONTROL_HEADER_BYTES + payload.length;
    if (this.#controlBytes < this.#receivedBytes) return;
    this.#receivedBytes = this.#controlBytes = 0;
    this.#trackMemory();
  }

  #trackMemory(): void {
    const unreadBytes = this.#unread === undefined ? 0 : this.#unreadBytes;
    trackRequestBytes(this.socket, "frames", this.#receivedBytes + unreadBytes);
  }

  #onClose(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.emit("close");
    this.#wakeReader?.();
  }
}
