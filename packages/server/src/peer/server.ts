/**
 * The peer port: Raft streams (HTTP upgrade), snapshot uploads, and a few plain requests. Any cluster or
 * member id in a request is verified first.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { UnlistedPeer } from "@kvorum/proto";
import type { Clock, Log, Timer } from "../env/env.ts";
import type { PeerHandler } from "../member/interfaces.ts";
import { formatId } from "../membership/member.ts";
import { trackRequest, getConnectionUsage } from "../rpc/connection-limit.ts";
import { listen, type ListenAddress, type Listener } from "../rpc/listener.ts";
import { getClientPurpose } from "../rpc/tls.ts";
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
  STATUS_REMOVED,
  STATUS_TOO_OLD,
  STREAM_PROTOCOL,
} from "./protocol.ts";
import { canApplyLog, type LogRequirements, missingCapabilities } from "./peer-builds.ts";
import { PeerRejectionLog } from "./peer-rejection-log.ts";
import { isRescueExchange, type RescueResponder, serveRescueExchange } from "./rescue-exchange.ts";
import { type CertificateHandler, handlePeerRequest } from "./server-routes.ts";
import { parseBuild, parseLeaderPriority, parsePeerUrls } from "./peer-headers.ts";
import { StreamCallServer } from "./stream-calls.ts";
import type { PeerTransport } from "./transport.ts";
import { UnlistedPeers } from "./unlisted-peers.ts";

export interface PeerServerOptions {
  readonly identity: PeerIdentity;
  readonly host: PeerHandler;
  /** Default: those of `host`. */
  readonly requirements?: LogRequirements;
  readonly transport: PeerTransport;
  readonly rescues?: () => RescueResponder | undefined;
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
  if (request.headers.upgrade !== STREAM_PROTOCOL || !isMember) return STATUS_MISMATCH;
  const isTooOld = !canApplyLog(parseBuild(request), options.requirements ?? options.host);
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

function acceptStream(
  request: IncomingMessage,
  socket: Socket,
  head: Buffer,
  options: ServerContext,
): void {
  const from = parseHex(request.headers[HEADERS.from]);
  options.unlisted.record(request);
  const status = streamRejectionStatus(request, options);
  const build = parseBuild(request);
  if (from === undefined || status !== undefined) {
    const { identity, host, rejections, requirements = host } = options;
    rejections.add(request, status ?? STATUS_MISMATCH);
    if (status === STATUS_TOO_OLD) options.transport.recordRejection(from!, build);
    const fields = {
      ...clusterHeaders(identity),
      [HEADERS.neededVersion]: requirements.neededRelease,
      [HEADERS.missingCapabilities]: missingCapabilities(build, requirements).join(),
    };
    return rejectUpgrade(socket, status ?? STATUS_MISMATCH, fields);
  }
  socket.write(
    `HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${STREAM_PROTOCOL}\r\n` +
      `${HEADERS.calls}: 1\r\n\r\n`,
  );
  getConnectionUsage(socket).isEssential = true;
  const urls = parsePeerUrls(request);
  options.transport.addIncoming(from, urls, socket);
  options.transport.recordMove(from, HEADERS.moved in request.headers ? urls : []);
  options.transport.recordBuild(from, build);
  options.transport.recordLeaderPriority(from, parseLeaderPriority(request));
  const calls = new StreamCallServer(socket, options.clock, options.host);
  readIncomingStream(socket, head, {
    clock: options.clock,
    idleTimeoutMs: options.streamIdleTimeoutMs,
    // Drop messages that claim to be from another member.
    onMessages: (messages) =>
      options.host.receive(
        messages.filter((message) => message.from === from),
        parseHex(request.headers[HEADERS.originId]),
      ),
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

function respond(request: IncomingMessage, response: ServerResponse, options: ServerContext): void {
  for (const [name, value] of Object.entries(clusterHeaders(options.identity))) {
    response.setHeader(name, value);
  }
  const status = rejectionStatus(request, options);
  if (isRescueExchange(request, status)) {
    void serveRescueExchange(request, response, options.rescues?.(), status);
    return;
  }
  if (status !== undefined) {
    response.writeHead(status).end();
    return;
  }
  handlePeerRequest(request, response, options).catch((error: unknown) => {
    options.log.warn("failed to serve peer request", { path: request.url, error });
    response.destroy();
  });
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
      rejections: new PeerRejectionLog({
        ...options,
        host: options.requirements ?? options.host,
        clock,
      }),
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
    const server = createServer((request, response) => this.#handleRequest(request, response));
    server.timeout = this.#env.idleTimeoutMs ?? IDLE_TIMEOUT_MS;
    server.keepAliveTimeout = KEEP_ALIVE_MS;
    server.on("upgrade", (request: IncomingMessage, socket: Socket, head: Buffer) => {
      this.#cancelHeaderTimer(socket);
      socket.on("error", () => socket.destroy());
      if (this.#options !== undefined) return acceptStream(request, socket, head, this.#options);
      this.#extension?.onEarlyStream?.(request);
      rejectUpgrade(socket, 503);
    });
    return server;
  }

  #handleRequest(request: IncomingMessage, response: ServerResponse): void {
    const { socket } = request;
    // Pipelining is not supported: with one request at a time, the request deadline also bounds the connection.
    if (!this.#cancelHeaderTimer(socket)) {
      socket.destroy();
      return;
    }
    trackRequest(request, response, this.#env.clock.monotonicMs());
    response.once("close", () => {
      if (!socket.destroyed) this.#startHeaderTimer(socket, KEEP_ALIVE_MS + HEADER_TIMEOUT_MS);
    });
    if (request.url !== PATHS.snapshot && this.#extension?.isStream?.(request) !== true) {
      const timer = this.#env.clock.setTimer(REQUEST_TIMEOUT_MS, () => response.destroy());
      response.once("close", () => timer.cancel());
    }
    if (HEADERS.etcdVersion in request.headers) this.#options?.unlisted.record(request);
    if (this.#extension?.handles(request) === true) this.#extension.serve(request, response);
    else if (this.#options === undefined) response.writeHead(503).end();
    else respond(request, response, this.#options);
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
    socket.once("close", () => {
      this.#sockets.get(socket)?.cancel();
      this.#sockets.delete(socket);
    });
    return true;
  }
}
