/** Tracks the usage of each connection, and orders connections for eviction. */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { ClientAccount } from "./memory/client-account.ts";
import { getRawSocket } from "./tls.ts";

/**
 * The newest quarter of the connections is never evicted, so that they have time to handshake. The oldest quarter is
 * evicted late, because those connections predate any flood.
 */
const PROTECTED_FRACTION = 1 / 4;

/** Usage of a connection, kept up to date by the protocol that serves it. */
export class ConnectionUsage {
  /** The client's IP address, if it has one. */
  host: string | undefined = undefined;
  openRequests = 0;
  /** Monotonic time of the last request; 0 before the first. */
  lastRequestMs = 0;
  /** Set for Raft streams, which are evicted last. */
  isEssential = false;
  /** Set on client ports, unless the memory guard is off. */
  account: ClientAccount | undefined = undefined;
  /** Closes the connection once the calls that end by themselves have their responses. Only HTTP/2 can do so. */
  retire: (() => void) | undefined = undefined;
}

const USAGES = new WeakMap<Socket, ConnectionUsage>();

/** `socket` may be plain or TLS. */
export function getConnectionUsage(socket: Socket): ConnectionUsage {
  const raw = getRawSocket(socket);
  return USAGES.getOrInsertComputed(raw, () => new ConnectionUsage());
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
  if (usage.isEssential) return 3;
  if (usage.lastRequestMs === 0) return 0;
  return isOld ? 2 : 1;
}

/** Each kind of open-ended call has its own size, so the sum tells a session or a lock from a leaked watch. */
function shapeOf({ account, openRequests }: ConnectionUsage): number {
  return account === undefined ? openRequests : Math.floor(account.bytes / 1024);
}

/**
 * Takes connections in accept order, and returns those that may be evicted, in the order of eviction. Leaked connections
 * resemble each other, so within a rank, the most common combination of host and open calls goes first. Of those, the
 * ones with a further request in flight go last.
 */
export function orderForEviction(sockets: readonly Socket[]): Socket[] {
  const protectedCount = Math.floor(sockets.length * PROTECTED_FRACTION);
  const hosts = new Map<string | undefined, Map<number, { size: number }>>();
  const candidates = sockets.map((socket, index) => {
    const usage = getConnectionUsage(socket);
    const groups = hosts.getOrInsert(usage.host, new Map());
    const group = groups.getOrInsert(shapeOf(usage), { size: 0 });
    group.size++;
    return { socket, usage, group, rank: evictionRank(usage, index < protectedCount) };
  });
  return candidates
    .slice(0, sockets.length - protectedCount)
    .sort(
      (a, b) =>
        a.rank - b.rank ||
        b.group.size - a.group.size ||
        a.usage.openRequests - b.usage.openRequests ||
        a.usage.lastRequestMs - b.usage.lastRequestMs,
    )
    .map(({ socket }) => socket);
}
