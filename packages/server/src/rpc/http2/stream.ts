import type { InLine } from "../../lib/line.ts";
import type { LongMessage } from "../../lib/long-message.ts";
import type { Reservation } from "../read-admission.ts";
import type { OutgoingField } from "./hpack/encoder.ts";
import { STREAM_WINDOW_BYTES } from "./limits.ts";

/** The object that serves a stream. After `onCanceled` nothing else is called. */
export interface StreamOwner {
  /**
   * Receives a part of the body, `bytes[start, end)`, which must be copied to be kept; `isLast` ends the
   * request.
   */
  onData(bytes: Buffer, start: number, end: number, isLast: boolean): void;
  /** The request has ended without more data. */
  onEnd(): void;
  /** Either side has reset the stream, or the connection has closed. */
  onCanceled(): void;
  /** For tracked streams: the socket has taken all of the stream's data that it was given. */
  onSent(): void;
}

/** The operations of a stream. Its connection carries them out. */
export interface StreamHost {
  sendHeaders(stream: Http2Stream, fields: readonly OutgoingField[]): void;
  sendMessage(stream: Http2Stream, message: Uint8Array | LongMessage): void;
  sendBody(stream: Http2Stream, bytes: Uint8Array): void;
  sendTrailers(stream: Http2Stream, fields: readonly OutgoingField[]): void;
  reset(stream: Http2Stream, code: number): void;
  consume(stream: Http2Stream, bytes: number): void;
  expect(stream: Http2Stream, bytes: number): void;
}

/**
 * One request and its response. The states are those of RFC 9113, section 5.1: half-closed when one side
 * has finished, closed when both have or after a reset.
 */
export class Http2Stream implements InLine {
  readonly id: number;
  readonly host: StreamHost;
  owner: StreamOwner | undefined = undefined;

  /** The client has ended its request. */
  isRemoteClosed = false;
  /** Bytes that the client may still send. */
  receiveWindow: number = STREAM_WINDOW_BYTES;
  /** Bytes processed for which the client has not yet got new window. */
  unacknowledged = 0;
  /** Extra receive window, lent for a long message. */
  loan = 0;
  /** Extra receive window that the stream waits for. */
  wanted = 0;
  /** Bytes of the body that `content-length` still announces; -1 without that header. */
  bytesLeft: number;
  emptyFrames = 0;

  /** The socket has taken a part of the response's body. Kept for tracked streams only. */
  isAnswered = false;
  /** The last frame of the response is sent, or the stream was reset. */
  isClosed = false;
  sendWindow: number;
  /** Data that waits for the window or the socket; it begins in `queue[0]` at `queueOffset`. */
  queue: (Uint8Array | LongMessage)[] | undefined = undefined;
  queueOffset = 0;
  queuedBytes = 0;
  /** Memory that the queue keeps. */
  keptBytes = 0;
  /** Bytes sent from the queue so far. */
  dequeuedBytes = 0;
  /** Set if the response counts against the budget for reads instead of that for connections. */
  reservation: Reservation | undefined = undefined;
  /** True while the stream is in the line of those that may send; `place` is its position there. */
  isReady = false;
  place = 0;
  /** True if the owner wants calls of `onSent`. */
  isTracked = false;
  /** For tracked streams: bytes given to the socket that it has not taken. */
  unflushedBytes = 0;
  /** Trailers to be sent after the queue. */
  trailers: readonly OutgoingField[] | undefined = undefined;

  /** The monotonic time at which the stream was opened. */
  openedMs: number = Infinity;
  /** Memory counted for the head and for other data kept with the stream. */
  headBytes = 0;

  constructor(id: number, host: StreamHost, sendWindow: number, contentLength: number) {
    this.id = id;
    this.host = host;
    this.sendWindow = sendWindow;
    this.bytesLeft = contentLength;
  }
}
