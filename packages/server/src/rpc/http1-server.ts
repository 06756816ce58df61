/**
 * The HTTP/1 server. It never listens: it is given connections on which the client has begun to speak
 * HTTP/1.
 */
import {
  createServer,
  type IncomingMessage,
  type RequestListener,
  type Server,
  type ServerResponse,
} from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { Clock } from "../env/env.ts";
import { trackRequest } from "./connection-limit.ts";
import { CLOSE_TIMEOUT_MS, PREFACE_TIMEOUT_MS, STALLED_WRITE_TIMEOUT_MS } from "./http2/limits.ts";

/**
 * Idle time after which a connection is closed: long enough for collectors and load balancers that ask
 * once a minute.
 */
const IDLE_TIMEOUT_MS = 5 * 60_000;
/** How many times Node checks for late request heads within the time limit of a head. */
const CHECKS = 5;

/** Responses to unreadable requests, by the code of Node's error. */
const COMPLAINTS: Readonly<Record<string, readonly [status: string, text: string]>> = {
  HPE_HEADER_OVERFLOW: [
    "431 Request Header Fields Too Large",
    "the request line and the headers together may have 16 KiB",
  ],
  ERR_HTTP_REQUEST_TIMEOUT: ["408 Request Timeout", "the head of the request takes too long"],
};
const MALFORMED = ["400 Bad Request", "this is not HTTP/1.1"] as const;

/** The response in progress. Node keeps it in this private field. */
function responseOn(socket: Duplex): ServerResponse | undefined {
  return (socket as { _httpMessage?: ServerResponse | null })._httpMessage ?? undefined;
}

/**
 * Answers an unreadable request and closes the connection gracefully: a reset could destroy the answer
 * while the client is still sending. Data that arrives in the meantime causes further errors, which come
 * here too.
 */
function complain(error: NodeJS.ErrnoException, socket: Duplex, clock: Clock): void {
  if (socket.writableEnded) return;
  if (!socket.writable || responseOn(socket)?.headersSent === true) {
    socket.destroy();
    return;
  }
  const [status, text] = COMPLAINTS[error.code ?? ""] ?? MALFORMED;
  const head = `HTTP/1.1 ${status}\r\ncontent-type: text/plain; charset=utf-8\r\n`;
  socket.end(`${head}content-length: ${text.length + 1}\r\nconnection: close\r\n\r\n${text}\n`);
  const timer = clock.setTimer(CLOSE_TIMEOUT_MS, () => socket.destroy());
  socket.once("close", () => timer.cancel());
}

/**
 * Handles a request line with a whole URL, as clients send it to proxies: only its path counts, and its
 * host replaces the `Host` header (RFC 9112, section 3.2.2).
 */
function readAbsoluteForm(request: IncomingMessage): void {
  const { url = "/" } = request;
  if (url.startsWith("/") || !URL.canParse(url)) return;
  const { host, pathname, search } = new URL(url);
  if (host === "") return;
  request.url = pathname + search;
  request.headers.host = host;
}

/**
 * Called when a connection has had no traffic for a while. A quiet watch may stay open; an idle
 * connection and one whose client does not read its response are closed.
 */
function cutUnlessWaiting(socket: Socket): void {
  if (responseOn(socket) === undefined || socket.writableLength > 0) socket.destroy();
}

/** The responses of each connection that wait behind another one. */
const PIPELINED = new WeakMap<Socket, Set<ServerResponse>>();

/** Node emits no `close` for a pipelined response whose connection ends first, so its handler would never clean up. */
function closeWithSocket(response: ServerResponse, socket: Socket): void {
  const waiting = PIPELINED.get(socket) ?? new Set();
  if (!PIPELINED.has(socket)) {
    PIPELINED.set(socket, waiting);
    socket.once("close", () => waiting.forEach((each) => each.emit("close")));
  }
  waiting.add(response);
  response.once("socket", () => waiting.delete(response));
}

export interface Http1ServerOptions {
  readonly clock: Clock;
  /** Time limit for receiving the head of a request. Default 10 seconds. */
  readonly headTimeoutMs?: number;
  /** Time after which a connection with an unread response is closed. Default one minute. */
  readonly unreadTimeoutMs?: number;
}

export function createHttp1Server(
  listener: RequestListener,
  {
    clock,
    headTimeoutMs = PREFACE_TIMEOUT_MS,
    unreadTimeoutMs = STALLED_WRITE_TIMEOUT_MS,
  }: Http1ServerOptions,
): Server {
  const options = {
    headersTimeout: headTimeoutMs,
    // No limit: a stream of requests to the JSON gateway may stay open indefinitely.
    requestTimeout: 0,
    keepAliveTimeout: IDLE_TIMEOUT_MS,
    connectionsCheckingInterval: headTimeoutMs / CHECKS,
  };
  const server = createServer(options, (request, response) => {
    trackRequest(request, response, clock.monotonicMs());
    if (response.socket === null) closeWithSocket(response, request.socket);
    readAbsoluteForm(request);
    listener(request, response);
  });
  server.timeout = unreadTimeoutMs;
  server.on("timeout", cutUnlessWaiting);
  server.on("clientError", (error, socket) => complain(error, socket, clock));
  // On this event Node starts its timeout checks and begins to track idle connections.
  server.emit("listening");
  return server;
}
