/**
 * The connections of a server: accepts them, detects HTTP/2 or HTTP/1, and flushes their output in one batch
 * at the end of each event-loop iteration.
 */
import type { RequestListener, Server } from "node:http";
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import type { Clock } from "../../base/env/env.ts";
import type { SlabPool } from "../../base/lib/slab-pool.ts";
import { clientAddress } from "./client-address.ts";
import { assignClient, type Client } from "./client.ts";
import { serveHttp1 } from "./http1-first-request.ts";
import { Http1Drain } from "./http1-drain.ts";
import { openAccount, withBodyAdmission } from "./memory/http1-memory.ts";
import { createHttp1Server } from "./http1-server.ts";
import {
  type ConnectionOptions,
  type ConnectionServer,
  Http2Connection,
} from "./http2/connection.ts";
import { PREFACE } from "./http2/frames.ts";
import { pendingConnectionsMax, PREFACE_TIMEOUT_MS, SERVER_BYTES_MAX } from "./http2/limits.ts";
import { BufferBudget } from "./memory/buffer-budget.ts";
import { createOutputSlabPool } from "./http2/output.ts";
import type { RequestHead } from "./http2/request-head.ts";
import type { Http2Stream, StreamOwner } from "./http2/stream.ts";
import type { ReadAdmission } from "./memory/read-admission.ts";
import type { OnRejection } from "./rejections.ts";

/** With mTLS, more parts of a member wait for an HTTP/1 connection to close than the ten at which Node warns of a leak. */
const SOCKET_LISTENERS_MAX = 20;

export interface ConnectionsOptions {
  readonly clock: Clock;
  readonly connection: ConnectionOptions;
  /** Memory budget shared by all connections. Defaults to `SERVER_BYTES_MAX`. */
  readonly memoryBytesMax?: number | undefined;
  readonly reads?: ReadAdmission | undefined;
  readonly onRejection?: OnRejection | undefined;
  /** Serves HTTP/1 connections. If omitted, they are closed. */
  readonly onHttp1?: RequestListener | undefined;
  readonly acceptsLongHeads?: boolean | undefined;
  readonly openStream: (
    stream: Http2Stream,
    head: RequestHead,
    connection: Http2Connection,
  ) => StreamOwner;
}

/**
 * Responses and watch events of different connections are interleaved, so a connection is written to once, at the end of
 * the event-loop iteration. Each one that waits holds a slab, so beyond this many the oldest is flushed at once.
 */
const UNFLUSHED_MAX = 1024;

export class Connections implements ConnectionServer {
  readonly clock: Clock;
  readonly slabs: SlabPool = createOutputSlabPool();
  readonly memory: BufferBudget;
  readonly reads: ReadAdmission | undefined;
  readonly onRejection: OnRejection | undefined;
  readonly options: ConnectionOptions;
  readonly openStream: ConnectionsOptions["openStream"];
  readonly #http1: Server | undefined;
  readonly #http1Drain: Http1Drain;
  readonly #sockets = new Set<Socket>();
  readonly #open = new Set<Http2Connection>();
  readonly #pending = new Set<Http2Connection | Socket>();
  readonly #pendingMax: number;
  #toFlush: Http2Connection[] = [];
  readonly #flushAll = (): void => this.#flush();
  #isDraining = false;
  #onEmpty: (() => void) | undefined;

  constructor(options: ConnectionsOptions) {
    this.clock = options.clock;
    this.options = options.connection;
    this.memory = new BufferBudget(options.memoryBytesMax ?? SERVER_BYTES_MAX, options.clock);
    this.#pendingMax = pendingConnectionsMax(options.memoryBytesMax);
    this.reads = options.reads;
    this.onRejection = options.onRejection;
    this.openStream = options.openStream;
    this.#http1Drain = new Http1Drain(options.clock);
    const { onHttp1, reads } = options;
    if (onHttp1 === undefined) return;
    const listener = reads ? withBodyAdmission(onHttp1, reads) : onHttp1;
    this.#http1 = createHttp1Server(this.#http1Drain.observe(listener), options);
    this.#http1.on("connection", (socket) => openAccount(socket, this.memory, this.onRejection));
  }

  /** Serves a socket, plain or TLS. */
  accept(socket: Socket): void {
    // The client disconnected while the socket was queued, so `close` has already been emitted.
    if (socket.destroyed) return;
    socket.on("error", () => socket.destroy());
    socket.setMaxListeners(SOCKET_LISTENERS_MAX);
    if (this.#pending.size >= this.#pendingMax) this.#closeOldestPending();
    this.#sockets.add(socket);
    this.#pending.add(socket);
    const timer = this.clock.setTimer(PREFACE_TIMEOUT_MS, () => socket.destroy());
    socket.once("close", () => {
      timer.cancel();
      this.#pending.delete(socket);
      this.#sockets.delete(socket);
      this.#notifyIfEmpty();
    });
    readPreface(socket, (bytes, isHttp2) => {
      timer.cancel();
      this.#pending.delete(socket);
      if (isHttp2) this.#serveHttp2(socket, bytes.subarray(PREFACE.length));
      else this.#serveHttp1(socket, bytes);
    });
  }

  get hasHttp1(): boolean {
    return this.#http1 !== undefined;
  }

  /** Opens an in-process connection to the HTTP/1 server on behalf of `client`. */
  connectHttp1(client: Client): Duplex {
    const [near, far] = duplexPair();
    near.once("close", () => far.destroy());
    // After a clean end `near` still has data to read, so destroy it only if `far` was aborted.
    far.once("close", () => far.writableFinished || near.destroy());
    assignClient(client, far);
    this.#http1?.emit("connection", far);
    return near;
  }

  requestFlush(connection: Http2Connection): void {
    if (this.#toFlush.length === 0) this.clock.defer(this.#flushAll);
    this.#toFlush.push(connection);
    const excess = this.#toFlush.length - UNFLUSHED_MAX;
    if (excess > 0) this.#toFlush[excess - 1]!.flushEarly();
  }

  onReady(connection: Http2Connection): void {
    this.#pending.delete(connection);
    if (this.#isDraining) connection.drain();
  }

  onClose(connection: Http2Connection): void {
    this.#pending.delete(connection);
    this.#open.delete(connection);
  }

  owners(): StreamOwner[] {
    return [...this.#open].flatMap((connection) => connection.owners());
  }

  /** Bytes retained for clients: requests, header blocks and unsent responses. */
  get retainedBytes(): number {
    return this.memory.usedBytes;
  }

  /** True if a complete request waits for its handler, and not for its client to read. */
  get isHandling(): boolean {
    return this.#http1Drain.isHandling || [...this.#open].some(({ isHandling }) => isHandling);
  }

  /**
   * Asks every client to leave. A connection in its handshake is asked afterwards, because its client may have sent a
   * request already.
   */
  drain(): void {
    this.#isDraining = true;
    for (const connection of this.#open) if (!this.#pending.has(connection)) connection.drain();
    this.#http1Drain.start();
  }

  /** Closes the connections that have no request. Call after `drain`. Resolves when the last connection is closed. */
  close(): Promise<void> {
    for (const socket of [...this.#pending]) socket.destroy();
    // Closes idle HTTP/1 connections and stops Node's timeout checks for the others.
    this.#http1?.close();
    return new Promise((resolve) => {
      this.#onEmpty = resolve;
      this.#notifyIfEmpty();
    });
  }

  /** Flushes pending output, then closes every connection. */
  closeAll(): void {
    for (const connection of this.#open) connection.flush();
    for (const socket of [...this.#sockets]) {
      socket.destroySoon();
      const timer = this.clock.setTimer(FORCE_CLOSE_TIMEOUT_MS, () => socket.destroy());
      socket.once("close", () => timer.cancel());
    }
  }

  #closeOldestPending(): void {
    const oldest = this.#pending.values().next().value!;
    const address =
      oldest instanceof Http2Connection ? oldest.client.address : clientAddress(oldest);
    this.onRejection?.("handshakes", address);
    this.#pending.delete(oldest);
    oldest.destroy();
  }

  #serveHttp2(socket: Socket, rest: Buffer): void {
    const connection = new Http2Connection(socket, this);
    this.#open.add(connection);
    this.#pending.add(connection);
    connection.start(rest);
  }

  #serveHttp1(socket: Socket, bytes: Buffer): void {
    if (this.#http1 === undefined) {
      socket.destroy();
      return;
    }
    socket.unshift(bytes);
    this.#http1Drain.add(socket);
    serveHttp1(this.#http1, socket, bytes);
  }

  #flush(): void {
    const connections = this.#toFlush;
    this.#toFlush = [];
    for (let index = 0; index < connections.length; index++) connections[index]!.flush();
  }

  #notifyIfEmpty(): void {
    if (this.#sockets.size === 0) this.#onEmpty?.();
  }
}

/** How long a closing connection may take to send its last bytes before it is destroyed. */
const FORCE_CLOSE_TIMEOUT_MS = 200;

/**
 * Reads until the first bytes distinguish HTTP/2 from HTTP/1 (RFC 9113, section 3.4). The caller handles the
 * socket's other events.
 */
function readPreface(
  socket: Socket,
  onDetected: (received: Buffer, isHttp2: boolean) => void,
): void {
  let bytes: Buffer = Buffer.alloc(0);
  const onData = (chunk: Buffer): void => {
    bytes = bytes.length === 0 ? chunk : Buffer.concat([bytes, chunk]);
    const common = Math.min(bytes.length, PREFACE.length);
    const isPreface = bytes.compare(PREFACE, 0, common, 0, common) === 0;
    if (isPreface && common < PREFACE.length) return;
    socket.off("data", onData);
    onDetected(bytes, isPreface);
  };
  socket.on("data", onData);
}

class PipeEnd extends Duplex {
  peer: PipeEnd = this;
  /** Mirrors `Socket.bytesRead`. */
  bytesRead = 0;
  /** Completes the peer's pending write once this side's reader wants more data. */
  #resumePeer: (() => void) | undefined;

  override _read(): void {
    const resume = this.#resumePeer;
    this.#resumePeer = undefined;
    resume?.();
  }

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    // An empty chunk triggers no read, so its write would never complete.
    if (chunk.length === 0) return done();
    this.peer.#resumePeer = done;
    this.peer.bytesRead += chunk.length;
    this.peer.push(chunk);
  }

  override _final(done: () => void): void {
    this.peer.once("end", done).push(null);
  }
}

/**
 * Two connected in-process streams. Unlike those of `stream.duplexPair`, they count the bytes read.
 *
 * Each stream reads what is written to the other, with backpressure.
 */
export function duplexPair(): [Duplex, Duplex] {
  const near = new PipeEnd();
  const far = new PipeEnd();
  near.peer = far;
  far.peer = near;
  return [near, far];
}
