/**
 * The peer port: Raft streams, snapshot uploads, and a few plain requests. Any cluster or
 * member id in a request is verified first.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { UnlistedPeer } from "@kvorum/proto";
import { hasNoBody } from "../../transport/rpc/http1-upgrade.ts";
import type { Clock, Log, Timer } from "../../base/env/env.ts";
import { errorCode } from "../../base/lib/error-code.ts";
import { KVORUM_VERSION } from "../../base/lib/version.ts";
import type { PeerHandler } from "../interfaces.ts";
import { formatId } from "../../store/membership/member.ts";
import { isFromBrowser } from "../../transport/rpc/browser-request.ts";
import { clientHost } from "../../transport/rpc/client-address.ts";
import { trackRequest, getConnectionUsage } from "../../transport/rpc/connection-usage.ts";
import { cleanPath, redirectTo } from "../../transport/rpc/http1-redirect.ts";
import { listen, type ListenAddress, type Listener } from "../../transport/rpc/listener.ts";
import { getClientPurpose } from "../../transport/rpc/tls.ts";
import { clusterHeaders, isOtherCluster, parseHex, type PeerIdentity } from "./identity.ts";
import { readIncomingStream } from "./incoming-stream.ts";
import {
  HEADER_TIMEOUT_MS,
  HEADERS,
  KEEP_ALIVE_MS,
  PATHS,
  REQUEST_TIMEOUT_MS,
  IDLE_TIMEOUT_MS,
  STATUS_MISMATCH,
  STATUS_NO_CALLBACK,
  STATUS_REMOVED,
  STATUS_TOO_OLD,
  STREAM_PROTOCOL,
} from "./protocol.ts";
import { canApplyLog, getNeededRelease, missingCapabilities } from "./peer-builds.ts";
import { PeerRejectionLog } from "./peer-rejection-log.ts";
import { isRescueExchange, type RescueResponder, serveRescueExchange } from "./rescue-exchange.ts";
import { beginResponse, type PeerStream, ResponsePair } from "./response-pair.ts";
import { type CertificateHandler, handlePeerRequest } from "./server-routes.ts";
import { parseBuild, parseLeaderPriority, parsePeerUrls } from "./peer-headers.ts";
import { StreamCallServer } from "./stream-calls.ts";
import type { PeerTransport } from "./transport.ts";
import { UnlistedPeers } from "./unlisted-peers.ts";

/** These end when they stop making progress. */
const UNTIMED_PATHS = new Set<string | undefined>([PATHS.snapshot, PATHS.stream, PATHS.callback]);
/** Tells the 503 of a member that is starting from a proxy's. */
const STARTING_HEADERS = { [HEADERS.version]: KVORUM_VERSION };

export interface PeerServerOptions {
  readonly identity: PeerIdentity;
  readonly host: PeerHandler;
  readonly transport: PeerTransport;
  readonly rescues?: () => RescueResponder | undefined;
  readonly requiresTls?: () => boolean;
  readonly log: Log;
  /** Undefined if the member has no certificate from a CA. */
  readonly certificates?: CertificateHandler | undefined;
  /** An incoming stream is considered dead if nothing is received for this long. */
  readonly streamIdleTimeoutMs: number;
}

interface ServerContext extends PeerServerOptions {
  readonly clock: Clock;
  readonly rejections: PeerRejectionLog;
  readonly unlisted: UnlistedPeers;
}

/** Returns the HTTP status to reject a request with, or undefined to accept it. */
function rejectionStatus(request: IncomingMessage, options: PeerServerOptions): number | undefined {
  const { identity, host } = options;
  const to = parseHex(request.headers[HEADERS.to]);
  const from = parseHex(request.headers[HEADERS.from]);
  if (isOtherCluster(request.headers, identity)) return STATUS_MISMATCH;
  if (to !== undefined && to !== identity.memberId) return STATUS_MISMATCH;
  // etcd shuts down on `STATUS_REMOVED`, and this member may be a rescued copy that has removed a healthy cluster.
  if (HEADERS.etcdVersion in request.headers) return STATUS_MISMATCH;
  if (from !== undefined && host.isRemoved(from)) return STATUS_REMOVED;
  // Headers are only claims. The certificate identifies a removed member whatever it sends.
  const purpose = getClientPurpose(request.socket);
  if (purpose?.kind === "member" && host.isRemoved(purpose.memberId)) return STATUS_REMOVED;
  return undefined;
}

/** Like `rejectionStatus`, for a Raft stream. Also rejects a member whose build cannot apply the log. */
function streamRejectionStatus(
  request: IncomingMessage,
  options: PeerServerOptions,
): number | undefined {
  const hasClusterId = parseHex(request.headers[HEADERS.clusterId]) !== undefined;
  const isMember = hasClusterId && parseHex(request.headers[HEADERS.from]) !== undefined;
  const isStream = request.headers.upgrade === STREAM_PROTOCOL || isPlainStream(request);
  if (!isStream || !isMember) return STATUS_MISMATCH;
  const isTooOld = !canApplyLog(parseBuild(request), options.host);
  return rejectionStatus(request, options) ?? (isTooOld ? STATUS_TOO_OLD : undefined);
}

function rejectUpgrade(socket: Socket, status: number, fields: Record<string, string> = {}): void {
  socket.setTimeout(IDLE_TIMEOUT_MS, () => socket.destroy());
  const lines = Object.entries(fields)
    .map(([name, value]) => `${name}: ${value}\r\n`)
    .join("");
  socket.end(
    `HTTP/1.1 ${status} Refused\r\n${lines}Connection: close\r\nContent-Length: 0\r\n\r\n`,
  );
}

/** Records and returns the rejection of a stream, or returns undefined to accept it. */
function checkStream(
  request: IncomingMessage,
  options: ServerContext,
): [status: number, fields: Record<string, string>] | undefined {
  options.unlisted.record(request);
  const status = streamRejectionStatus(request, options);
  if (status === undefined) return undefined;
  const { identity, host, rejections } = options;
  const build = parseBuild(request);
  rejections.add(request, status);
  if (status === STATUS_TOO_OLD) options.transport.recordRejection(getSender(request), build);
  const fields = {
    ...clusterHeaders(identity),
    [HEADERS.neededVersion]: getNeededRelease(host),
    [HEADERS.missingCapabilities]: missingCapabilities(build, host).join(),
  };
  return [status, fields];
}

/** Returns 0, which is no member's ID, if the request names no sender. */
function getSender({ headers }: IncomingMessage): bigint {
  return parseHex(headers[HEADERS.from]) ?? 0n;
}

function getCallbackToken({ headers }: IncomingMessage): string {
  return String(headers[HEADERS.callbackToken]);
}

/** True for a request for a stream that has lost its upgrade on the way. */
function isPlainStream({ url, headers }: IncomingMessage): boolean {
  return url === PATHS.stream && HEADERS.callbackToken in headers;
}

function acceptUpgrade(
  request: IncomingMessage,
  socket: Socket,
  head: Buffer,
  options: ServerContext,
): void {
  const rejection = checkStream(request, options);
  if (rejection !== undefined) return rejectUpgrade(socket, ...rejection);
  socket.write(
    `HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${STREAM_PROTOCOL}\r\n` +
      `${HEADERS.calls}: 1\r\n\r\n`,
  );
  getConnectionUsage(socket).isEssential = true;
  socket.setNoDelay(true).setTimeout(0);
  readStream(request, socket, head, options);
}

async function acceptPlainStream(
  request: IncomingMessage,
  response: ServerResponse,
  options: ServerContext,
): Promise<void> {
  const rejection = checkStream(request, options);
  if (rejection !== undefined) return void response.writeHead(...rejection).end();
  const closed = new AbortController();
  response.once("close", () => closed.abort());
  const sender = { advertised: parsePeerUrls(request), hasMoved: HEADERS.moved in request.headers };
  const messages = await options.transport
    .callBack(getSender(request), getCallbackToken(request), { ...sender, signal: closed.signal })
    .catch(() => undefined);
  // The sender may have been removed in the meantime.
  if (messages === undefined || streamRejectionStatus(request, options) !== undefined) {
    return void response.writeHead(STATUS_NO_CALLBACK).end();
  }
  beginResponse(response.setHeader(HEADERS.calls, 1));
  readStream(request, new ResponsePair(messages, response), Buffer.alloc(0), options);
}

function readStream(
  request: IncomingMessage,
  socket: PeerStream,
  head: Buffer,
  options: ServerContext,
): void {
  const from = getSender(request);
  const urls = parsePeerUrls(request);
  options.transport.addIncoming(from, urls, socket);
  options.transport.recordUrls(from, urls, HEADERS.moved in request.headers);
  options.transport.recordBuild(from, parseBuild(request));
  options.transport.recordLeaderPriority(from, parseLeaderPriority(request));
  const calls = new StreamCallServer(socket, options.clock, options.host);
  const originId = parseHex(request.headers[HEADERS.originId]);
  readIncomingStream(socket, head, {
    clock: options.clock,
    idleTimeoutMs: options.streamIdleTimeoutMs,
    // Drop messages that claim to be from another member.
    onMessages: (messages) => {
      options.transport.countReceived(from, messages.length);
      return options.host.receive(
        messages.filter((message) => message.from === from),
        originId,
      );
    },
    onCalls: (frame) => {
      // The peer may have been removed since it dialed. Its next dial tells it so.
      if (rejectionStatus(request, options) === undefined) calls.serve(frame);
      else socket.destroy();
    },
    onClose: (reason) => {
      options.transport.removeIncoming(from, socket);
      if (reason !== "") {
        options.log.warn("peer stream closed", { "remote-peer-id": formatId(from), reason });
      }
    },
  });
}

async function respond(
  request: IncomingMessage,
  response: ServerResponse,
  options: ServerContext,
): Promise<void> {
  for (const [name, value] of Object.entries(clusterHeaders(options.identity))) {
    response.setHeader(name, value);
  }
  if (isPlainStream(request)) return acceptPlainStream(request, response, options);
  const status = rejectionStatus(request, options);
  if (isRescueExchange(request, status)) {
    void serveRescueExchange(request, response, options.rescues?.(), status);
    return;
  }
  if (status !== undefined) {
    response.writeHead(status).end();
    return;
  }
  if (request.url === PATHS.members && options.requiresTls?.() === true) {
    response.setHeader(HEADERS.tlsRequired, 1);
  }
  if (request.url !== PATHS.callback) return handlePeerRequest(request, response, options);
  if (!options.transport.acceptCallback(getSender(request), getCallbackToken(request), response)) {
    response.writeHead(STATUS_MISMATCH).end();
  }
}

/** Requests that are served even before the member exists, and without its checks of cluster and member IDs. */
export interface PeerExtension {
  handles(request: IncomingMessage): boolean;
  serve(request: IncomingMessage, response: ServerResponse): void;
  /** Called for a Raft stream that is rejected because there is no member yet. */
  onEarlyStream?(request: IncomingMessage): void;
  /** True if the response has no deadline. */
  isStream?(request: IncomingMessage): boolean;
}

export interface PeerObserver {
  /** Called before a request is checked. */
  onRequest(request: IncomingMessage): void;
  /** Called for a connection that did not speak HTTP, such as one with TLS on a plaintext port. */
  onMalformed(host: string): void;
}

export interface PeerServerEnv {
  readonly clock: Clock;
  /** Idle timeout for connections. Defaults to `IDLE_TIMEOUT_MS`; tests use a shorter one. */
  readonly idleTimeoutMs?: number;
}

/**
 * Starts listening before the member is created, so that a port conflict is detected early. Responds with 503
 * until `serve` is called.
 */
export class PeerServer {
  observer: PeerObserver | undefined;
  readonly #env: PeerServerEnv;
  readonly #listeners: Listener[] = [];
  /** Open connections. A connection has a timer while it waits for the headers of its next request. */
  readonly #sockets = new Map<Socket, Timer | undefined>();
  #options: ServerContext | undefined;
  #extension: PeerExtension | undefined;
  #isClosed = false;

  constructor(env: PeerServerEnv) {
    this.#env = env;
  }

  /** Rejects with `ListenError` if the address is not available. */
  async listen(address: ListenAddress): Promise<Listener> {
    const server = this.#createServer();
    const listener = await listen(address, (socket) => {
      if (this.#track(socket)) server.emit("connection", socket);
    });
    this.#listeners.push(listener);
    return listener;
  }

  extend(extension: PeerExtension): void {
    this.#extension = extension;
  }

  serve(options: PeerServerOptions): void {
    const { clock } = this.#env;
    this.#options = {
      ...options,
      clock,
      unlisted: new UnlistedPeers({ ...options, clock }),
      rejections: new PeerRejectionLog({ ...options, clock }),
    };
  }

  get unlistedPeers(): UnlistedPeer[] {
    return this.#options?.unlisted.list() ?? [];
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const socket of this.#sockets.keys()) socket.destroy();
    await Promise.all(this.#listeners.map((listener) => listener.close()));
  }

  #createServer(): Server {
    const server = createServer({ shouldUpgradeCallback: hasNoBody }, (request, response) =>
      this.#handleRequest(request, response),
    );
    server.timeout = this.#env.idleTimeoutMs ?? IDLE_TIMEOUT_MS;
    server.keepAliveTimeout = KEEP_ALIVE_MS;
    server.on("upgrade", (request: IncomingMessage, socket: Socket, head: Buffer) => {
      this.#cancelHeaderTimer(socket);
      socket.on("error", () => socket.destroy());
      if (isFromBrowser(request)) return rejectUpgrade(socket, 403, {});
      this.observer?.onRequest(request);
      if (this.#options !== undefined) return acceptUpgrade(request, socket, head, this.#options);
      this.#extension?.onEarlyStream?.(request);
      rejectUpgrade(socket, 503, STARTING_HEADERS);
    });
    return server;
  }

  #handleRequest(request: IncomingMessage, response: ServerResponse): void {
    const { socket } = request;
    // Pipelining is not supported: with one request at a time, the request's timeouts also bound the connection.
    if (!this.#cancelHeaderTimer(socket)) {
      socket.destroy();
      return;
    }
    trackRequest(request, response, this.#env.clock.monotonicMs());
    response.once("close", () => {
      if (!socket.destroyed) this.#startHeaderTimer(socket, KEEP_ALIVE_MS + HEADER_TIMEOUT_MS);
    });
    if (!UNTIMED_PATHS.has(request.url) && this.#extension?.isStream?.(request) !== true) {
      const timer = this.#env.clock.setTimer(REQUEST_TIMEOUT_MS, () => {
        if (!request.complete) response.destroy();
      });
      response.once("close", () => timer.cancel());
    }
    if (isFromBrowser(request)) {
      response.writeHead(403).end("the peer port does not serve browsers; use a client URL\n");
      return;
    }
    this.observer?.onRequest(request);
    const path = request.url?.split("?", 1)[0] ?? "/";
    if (cleanPath(path) !== path) return redirectTo(cleanPath(path), request, response);
    if (HEADERS.etcdVersion in request.headers) this.#options?.unlisted.record(request);
    if (this.#extension?.handles(request) === true) return this.#extension.serve(request, response);
    const options = this.#options;
    if (options === undefined) {
      if (isPlainStream(request)) this.#extension?.onEarlyStream?.(request);
      response.writeHead(503, STARTING_HEADERS).end();
      return;
    }
    respond(request, response, options).catch((error: unknown) => {
      options.log.warn("failed to serve peer request", { path: request.url, error });
      response.destroy();
    });
  }

  /** Cancels the header timer. Returns false if there was none, which means that a request is already in flight. */
  #cancelHeaderTimer(socket: Socket): boolean {
    const timer = this.#sockets.get(socket);
    timer?.cancel();
    this.#sockets.set(socket, undefined);
    return timer !== undefined;
  }

  #startHeaderTimer(socket: Socket, timeoutMs: number): void {
    const timer = this.#env.clock.setTimer(timeoutMs, () => socket.destroy());
    this.#sockets.set(socket, timer);
  }

  /** Closes the connection and returns false if the server was closed during its handshake. */
  #track(socket: Socket): boolean {
    if (this.#isClosed) {
      socket.destroy();
      return false;
    }
    this.#startHeaderTimer(socket, HEADER_TIMEOUT_MS);
    const host = clientHost(socket) ?? "";
    socket.once("close", () => {
      if (errorCode(socket.errored)?.startsWith("HPE_") === true) this.observer?.onMalformed(host);
      this.#sockets.get(socket)?.cancel();
      this.#sockets.delete(socket);
    });
    return true;
  }
}
