/**
 * Paths, headers, status codes and limits of the peer port. Apart from the Raft stream (an HTTP upgrade)
 * everything is ordinary HTTP, so that `curl` works.
 */
export const PATHS = {
  stream: "/raft/stream",
  snapshot: "/raft/snapshot",
  members: "/members",
  /** Followed by the decimal member id. */
  promote: "/members/promote/",
  hashKV: "/members/hashkv",
  room: "/members/room",
  erase: "/history/erase",
  historySegments: "/history/segments",
  historyChunk: "/history/chunk",
  leases: "/leases",
  leasesInternal: "/leases/internal",
  version: "/version",
} as const;

export const STREAM_PROTOCOL = "kvorum-raft-1";

export const HEADERS = {
  clusterId: "x-etcd-cluster-id",
  /** Hexadecimal; see `PeerIdentity`. */
  originId: "x-cluster-origin",
  /** Hexadecimal id of the member that sends. */
  from: "x-server-from",
  /** Hexadecimal id of the member that the sender believes it is talking to. */
  to: "x-raft-to",
  /** The sender's release of Kvorum. Members of the first release do not send it. */
  version: "x-kvorum-version",
  /** In a refusal: the first release that the refusing member's cluster accepts. */
  neededVersion: "x-kvorum-needed-version",
  /** The sender's `--leader-priority`. Members of the first release do not send it. */
  leaderPriority: "x-leader-priority",
  /** Peer URLs of the member that sends, separated by commas. */
  ownUrls: "x-peerurls",
} as const;

/** The receiver knows that the sender was removed from the cluster. */
export const STATUS_REMOVED = 410;
/** The receiver belongs to another cluster, or is another member. */
export const STATUS_MISMATCH = 412;
/** The sender's release does not know all that the cluster has in its log. */
export const STATUS_TOO_OLD = 426;

/** An idle stream carries a link heartbeat this often. */
export const LINK_HEARTBEAT_INTERVAL_MS = 1_000;
/** A peer has this long to accept a stream. */
export const DIAL_TIMEOUT_MS = 5_000;
/** Unsent bytes on one stream beyond which messages are dropped; Raft repeats those that matter. */
export const STREAM_BUFFERED_BYTES_MAX: number = 64 * 1024 * 1024;
/** Limit for the message before a snapshot, which holds a position and the ids of the members. */
export const SNAPSHOT_MESSAGE_BYTES_MAX: number = 1024 * 1024;
/** A connection has this long to send the head of a request. */
export const HEAD_TIMEOUT_MS = 10_000;
/** A small request has this long to be sent and answered. */
export const REQUEST_TIMEOUT_MS = 60_000;
/** The upload of a snapshot may pause for this long. A sender that died must not block other snapshots. */
export const SILENCE_MS = 30_000;
/** The server keeps an idle connection for this long. */
export const KEEP_ALIVE_MS = 5_000;
/**
 * The client keeps it for less, so that it never sends a request on a connection that the server is
 * closing.
 */
export const IDLE_CONNECTION_MS = 3_000;
/** Limit of connections to the peer port, if the process has enough file descriptors. */
export const CONNECTIONS_MAX = 1024;
/** Limit for a request body on the peer port, except for snapshots. */
export const REQUEST_BYTES_MAX: number = 1024 * 1024;
