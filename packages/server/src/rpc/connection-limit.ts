/**
 * Limits the number of connections, and thus file descriptors, for a group of listeners. A new connection is always
 * accepted, because it may be the operator's. At the limit, existing connections are evicted instead: first those that
 * never sent a request, then idle ones, then busy ones. Among equals, those of the host with the most connections go
 * first.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { clientAddress, clientHost } from "./client-address.ts";
import { getRawSocket } from "./tls.ts";

/**
 * The newest quarter of the connections is never evicted, so that they have time to handshake. The oldest quarter is
 * evicted late, because those connections predate any flood.
 */
const PROTECTED_FRACTION = 1 / 4;
/** Connections are evicted in batches, because selecting them requires a full sort. */
const BATCH_FRACTION = 1 / 32;

/** Usage of a connection, kept up to date by the protocol that serves it. */
export class ConnectionUsage {
  openRequests = 0;
  /** Monotonic time of the last request; 0 before the first. */
  lastRequestMs = 0;
  /** Set for Raft streams, which are evicted last. */
  isEssential = false;
}

const USAGES = new WeakMap<Socket, ConnectionUsage>();

/** `socket` may be plain or TLS. */
export function getConnectionUsage(socket: Socket): ConnectionUsage {
  const raw = getRawSocket(socket);
  const usage = USAGES.get(raw) ?? new ConnectionUsage();
  USAGES.set(raw, usage);
  return usage;
}

/** Records an HTTP/1 request in the usage of its connection. */
export function trackRequest(
  request: IncomingMessage,
  response: ServerResponse,
  nowMs: number,
): void {
  const usage = getConnectionUsage(request.socket);
  usage.lastRequestMs = nowMs;
  usage.openRequests += 1;
  response.once("close", () => (usage.openRequests -= 1));
}

/** Connections with a lower rank are evicted first. */
function evictionRank(usage: ConnectionUsage, isOld: boolean): number {
  if (usage.isEssential) return 4;
  if (usage.lastRequestMs === 0) return 0;
  if (isOld) return 3;
  return usage.openRequests === 0 ? 1 : 2;
}

export class ConnectionLimit {
  readonly max: number;
  readonly #onEvicted: (address: string) => void;
  /** Maps each socket to its remote IP address, in accept order. */
  readonly #sockets = new Map<Socket, string | undefined>();

  constructor(max: number, onEvicted: (address: string) => void) {
    this.max = max;
    this.#onEvicted = onEvicted;
  }

  get size(): number {
    return this.#sockets.size;
  }

  /** Tracks a socket from accept, before any handshake, until it closes. */
  add(socket: Socket): void {
    if (this.#sockets.size >= this.max) this.#evict();
    this.#sockets.set(socket, clientHost(socket));
    socket.once("close", () => this.#sockets.delete(socket));
  }

  #evict(): void {
    const perHost = new Map<string | undefined, number>();
    for (const host of this.#sockets.values()) perHost.set(host, (perHost.get(host) ?? 0) + 1);
    const protectedCount = Math.floor(this.max * PROTECTED_FRACTION);
    const candidates = [...this.#sockets]
      .slice(0, this.max - protectedCount)
      .map(([socket, host], index) => {
        const usage = getConnectionUsage(socket);
        const rank = evictionRank(usage, index < protectedCount);
        return { socket, rank, hostConnections: perHost.get(host)!, usedMs: usage.lastRequestMs };
      })
      .sort(
        (a, b) => a.rank - b.rank || b.hostConnections - a.hostConnections || a.usedMs - b.usedMs,
      );
    for (const { socket } of candidates.slice(0, Math.ceil(this.max * BATCH_FRACTION))) {
      this.#onEvicted(clientAddress(socket));
      this.#sockets.delete(socket);
      socket.destroy();
    }
  }
}
