import type { QueueItem } from "../../../base/lib/fifo-queue.ts";
import type { LongMessage } from "../../../base/lib/long-message.ts";
import type { Reservation } from "../memory/read-admission.ts";
import type { OutgoingField } from "./hpack/encoder.ts";

/** The object that serves a stream. No method is called after `onCanceled`. */
export interface StreamOwner {
  /** The connection is being evicted. An owner that would never end its stream must do so now. */
  onRetire?(): void;
  /** See `Call`. */
  readonly beforeAbort?: (() => Promise<void>) | undefined;
  /**
   * Receives body data in `bytes[start, end)`, which must be copied to be retained. `isLast` marks the end of
   * the request.
   */
  onData(bytes: Buffer, start: number, end: number, isLast: boolean): void;
  /** Called when the request ends without further data. */
  onEnd(): void;
  /** Called when either side resets the stream or the connection closes. */
  onCanceled(): void;
  /** For tracked streams: called when the socket has accepted all of the stream's data written so far. */
  onSent(): void;
}

/** The operations on a stream, implemented by its connection. */
export interface StreamHost {
  sendHeaders(stream: Http2Stream, fields: readonly OutgoingField[]): void;
  sendMessage(stream: Http2Stream, message: Uint8Array | LongMessage): void;
  sendBody(stream: Http2Stream, bytes: Uint8Array): void;
  sendTrailers(stream: Http2Stream, fields: readonly OutgoingField[]): void;
  reset(stream: Http2Stream, code: number): void;
  consume(stream: Http2Stream, bytes: number): void;
  expect(stream: Http2Stream, bytes: number): void;
  addBuffered(bytes: number): void;
}

/**
 * One request and its response. The states are those of RFC 9113, section 5.1: half-closed when one side
 * has finished, closed when both have or after a reset.
 */
export class Http2Stream implements QueueItem {
  readonly id: number;
  readonly host: StreamHost;
  owner: StreamOwner | undefined = undefined;

  /** True once the client has ended its request. */
  isRemoteClosed = false;
  /** Bytes that the client may still send. */
  receiveWindow = 0;
  /** Bytes that a lower initial window has taken from `receiveWindow`. */
  revokedWindow = 0;
  /** Bytes that the message being received still needs. */
  expectedBytes = 0;
  /** Bytes consumed but not yet returned to the client with a WINDOW_UPDATE. Negative after an advance. */
  unacknowledged = 0;
  /** Extra receive window granted for a large message. */
  extraWindow = 0;
  /** Extra receive window that the stream is waiting for. */
  requestedWindow = 0;
  /** Body bytes still expected according to `content-length`; -1 without that header. */
  bytesLeft: number;
  emptyFrames = 0;

  /** True once the socket has accepted part of the response body. Maintained only for tracked streams. */
  hasSentResponse = false;
  /** True once the last frame of the response has been sent or the stream has been reset. */
  isClosed = false;
  sendWindow: number;
  /** Data blocked on flow control or on the socket, starting at `queueOffset` in `queue[0]`. */
  queue: (Uint8Array | LongMessage)[] | undefined = undefined;
  queueOffset = 0;
  queuedBytes = 0;
  /** Memory retained by the queue. */
  retainedBytes = 0;
  /** Bytes sent from the queue so far. */
  dequeuedBytes = 0;
  /** Set if the response is charged to the read budget instead of the connection budget. */
  reservation: Reservation | undefined = undefined;
  /** True while the stream is in the sender's ready queue, at position `queueIndex`. */
  isReady = false;
  queueIndex = 0;
  /** True while the first queued message loads its next bytes. */
  isLoading = false;
  /** True for a "tracked" stream: one whose owner needs `onSent` callbacks. */
  isTracked = false;
  /** For tracked streams: bytes written that the socket has not accepted yet. */
  unflushedBytes = 0;
  /** Trailers to be sent after the queue. */
  trailers: readonly OutgoingField[] | undefined = undefined;

  /** The monotonic time at which the stream was opened. */
  openedMs: number = Infinity;
  /** How long the stream was held back before its call began. */
  delayMs = 0;
  /** Memory charged for the headers and other data retained with the stream. */
  headBytes = 0;

  constructor(id: number, host: StreamHost, sendWindow: number, contentLength: number) {
    this.id = id;
    this.host = host;
    this.sendWindow = sendWindow;
    this.bytesLeft = contentLength;
  }
}
