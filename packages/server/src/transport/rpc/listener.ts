/** TCP and unix socket listeners, with errors that include the address. */
import { connect, createServer, type Server, type Socket } from "node:net";
import { isUnspecifiedHost } from "@kvorum/proto";
import { once } from "node:events";
import { yieldToEventLoop } from "../../base/env/sleep.ts";
import { findLoopbackAddress } from "../../base/env/free-ports.ts";
import { nodeClock } from "../../base/env/node-env.ts";
import { TCP_KEEP_ALIVE } from "../../base/lib/keep-alive.ts";
import { LISTEN_BACKLOG } from "../../base/lib/listen-backlog.ts";
import { joinHostPort } from "../../base/lib/member-url.ts";
import type { ClientMemory } from "./memory/client-memory.ts";
import type { ConnectionLimit } from "./connection-limit.ts";
import { CLOSE_TIMEOUT_MS } from "./http2/limits.ts";
import type { OpenSockets } from "./open-sockets.ts";
import type { OnRejection } from "./rejections.ts";
import { type TlsListenerConfig, TlsAcceptor } from "./tls.ts";

export interface ListenAddress {
  /** The URL as configured, for use in messages. */
  readonly url: string;
  readonly hostname: string;
  readonly port: number;
  /** Keeps a listener on `0.0.0.0` from also accepting IPv6. */
  readonly isIpv4Only?: boolean;
  /** If not empty, listen on this unix socket instead. */
  readonly socketPath: string;
  /** Removes a stale socket file left by a killed process. If omitted, listening on such a path fails. */
  readonly removeSocket?: (path: string) => Promise<void>;
  /** The TLS settings; undefined for a plaintext listener. */
  readonly secure?: TlsListenerConfig | undefined;
  /** ALPN protocols in order of preference. Defaults to HTTP/2 and HTTP/1.1. */
  readonly protocols?: readonly string[] | undefined;
  /** While this returns true, clients that offer both of the default protocols get HTTP/1.1. */
  readonly prefersHttp1?: () => boolean;
  /** Also accept plaintext connections on the same port. */
  readonly allowsPlaintext?: boolean;
  readonly limit?: ConnectionLimit;
  readonly sockets?: OpenSockets;
  readonly clients?: ClientMemory | undefined;
  readonly onRejection?: OnRejection;
  /** The memory that pending TLS handshakes may use. */
  readonly memoryBytesMax?: number | undefined;
}

/** Failure to listen on an address. `message` is a single line for the operator. */
export class ListenError extends Error {
  override readonly name = "ListenError";
  /** The system error code, such as `EADDRINUSE`. */
  readonly code: string;
  readonly url: string;

  constructor(address: ListenAddress, cause: NodeJS.ErrnoException) {
    super(formatListenError(address, cause), { cause });
    this.code = cause.code ?? "UNKNOWN";
    this.url = address.url;
  }
}

const REASONS: Readonly<Record<string, string>> = {
  EADDRINUSE: "bind: address already in use",
  EADDRNOTAVAIL: "bind: cannot assign requested address",
  EACCES: "bind: permission denied",
  ENOENT: "bind: no such file or directory",
};

function formatListenError(address: ListenAddress, cause: NodeJS.ErrnoException): string {
  const reason = REASONS[cause.code ?? ""] ?? cause.message;
  if (address.socketPath !== "") return `listen unix ${address.socketPath}: ${reason}`;
  return `listen tcp ${joinHostPort(address.hostname, address.port)}: ${reason}`;
}

export interface Listener {
  readonly url: string;
  /** The bound port; 0 for a unix socket. */
  readonly port: number;
  /** Stops listening. Accepted connections stay open. */
  close(): Promise<void>;
  /** Like `close`, but first accepts the connections in the kernel's queue, which closing would reset. */
  drain(): Promise<void>;
}

/**
 * As in Go, either wildcard address accepts IPv4 and IPv6. Node does that if it is given no host, and falls back to IPv4
 * on a system without IPv6. `localhost` bypasses the resolver, which may prefer ::1 while clients connect to 127.0.0.1.
 */
async function resolveBindHost(address: ListenAddress): Promise<string | undefined> {
  const { hostname, isIpv4Only } = address;
  if (hostname === "localhost") return findLoopbackAddress();
  return isUnspecifiedHost(hostname) && isIpv4Only !== true ? undefined : hostname;
}

async function bind(server: Server, address: ListenAddress): Promise<void> {
  const host = await resolveBindHost(address);
  const tcp = { host, port: address.port };
  const target = address.socketPath === "" ? tcp : { path: address.socketPath };
  await once(server.listen({ ...target, backlog: LISTEN_BACKLOG }), "listening").catch(
    (error: unknown) => {
      throw new ListenError(address, error as NodeJS.ErrnoException);
    },
  );
}

export async function hasLiveListener(socketPath: string): Promise<boolean> {
  const probe = connect(socketPath);
  const isLive = (await once(probe, "connect").catch(() => undefined)) !== undefined;
  probe.destroy();
  return isLive;
}

/** A killed process leaves its socket file behind, which must not prevent the next process from starting. */
async function bindReplacingStaleSocket(server: Server, address: ListenAddress): Promise<void> {
  const { removeSocket, socketPath } = address;
  try {
    await bind(server, address);
  } catch (error) {
    const isInUse = error instanceof ListenError && error.code === "EADDRINUSE";
    if (!isInUse || socketPath === "" || removeSocket === undefined) throw error;
    if (await hasLiveListener(socketPath)) throw error;
    await removeSocket(socketPath);
    await bind(server, address);
  }
}

const STALENESS_STEP_MS = 0.1;

/** Node may accept only one connection per event-loop iteration, so the queue is empty after an iteration without any. */
async function drainServer(server: Server): Promise<void> {
  let accepted = 0;
  server.on("connection", () => (accepted += 1));
  await yieldToEventLoop(nodeClock);
  const deadlineMs = nodeClock.monotonicMs() + CLOSE_TIMEOUT_MS;
  for (let iteration = 1; nodeClock.monotonicMs() < deadlineMs; iteration++) {
    const [before, startMs] = [accepted, nodeClock.monotonicMs()];
    await yieldToEventLoop(nodeClock);
    // More may have arrived during a long iteration, but a busy member may never have a short one.
    const isRecent = nodeClock.monotonicMs() - startMs <= iteration * STALENESS_STEP_MS;
    if (accepted === before && isRecent) break;
  }
  server.close();
}

function withTls(address: ListenAddress, onSecure: (socket: Socket) => void) {
  const { secure: port, allowsPlaintext, protocols, onRejection, memoryBytesMax } = address;
  if (port === undefined) return onSecure;
  const onPlain = allowsPlaintext === true ? onSecure : undefined;
  const options = { port, onSecure, onPlain, onRejection, memoryBytesMax };
  const acceptor = new TlsAcceptor({ ...options, protocols });
  let http1: TlsAcceptor | undefined;
  return (socket: Socket): void => {
    if (protocols !== undefined || address.prefersHttp1?.() !== true)
      return acceptor.accept(socket);
    http1 ??= new TlsAcceptor({ ...options, protocols: ["http/1.1", "h2"] });
    http1.accept(socket);
  };
}

/**
 * Listens and passes each connection to `onConnection`, after the handshake if it uses TLS. Rejects with
 * `ListenError`. Socket errors before that point affect only the client and are ignored.
 */
export async function listen(
  address: ListenAddress,
  onConnection: (socket: Socket) => void,
): Promise<Listener> {
  const accept = withTls(address, onConnection);
  const server = createServer({ noDelay: true, ...TCP_KEEP_ALIVE }, (socket) => {
    socket.on("error", () => undefined);
    address.sockets?.add(socket);
    address.limit?.add(socket);
    if (address.clients === undefined) accept(socket);
    else address.clients.accept(socket, address.secure !== undefined, accept);
  });
  await bindReplacingStaleSocket(server, address);
  // A failed accept affects only one client. Without this listener, the error would crash the process.
  server.on("error", (error) => address.onRejection?.("accept", "unknown", error.message));
  const bound = server.address();
  return {
    url: address.url,
    port: typeof bound === "object" && bound !== null ? bound.port : 0,
    // The port is free at once. The callback of `close` would also wait for the accepted connections.
    close: async () => void server.close(),
    drain: () => drainServer(server),
  };
}
