/**
 * Limits on the work that a client can cause, each with the attack it mitigates. They apply per connection,
 * except for the server-wide memory limits. Exceeding a limit marked "fatal" closes that connection with
 * GOAWAY and ENHANCE_YOUR_CALM; other connections are not affected.
 */

const KIB = 1024;
const MIB = 1024 * 1024;

/**
 * Half-open connections, GHSA-6vch-q96h-7gc3: timeout for the TLS handshake, the preface and the first SETTINGS. It
 * exceeds the 20 seconds for which gRPC clients try to connect.
 */
export const PREFACE_TIMEOUT_MS = 30_000;
export const PENDING_CONNECTIONS_MIN = 1024;
const PENDING_CONNECTION_BYTES = 32 * KIB;

/** Maximum connections in the TLS handshake or preface, for a memory budget. Beyond it, the oldest is closed. */
export function pendingConnectionsMax(budgetBytes = 0): number {
  return Math.max(PENDING_CONNECTIONS_MIN, Math.floor(budgetBytes / PENDING_CONNECTION_BYTES));
}

/** Maximum size of a TLS ClientHello; 2 KiB is typical. */
export const HELLO_BYTES_MAX: number = 16 * KIB;

/** Maximum frame size that we accept: the lowest SETTINGS_MAX_FRAME_SIZE that the protocol allows. */
export const FRAME_BYTES_MAX: number = 16 * KIB;

/** CONTINUATION flood, CVE-2024-27316 and CVE-2023-45288: frames and bytes per header block. Fatal. */
export const CONTINUATIONS_MAX = 8;
export const HEADER_BLOCK_BYTES_MAX: number = 128 * KIB;
/** Slow headers: time from HEADERS to END_HEADERS, or for the head of an HTTP/1 request. Fatal. */
export const HEADER_BLOCK_TIMEOUT_MS = 10_000;

/**
 * HPACK bomb, CVE-2016-6581, and the HTTP/2 bomb of indexed references, CVE-2026-49975: the decoded size of a
 * header block, measured during decoding. Above the limit the call ends with ResourceExhausted; above
 * `BOMB_FACTOR` times the limit the connection closes.
 */
export const HEADER_LIST_BYTES_MAX: number = 64 * KIB;
export const HEADER_FIELDS_MAX = 512;
export const BOMB_FACTOR = 4;
/** Size of the dynamic table that clients may fill. */
export const HEADER_TABLE_BYTES_MAX: number = 4 * KIB;

/** The number of stream IDs that a client has. */
export const STREAMS_MAX: number = 2 ** 30;
/**
 * HTTP/2 bomb, CVE-2026-49975: memory of the open streams, each charged `STREAM_BYTES` plus its header list.
 * Above `OPEN_STREAMS_FRACTION` of the server's budget, the connection's new streams are refused.
 */
export const STREAM_BYTES: number = KIB;
export const OPEN_STREAMS_FRACTION = 0.5;
/** The charge of a stream with ordinary headers, from which its connection's stream limit follows. */
export const TYPICAL_STREAM_BYTES: number = 2 * KIB;
/** The charge of an open-ended call in its `ClientAccount` covers its stream and a header list of up to this size. */
export const COVERED_HEAD_BYTES: number = KIB;
/** Memory that the HTTP/1 server uses for a forwarded request, in addition to the stream's. */
export const FORWARDED_BYTES: number = 16 * KIB;
/**
 * Rapid reset, CVE-2023-44487: handlers that still run after their client has reset the stream. Above
 * the limit new streams wait. A refusal would fail the client's other writes, which grpc-go retries only once.
 */
export const ABANDONED_HANDLERS_MAX = 256;
/**
 * Rate of resets that waste a handler's work (CVE-2023-44487). Above it, the streams that the client opens in the next
 * `SLOWDOWN_MS` wait `RAPID_RESET_MS` for their handlers. For resets that the client's errors provoke (CVE-2025-8671,
 * MadeYouReset), the same rate is fatal.
 */
export const RESETS_BURST = 1000;
export const RESETS_PER_SECOND = 33;
export const SLOWDOWN_MS = 1_000;
/** Rate of resets sent by the client, including those of waiting and closed streams. Fatal. */
export const RESET_FLOOD_BURST = 10_000;
export const RESET_FLOOD_PER_SECOND = 2_000;
/**
 * A reset counts toward the limits above only if the stream is younger than this. Resetting an older stream cancels
 * a slow call, which the concurrent stream limit already covers.
 */
export const RAPID_RESET_MS = 100;

/**
 * The frames that may be in flight on a stream that the server ends before its request: a window of DATA, the half-close
 * and a reset. They count toward no rate.
 */
export const LATE_FRAMES_PER_STREAM = 6;
export const LATE_FRAMES_MAX = 1_000_000;

/** SETTINGS flood, CVE-2019-9515. Fatal. */
export const SETTINGS_BURST = 100;
export const SETTINGS_PER_SECOND = 10;
/** Entries per SETTINGS frame. Fatal. */
export const SETTINGS_ENTRIES_MAX = 32;
/** PRIORITY flood, CVE-2019-9513, and other frames that have no effect. Fatal. */
export const GLITCHES_BURST = 10_000;
export const GLITCHES_PER_SECOND = 330;

/**
 * PING flood, CVE-2019-9512, and any other frame that requires a reply. Counts the replies that the socket has not
 * accepted yet. At `UNSENT_REPLIES_PAUSE` the server stops reading; `UNSENT_REPLIES_MAX` is fatal.
 */
export const UNSENT_REPLIES_PAUSE = 100;
export const UNSENT_REPLIES_MAX = 1000;
/** Consecutive pings that arrived too early, where the keepalive policy applies. Fatal, with `too_many_pings`. */
export const PING_STRIKES_MAX = 2;
/** Rate of pings with no response between them, on every port. Fatal, with `too_many_pings`. */
export const PINGS_BURST = 1000;
export const PINGS_PER_SECOND = 200;

/** Empty frames, CVE-2019-9518: consecutive DATA frames of a stream with neither payload nor END_STREAM. Fatal. */
export const EMPTY_DATA_MAX = 10;
/**
 * WINDOW_UPDATE flood and data dribble, CVE-2019-9511. A connection may send 5 + 2 × (streams + 10 × DATA frames sent)
 * updates. Fatal.
 */
export const WINDOW_UPDATES_FREE = 5;
export const WINDOW_UPDATES_PER_STREAM = 2;
export const WINDOW_UPDATES_PER_DATA = 20;

/**
 * Slow read, CVE-2019-9517: when a connection has more than `CONGESTED_BYTES` unsent, its streams pause at
 * `CONGESTED_SINK_BYTES_MAX` instead of their usual high-water mark.
 */
export const CONGESTED_BYTES: number = 4 * MIB;
export const CONGESTED_SINK_BYTES_MAX: number = 64 * KIB;
/** Output that flow control allows but the client does not read. Above this, the server stops reading. */
export const BLOCKED_BYTES_MAX: number = 1 * MIB;
/** A connection whose socket buffer is full is closed if its client reads nothing for this long. */
export const STALLED_WRITE_TIMEOUT_MS = 60_000;

/** Receive window of a stream, unless its message is known to be larger. */
export const STREAM_WINDOW_BYTES: number = 64 * KIB - 1;
/** Replaces it for a distant client, until the connection's large and buffered requests exceed `WIDE_REQUEST_BYTES_MAX`. */
export const WIDE_WINDOW_BYTES: number = 4 * MIB;
export const WIDE_REQUEST_BYTES_MAX: number = 8 * MIB;
/** Receive window of a connection: the total that its streams may send before a WINDOW_UPDATE. */
export const CONNECTION_WINDOW_BYTES: number = 16 * MIB;
/**
 * Total extra receive window for large messages, including those being handled. Further messages are queued.
 * A single message always gets the window it needs, regardless of its size.
 */
export const EXTRA_WINDOW_BYTES_MAX: number = 16 * MIB;
/** Replaces `EXTRA_WINDOW_BYTES_MAX` while requests and extra windows exceed `THROTTLE_FRACTION` of the budget. */
export const THROTTLED_EXTRA_WINDOW_BYTES_MAX: number = MIB;
/**
 * Buffered bytes of requests that are incomplete or waiting for their handler, on top of one maximum-size
 * message. Fatal.
 */
export const BUFFERED_REQUEST_BYTES_MAX: number = 64 * MIB;
/** Small DATA frames: overhead charged for each queued message, in addition to its size. */
export const QUEUED_MESSAGE_OVERHEAD_BYTES = 256;

/**
 * Maximum memory retained across all connections, since many connections can each stay within their own limits. See
 * `BufferBudget`.
 */
export const SERVER_BYTES_MAX: number = 1024 * MIB;
/**
 * The fraction of the budget at which large requests are throttled. It is small because a write is copied several times
 * on its way to disk.
 */
export const THROTTLE_FRACTION = 0.25;
/** When requests exceed this fraction of the budget, new streams are refused on connections above `EXEMPT_BYTES`. */
export const PRESSURE_FRACTION = 0.75;
/**
 * A connection that retains at most this much is exempt from memory pressure: its streams are not refused and it is not
 * closed.
 */
export const EXEMPT_BYTES: number = 256 * KIB;

/** How long a client has to close the connection after GOAWAY, or after our last byte, before it is destroyed. */
export const CLOSE_TIMEOUT_MS = 1_000;
/** How long the calls on a connection that is evicted for its memory have to finish. */
export const RETIRE_TIMEOUT_MS = 5_000;
