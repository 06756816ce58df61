/**
 * Flow control for received data (RFC 9113, section 5.2). The connection window is large and always
 * replenished; the stream windows bound memory use. A stream whose message is known to exceed the default
 * window is granted extra window for the rest, so that the message arrives without a round trip per window.
 *
 * Extra window is limited in total and granted in FIFO order, so that among many large messages some can
 * always complete. Large messages count against that limit until their handlers settle, which throttles a
 * client that writes faster than the cluster commits.
 */
import { enhanceYourCalm } from "./error-codes.ts";
import { encodeWindowUpdate } from "./frames.ts";
import {
  CONNECTION_WINDOW_BYTES,
  BUFFERED_REQUEST_BYTES_MAX,
  EXTRA_WINDOW_BYTES_MAX,
  STREAM_WINDOW_BYTES,
  THROTTLED_EXTRA_WINDOW_BYTES_MAX,
} from "./limits.ts";
import type { SocketWriter } from "./socket-writer.ts";
import type { Http2Stream } from "./stream.ts";

const CONNECTION_UPDATE_BYTES = CONNECTION_WINDOW_BYTES / 4;
const STREAM_UPDATE_BYTES = (STREAM_WINDOW_BYTES + 1) / 2;
const INITIAL_WINDOW_BYTES = 65_535;

export class ReceiveFlow {
  readonly #writer: SocketWriter;
  readonly #messageBytesMax: number;
  readonly #onDemand: (isLarge: boolean) => void;
  readonly #waiting = new Set<Http2Stream>();
  #initialWindow = STREAM_WINDOW_BYTES;
  #bufferedBytesMax = BUFFERED_REQUEST_BYTES_MAX;
  #unacknowledged = 0;
  #extraWindow = 0;
  #bufferedBytes = 0;
  /** Total size of the large messages whose handlers are running. */
  #runningBytes = 0;
  /** True while the server is low on memory. The connection then gets about one large message at a time. */
  isThrottled = false;

  /** For `onDemand`, see `WideWindow`. */
  constructor(writer: SocketWriter, messageBytesMax: number, onDemand: (isLarge: boolean) => void) {
    this.#onDemand = onDemand;
    this.#writer = writer;
    this.#messageBytesMax = messageBytesMax;
  }

  /** Buffered bytes of requests that are incomplete or waiting for their handler. */
  get bufferedBytes(): number {
    return this.#bufferedBytes;
  }

  get extraWindowBytes(): number {
    return this.#extraWindow;
  }

  /** Buffered bytes, and those of the large messages that are being handled. */
  get requestBytes(): number {
    return this.#bufferedBytes + this.#runningBytes;
  }

  get hasWaitingStreams(): boolean {
    return this.#waiting.size > 0;
  }

  /** The receive window of a new stream. */
  get initialWindow(): number {
    return this.#initialWindow;
  }

  /** Applies our SETTINGS_INITIAL_WINDOW_SIZE. The windows of open streams may become negative. */
  setInitialWindow(bytes: number, streams: readonly Http2Stream[]): void {
    const delta = bytes - this.#initialWindow;
    if (delta === 0) return;
    this.#initialWindow = bytes;
    // A whole connection window may now arrive unthrottled, into buffers that grow by doubling.
    this.#bufferedBytesMax = BUFFERED_REQUEST_BYTES_MAX + 2 * CONNECTION_WINDOW_BYTES;
    for (const stream of streams) {
      stream.receiveWindow += delta;
      stream.revokedWindow = Math.max(0, -delta);
      this.#requestWindow(stream);
    }
  }

  /** Accounts for a request whose handler has started. `bytes` is negative when it settles. */
  addRunning(bytes: number): void {
    // Small requests cannot be throttled, so counting them would starve large ones.
    if (Math.abs(bytes) <= STREAM_WINDOW_BYTES) return;
    this.#runningBytes += bytes;
    this.#grantExtraWindow();
  }

  /** Opens the connection's window to its full size. */
  open(): void {
    this.#writer.sendControl(encodeWindowUpdate(0, CONNECTION_WINDOW_BYTES - INITIAL_WINDOW_BYTES));
  }

  /**
   * Accounts for a DATA frame on any stream. The connection window needs no check, because it is replenished
   * long before it is exhausted.
   */
  receive(bytes: number): void {
    this.#unacknowledged += bytes;
    if (this.#unacknowledged < CONNECTION_UPDATE_BYTES) return;
    this.#writer.sendControl(encodeWindowUpdate(0, this.#unacknowledged));
    this.#unacknowledged = 0;
  }

  /** Accounts for a DATA frame on its stream. Returns false if it exceeds the stream's window. */
  receiveOnStream(stream: Http2Stream, bytes: number): boolean {
    stream.receiveWindow -= bytes;
    if (stream.receiveWindow >= 0 || bytes === 0) return true;
    // .NET reserves window for a whole message, and sends all of it even after it has acknowledged a lower window.
    return (
      stream.receiveWindow + stream.revokedWindow >= 0 &&
      this.#bufferedBytes <= BUFFERED_REQUEST_BYTES_MAX
    );
  }

  /** Called when the stream has consumed `bytes` bytes, to replenish its window by that amount. */
  consume(stream: Http2Stream, bytes: number): void {
    if (stream.isRemoteClosed || stream.isClosed) return;
    const released = Math.min(bytes, stream.extraWindow);
    if (released > 0) this.#releaseExtraWindow(stream, released);
    stream.unacknowledged += bytes - released;
    if (stream.unacknowledged >= STREAM_UPDATE_BYTES) this.#grant(stream, stream.unacknowledged);
  }

  /** Called when the stream's message needs `bytes` more bytes, and with 0 when it is complete. */
  expect(stream: Http2Stream, bytes: number): void {
    const isNewMessage = stream.expectedBytes === 0;
    stream.expectedBytes = bytes;
    // A message that was completed with revoked window would never use up a later grant.
    if (bytes === 0 && this.#waiting.delete(stream)) this.#grantExtraWindow();
    this.#requestWindow(stream);
    if (isNewMessage && bytes > STREAM_UPDATE_BYTES) this.#onDemand(true);
  }

  #requestWindow(stream: Http2Stream): void {
    if (stream.isRemoteClosed) return;
    if (stream.expectedBytes === 0) return this.#permitHalfClose(stream);
    const missing = stream.expectedBytes - stream.receiveWindow;
    if (missing <= 0) return;
    stream.requestedWindow = missing;
    this.#waiting.add(stream);
    this.#grantExtraWindow();
  }

  /**
   * Keeps one byte of window open between messages: without it, nghttp2 does not send even the empty DATA frame that
   * ends a request. The next replenishment is smaller by the same amount.
   */
  #permitHalfClose(stream: Http2Stream): void {
    const bytes = 1 - stream.receiveWindow;
    if (bytes <= 0) return;
    stream.unacknowledged -= bytes;
    stream.receiveWindow += bytes;
    this.#writer.sendControl(encodeWindowUpdate(stream.id, bytes));
  }

  /** Accounts for buffered request bytes. `bytes` is negative when they are freed. */
  addBuffered(bytes: number): void {
    this.#bufferedBytes += bytes;
    if (bytes > 0 && this.#bufferedBytes > this.#bufferedBytesMax + this.#messageBytesMax) {
      throw enhanceYourCalm("too much request data without a complete request");
    }
  }

  /** Called when the stream will receive nothing more. */
  release(stream: Http2Stream): void {
    this.#waiting.delete(stream);
    if (stream.extraWindow > 0) this.#releaseExtraWindow(stream, stream.extraWindow);
  }

  #releaseExtraWindow(stream: Http2Stream, bytes: number): void {
    stream.extraWindow -= bytes;
    this.#extraWindow -= bytes;
    this.#grantExtraWindow();
  }

  #grantExtraWindow(): void {
    const limit = this.isThrottled ? THROTTLED_EXTRA_WINDOW_BYTES_MAX : EXTRA_WINDOW_BYTES_MAX;
    for (const stream of this.#waiting) {
      const extra = this.#extraWindow === 0 ? 0 : this.#extraWindow + stream.requestedWindow;
      if (extra + this.#runningBytes > limit) return;
      this.#waiting.delete(stream);
      const bytes = stream.requestedWindow;
      stream.requestedWindow = 0;
      stream.extraWindow += bytes;
      this.#extraWindow += bytes;
      stream.receiveWindow += bytes;
      this.#writer.sendControl(encodeWindowUpdate(stream.id, bytes));
    }
  }

  #grant(stream: Http2Stream, bytes: number): void {
    stream.unacknowledged = 0;
    stream.receiveWindow += bytes;
    this.#writer.sendControl(encodeWindowUpdate(stream.id, bytes));
    this.#onDemand(false);
  }
}
