/**
 * Limits on what a client may make the server do, each with the attack that it stops. They hold for each
 * connection, except those for the server's memory. "Or close" means: above the limit the connection
 * ends with GOAWAY and ENHANCE_YOUR_CALM. Other connections are not affected.
 */

const KIB = 1024;
const MIB = 1024 * 1024;

/** Half-open connections, GHSA-6vch-q96h-7gc3: time limit for the preface and the first SETTINGS. */
export const PREFACE_TIMEOUT_MS = 10_000;
/** Connections of one server that are in their TLS handshake or preface; a further one closes the oldest. */
export const PENDING_CONNECTIONS_MAX = 1024;
/** Longest ClientHello of a TLS handshake; 2 KiB are usual. */
export const HELLO_BYTES_MAX: number = 16 * KIB;

/** Longest frame that we accept: the smallest limit that the protocol allows (SETTINGS_MAX_FRAME_SIZE). */
export const FRAME_BYTES_MAX: number = 16 * KIB;

/** CONTINUATION flood, CVE-2024-27316 and CVE-2023-45288: frames and bytes in one header block, or close. */
export const CONTINUATIONS_MAX = 8;
export const HEADER_BLOCK_BYTES_MAX: number = 128 * KIB;
/** Slow headers: time from HEADERS to END_HEADERS, or close. */
export const HEADER_BLOCK_TIMEOUT_MS = 10_000;

/**
 * HPACK bomb, CVE-2016-6581, and the HTTP/2 bomb of indexed references, CVE-2026-49975: the decoded size
 * of a header block, counted while it is decoded. Above the limit the call ends with ResourceExhausted;
 * above `BOMB_FACTOR` times the limit the connection closes.
 */
export const HEADER_LIST_BYTES_MAX: number = 64 * KIB;
export const HEADER_FIELDS_MAX = 512;
export const BOMB_FACTOR = 4;
/** Size of the dynamic table that clients may fill. */
export const HEADER_TABLE_BYTES_MAX: number = 4 * KIB;

/** Streams open at a time when the operator sets no limit. */
export const STREAMS_MAX = 16_384;
/**
 * HTTP/2 bomb, CVE-2026-49975: memory of the open streams, each counted with `STREAM_BYTES` and its
 * header list. Above `OPEN_STREAMS_BYTES_MAX` new streams are refused.
 */
export const STREAM_BYTES: number = KIB;
export const OPEN_STREAMS_BYTES_MAX: number = 32 * MIB;
/** Memory that the HTTP/1 server uses for a forwarded request, in addition to the stream's. */
export const FORWARDED_BYTES: number = 16 * KIB;
/**
 * Rapid reset, CVE-2023-44487: handlers that still run after their client has reset the stream. Above
 * the limit new streams are refused.
 */
export const ABANDONED_HANDLERS_MAX = 256;
/**
 * Resets by the client (CVE-2023-44487), and resets that a client's errors force on the server
 * (CVE-2025-8671, MadeYouReset), or close. The burst lets a client cancel a thousand calls at once.
 */
export const RESETS_BURST = 1000;
export const RESETS_PER_SECOND = 33;
/**
 * A stream that was open for longer counts for neither limit: its client gave up a slow call, and until
 * then the stream counted as one of the concurrent streams, which are limited too.
 */
export const RAPID_RESET_MS = 100;

/** SETTINGS flood, CVE-2019-9515, or close. */
export const SETTINGS_BURST = 100;
export const SETTINGS_PER_SECOND = 10;
/** Settings in one frame, or close. */
export const SETTINGS_ENTRIES_MAX = 32;
/** PRIORITY flood, CVE-2019-9513, and other frames without effect, or close. */
export const GLITCHES_BURST = 10_000;
export const GLITCHES_PER_SECOND = 330;

/**
 * PING flood, CVE-2019-9512, and every other frame that the server must answer: answers that the socket
 * has not taken. At the first limit the server stops reading, at the second the connection closes.
 */
export const UNSENT_ANSWERS_PAUSE = 100;
export const UNSENT_ANSWERS_MAX = 1000;
/** Pings that came too early, or close with `too_many_pings`. */
export const PING_STRIKES_MAX = 2;
/** The least time between pings of a client that has no stream open. */
export const IDLE_PING_INTERVAL_MS: number = 2 * 60 * 60 * 1000;

/** Empty frames, CVE-2019-9518: DATA without payload or END_STREAM on one stream, or close. */
export const EMPTY_DATA_MAX = 10;
/** WINDOW_UPDATE flood and dribble, CVE-2019-9511: 5 + 2 × (streams + 10 × DATA frames sent), or close. */
export const WINDOW_UPDATES_FREE = 5;
export const WINDOW_UPDATES_PER_STREAM = 2;
export const WINDOW_UPDATES_PER_DATA = 20;

/**
 * Slow read, CVE-2019-9517: above `CROWDED_BYTES` unsent bytes on a connection, its streams pause at
 * `CROWDED_SINK_BYTES_MAX` instead of their usual limit.
 */
export const CROWDED_BYTES: number = 4 * MIB;
export const CROWDED_SINK_BYTES_MAX: number = 64 * KIB;
/** Bytes that flow control allows but the client does not read. Above the limit the server stops reading. */
export const BLOCKED_BYTES_MAX: number = 1 * MIB;
/** A connection whose socket is full is closed when its client reads nothing for so long. */
export const STALLED_WRITE_TIMEOUT_MS = 60_000;

/** Receive window of a stream, until its message is known to be longer. */
export const STREAM_WINDOW_BYTES: number = 64 * KIB - 1;
/** Receive window of a connection: what all its streams may send before the server acknowledges it. */
export const CONNECTION_WINDOW_BYTES: number = 16 * MIB;
/**
 * Extra receive window for long messages, together with those that are being handled. Further messages wait
 * for their turn. A single message gets the window it needs, whatever its size.
 */
export const LOANED_BYTES_MAX: number = 16 * MIB;
/** The same while requests and loans take `THROTTLE_SHARE` of the server's budget. */
export const THROTTLED_LOANED_BYTES_MAX: number = MIB;
/**
 * Buffered bytes of requests that are incomplete or wait for their handler, in addition to one message
 * of full length, or close.
 */
export const HELD_REQUEST_BYTES_MAX: number = 64 * MIB;
/** Small DATA frames: overhead counted for each waiting message, in addition to its bytes. */
export const WAITING_MESSAGE_BYTES = 256;

/**
 * Many connections, each below its limits: the memory kept for all of them together. See
 * memory-budget.ts.
 */
export const SERVER_BYTES_MAX: number = 1024 * MIB;
/** The share is small, because a write is copied several times on its way to the disk. */
export const THROTTLE_SHARE = 0.25;
/** When requests take this share of the budget, connections that keep much are refused new streams. */
export const TIGHT_SHARE = 0.75;
/** A connection that keeps no more than this is never refused or closed to save the server's memory. */
export const SPARED_BYTES: number = 256 * KIB;

/** Time that a connection has to close after GOAWAY, or after our last byte, before it is cut. */
export const CLOSE_TIMEOUT_MS = 1_000;
