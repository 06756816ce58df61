/** The HTTP/1 server. It never listens itself; it is handed connections that were detected as HTTP/1. */
import {
  createServer,
  type IncomingMessage,
  type RequestListener,
  type Server,
  ServerResponse,
} from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { Clock } from "../../base/env/env.ts";
import { trackRequest } from "./connection-usage.ts";
import { admitAfterBareLf } from "./http1-first-request.ts";
import { chargeRequest, trackHeadBytes } from "./memory/http1-memory.ts";
import { shouldUpgrade } from "./http1-upgrade.ts";
import {
  CLOSE_TIMEOUT_MS,
  HEADER_BLOCK_TIMEOUT_MS,
  STALLED_WRITE_TIMEOUT_MS,
} from "./http2/limits.ts";

/** Idle timeout for keep-alive connections. Long enough for scrapers and load balancers that poll once a minute. */
const IDLE_TIMEOUT_MS = 5 * 60_000;
/** Go's limit. Node's is 16 KiB. */
const LONG_HEAD_BYTES_MAX = 1024 * 1024 + 4096;
/** How many times per header timeout Node checks for expired requests. */
const CHECKS_PER_TIMEOUT = 5;

/** Responses to unparsable requests, by Node error code. */
const CLIENT_ERRORS: Readonly<Record<string, readonly [status: string, text: string]>> = {
  HPE_HEADER_OVERFLOW: [
    "431 Request Header Fields Too Large",
    "the request line and headers are too long",
  ],
  ERR_HTTP_REQUEST_TIMEOUT: ["408 Request Timeout", "timed out reading the request headers"],
};
const MALFORMED = ["400 Bad Request", "malformed HTTP/1.1 request"] as const;

/** Returns the response in progress, which Node stores in a private field. */
function getCurrentResponse(socket: Duplex): ServerResponse | undefined {
  return (socket as { _httpMessage?: ServerResponse | null })._httpMessage ?? undefined;
}

/** The connections whose unparsable request waits for the response to an earlier one. */
const HAS_DEFERRED_ERROR = new WeakSet<Duplex>();

/**
 * Responds to an unparsable request and closes the connection gracefully, because a TCP reset could discard the
 * response while the client is still sending. Node calls this again for any data that arrives in the meantime.
 */
function handleClientError(error: NodeJS.ErrnoException, socket: Duplex, clock: Clock): void {
  if (socket.writableEnded) return;
  const current = getCurrentResponse(socket);
  if (!socket.writable) return void socket.destroy();
  if (current?.req.complete === true) {
    // The client would take the error for the response to its earlier request, which may be a write that succeeds.
    if (socket.readableEnded) return void socket.destroy();
    if (HAS_DEFERRED_ERROR.has(socket)) return;
    HAS_DEFERRED_ERROR.add(socket);
    current.once("close", () => {
      HAS_DEFERRED_ERROR.delete(socket);
      handleClientError(error, socket, clock);
    });
    return;
  }
  if (current?.headersSent === true) return void socket.destroy();
  const [status, text] = CLIENT_ERRORS[error.code ?? ""] ?? MALFORMED;
  const head = `HTTP/1.1 ${status}\r\ncontent-type: text/plain; charset=utf-8\r\n`;
  socket.end(`${head}content-length: ${text.length + 1}\r\nconnection: close\r\n\r\n${text}\n`);
  const timer = clock.setTimer(CLOSE_TIMEOUT_MS, () => socket.destroy());
  socket.once("close", () => timer.cancel());
}

/**
 * Handles an absolute-form request target, as clients send to proxies: the URL is reduced to its path and
 * query, and its host replaces the `Host` header (RFC 9112, section 3.2.2).
 */
function normalizeAbsoluteForm(request: IncomingMessage): void {
  const { url = "/" } = request;
  if (url.startsWith("/") || !URL.canParse(url)) return;
  const { host } = new URL(url);
  if (host === "") return;
  // `URL` would also resolve dot segments, which must get a redirect as in any other target.
  request.url = url.replace(/^[^/]*\/\/[^/?]*\/?/, "/");
  request.headers.host = host;
}

/**
 * Decodes escaped letters, digits, `-`, `_` and `~` in the path, as Go's router does. It happens before any listener runs,
 * so that all of them see the same path. A path with an invalid escape is left alone, because decoding could complete it.
 */
function decodeUnreserved(request: IncomingMessage): void {
  const { url = "/" } = request;
  if (!url.includes("%")) return;
  const path = url.split("?", 1)[0]!;
  if (/%(?![\da-f]{2})/i.test(path)) return;
  const decoded = path.replace(/%(?:2d|3\d|[46][1-9a-f]|[57][\da]|5f|7e)/gi, decodeURIComponent);
  request.url = decoded + url.slice(path.length);
}

/**
 * Called when a connection has had no traffic for a while. Closes it if it is idle or the client is not
 * reading its response. A watch with no events stays open.
 */
function handleTimeout(socket: Socket): void {
  if (getCurrentResponse(socket) === undefined || socket.writableLength > 0) socket.destroy();
}

/** The pipelined responses of each connection that are queued behind another response. */
const PIPELINED = new WeakMap<Socket, Set<ServerResponse>>();

/**
 * Node does not emit `close` for a pipelined response whose connection closes first, so its handler would
 * never clean up.
 */
function closeWithSocket(response: ServerResponse, socket: Socket): void {
  const waiting = PIPELINED.get(socket) ?? new Set();
  if (!PIPELINED.has(socket)) {
    PIPELINED.set(socket, waiting);
    socket.once("close", () => waiting.forEach((item) => item.emit("close")));
  }
  waiting.add(response);
  response.once("socket", () => waiting.delete(response));
}

/** Node creates no response for an upgrade, but a handshake must pass the same listeners as any other request. */
function createHandshakeResponse(request: IncomingMessage): ServerResponse {
  const { socket } = request;
  const response = new ServerResponse(request);
  response.shouldKeepAlive = false;
  response.assignSocket(socket);
  response.once("finish", () => socket.destroySoon());
  socket.on("error", () => socket.destroy());
  socket.on("timeout", () => {
    if (socket.writableLength > 0) socket.destroy();
  });
  return response;
}

export interface Http1ServerOptions {
  readonly clock: Clock;
  /** Accepts a request line and headers of up to 1 MiB. The caller must open a memory account for each connection. */
  readonly acceptsLongHeads?: boolean | undefined;
  /** Timeout for receiving the request headers. Defaults to 10 seconds. */
  readonly headerTimeoutMs?: number;
  /** How long a response may go unread before its connection is closed. Defaults to one minute. */
  readonly unreadTimeoutMs?: number;
}

export function createHttp1Server(
  listener: RequestListener,
  {
    clock,
    acceptsLongHeads = false,
    headerTimeoutMs = HEADER_BLOCK_TIMEOUT_MS,
    unreadTimeoutMs = STALLED_WRITE_TIMEOUT_MS,
  }: Http1ServerOptions,
): Server {
  const options = {
    shouldUpgradeCallback: shouldUpgrade,
    ...(acceptsLongHeads && { maxHeaderSize: LONG_HEAD_BYTES_MAX }),
    headersTimeout: headerTimeoutMs,
    // No limit: a stream of requests to the JSON gateway may stay open indefinitely.
    requestTimeout: 0,
    keepAliveTimeout: IDLE_TIMEOUT_MS,
    connectionsCheckingInterval: headerTimeoutMs / CHECKS_PER_TIMEOUT,
  };
  const serve: RequestListener = (request, response) => {
    trackRequest(request, response, clock.monotonicMs());
    chargeRequest(request, response);
    if (response.socket === null) closeWithSocket(response, request.socket);
    if (!admitAfterBareLf(request.socket, response)) return;
    normalizeAbsoluteForm(request);
    decodeUnreserved(request);
    listener(request, response);
  };
  const server = createServer(options, serve);
  if (acceptsLongHeads) server.on("connection", trackHeadBytes);
  server.on("upgrade", (request: IncomingMessage, socket: Socket, head: Buffer) => {
    // A response to an earlier, pipelined request would be mixed into the new protocol.
    if (getCurrentResponse(socket) !== undefined) return void socket.destroy();
    if (head.length > 0) socket.unshift(head);
    socket.setTimeout(unreadTimeoutMs);
    serve(request, createHandshakeResponse(request));
  });
  server.timeout = unreadTimeoutMs;
  server.on("timeout", handleTimeout);
  server.on("clientError", (error, socket) => handleClientError(error, socket, clock));
  // This event makes Node start its timeout checks and track idle connections.
  server.emit("listening");
  return server;
}
