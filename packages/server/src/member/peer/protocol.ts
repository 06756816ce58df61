/**
 * Paths, headers, status codes and limits of the peer port. Apart from the Raft stream (an HTTP upgrade, if possible)
 * everything is ordinary HTTP, so that `curl` works.
 */
export const PATHS = {
  stream: "/raft/stream",
  /** The second request of a stream that a proxy did not let upgrade. */
  callback: "/raft/callback",
  snapshot: "/raft/snapshot",
  compareLog: "/raft/compare",
  members: "/members",
  /** Followed by the decimal member id. */
  promote: "/members/promote/",
  hashKV: "/members/hashkv",
  freeSpace: "/members/room",
  memory: "/members/memory",
  lastBackup: "/members/last-backup",
  restoreSpace: "/members/restore-space",
  diagnosis: "/members/diagnosis",
  erase: "/history/erase",
  historySegments: "/history/segments",
  historyChunk: "/history/chunk",
  /** Followed by the name of an operation. */
  certificates: "/certificates/",
  leases: "/leases",
  leasesInternal: "/leases/internal",
  version: "/version",
} as const;

export const STREAM_PROTOCOL = "kvorum-raft-1";

export const HEADERS = {
  clusterId: "x-etcd-cluster-id",
  /** The sender's origin id (see `PeerIdentity`), in hexadecimal. */
  originId: "x-cluster-origin",
  /** The sender's member id, in hexadecimal. */
  from: "x-server-from",
  /** The intended recipient's member id, in hexadecimal. */
  to: "x-raft-to",
  /** Sent only over etcd's protocol: the sender's etcd version. */
  etcdVersion: "x-server-version",
  /** The sender's Kvorum release. */
  version: "x-kvorum-version",
  /** The sender's capabilities, comma-separated. */
  capabilities: "x-kvorum-capabilities",
  /** Sent with a rejection: the needed capabilities that the sender lacks. */
  missingCapabilities: "x-kvorum-missing-capabilities",
  /** Sent with a rejection: the earliest release that the cluster accepts. */
  neededVersion: "x-kvorum-needed-version",
  /** Sent with the member list if the cluster requires TLS. */
  tlsRequired: "x-kvorum-tls-required",
  /** The sender's `--leader-priority`. */
  leaderPriority: "x-leader-priority",
  /** The sender's peer URLs, comma-separated. */
  peerUrls: "x-peerurls",
  /** Present if the sender was moved to its `peerUrls`, which are then dialed beside those of a stale member list. */
  moved: "x-kvorum-moved",
  /** Tells a member of 0.9.0 that the member that accepts its stream serves calls on it. */
  calls: "x-kvorum-calls",
  /** Pairs a request for a stream with its callback. */
  callbackToken: "x-kvorum-callback-token",
} as const;

/** The headers of an endless response, which ask proxies not to buffer, compress or cache it. */
export const STREAMING_HEADERS = {
  "content-type": "application/octet-stream",
  "cache-control": "no-store, no-transform",
  "x-accel-buffering": "no",
} as const;

/** The peer does not serve this path. */
export const STATUS_NOT_FOUND = 404;
/** The receiver's callback has failed. Not a 5xx status, for which a proxy would count the receiver as unhealthy. */
export const STATUS_NO_CALLBACK = 424;
/** The sender has been removed from the cluster. */
export const STATUS_REMOVED = 410;
/** The receiver belongs to a different cluster, or is not the intended member. */
export const STATUS_MISMATCH = 412;
/** The sender's build does not support every request type in the cluster's log. */
export const STATUS_TOO_OLD = 426;

export const LINK_HEARTBEAT_INTERVAL_MS = 1_000;
/** How long to wait for a peer to accept a stream, unless `peerTimeoutMs` is longer. */
export const DIAL_TIMEOUT_MS = 5_000;
/** Messages are dropped once a stream has this many unsent bytes. Raft retransmits what it needs. */
export const STREAM_BUFFERED_BYTES_MAX: number = 64 * 1024 * 1024;
/** Maximum size of the Raft message that precedes a snapshot. It holds only a log position and the member ids. */
export const SNAPSHOT_MESSAGE_BYTES_MAX: number = 1024 * 1024;
/** Timeout for receiving the headers of a request. */
export const HEADER_TIMEOUT_MS = 10_000;
/** Timeout for receiving any request other than a snapshot upload. Its response only has to make progress. */
export const REQUEST_TIMEOUT_MS = 60_000;
/** Idle timeout for connections to the peer port, so that a dead snapshot sender cannot block other snapshots. */
export const IDLE_TIMEOUT_MS = 30_000;
/** How long the server keeps an idle keep-alive connection open. A new one costs up to three round trips. */
export const KEEP_ALIVE_MS = 30_000;
/**
 * How long the client keeps an idle connection. Shorter than `KEEP_ALIVE_MS`, so that it never sends a
 * request on a connection that the server is closing. Node.js shortens it for a server that announces less.
 */
export const IDLE_CONNECTION_MS = 20_000;
/** Maximum number of connections to the peer port, provided the process has enough file descriptors. */
export const CONNECTIONS_MAX = 1024;
/** Maximum number of pooled connections to one peer, which leaves room for the other members among its own. */
export const POOLED_CONNECTIONS_MAX = 512;
/** Maximum size of a request body on the peer port, except for snapshots. */
const REQUEST_BYTES_MAX = 1024 * 1024;

/** How long a healthy peer may be silent during a handshake or an exchange. This is etcd's timeout for dialing a peer. */
export function peerTimeoutMs(electionTimeoutMs: number): number {
  return 1_000 + electionTimeoutMs;
}

export async function readBody(
  message: AsyncIterable<Buffer>,
  bytesMax: number = REQUEST_BYTES_MAX,
  name = "request body",
): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of message) {
    bytes += chunk.length;
    if (bytes > bytesMax) throw new RangeError(`${name} too large`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
