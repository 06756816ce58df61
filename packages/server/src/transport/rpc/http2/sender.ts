/**
 * Sends responses, subject to both flow-control windows (RFC 9113, section 5.2) and socket backpressure. Data
 * is written immediately if possible. Otherwise it is queued on its stream, and the streams are served
 * round-robin, one frame each.
 */
import { isBytes } from "@kvorum/proto";
import type { Clock } from "../../../base/env/env.ts";
import { FifoQueue } from "../../../base/lib/fifo-queue.ts";
import { getRetainedBytes, isLazy, type LongMessage } from "../../../base/lib/long-message.ts";
import { ConnectionError, Http2Code } from "./error-codes.ts";
import { Flag, FRAME_HEADER_BYTES, FrameType, putFrameHeader, WINDOW_BYTES_MAX } from "./frames.ts";
import { HpackEncoder, type OutgoingField } from "./hpack/encoder.ts";
import type { PeerSettings } from "./settings.ts";
import type { SocketWriter } from "./socket-writer.ts";
import type { Http2Stream } from "./stream.ts";
import type { TurnScheduler } from "./turn-scheduler.ts";

/** The gRPC message prefix: a one-byte compression flag and a four-byte length. */
const PREFIX_BYTES = 5;
const FRAME_BYTES_MAX = 16 * 1024;
/** The amount of queued data sent per event-loop iteration. Sending it takes a fraction of a millisecond. */
const ITERATION_BYTES = 256 * 1024;
/**
 * After an iteration that takes longer than this, proportionally more data is sent, so that a busy event loop does not
 * starve large responses.
 */
const TYPICAL_ITERATION_MS = 2;
const ITERATION_BYTES_MAX = 1024 * 1024;

function messagePrefix(length: number): Buffer {
  const prefix = Buffer.allocUnsafe(PREFIX_BYTES);
  prefix[0] = 0;
  prefix.writeUInt32BE(length, 1);
  return prefix;
}

export interface SenderOptions {
  readonly clock: Clock;
  readonly scheduler: Pick<TurnScheduler, "takeOutputShare">;
  /** Called when a stream's trailers have been written. */
  readonly onEnd: (stream: Http2Stream) => void;
}

export class Sender {
  readonly encoder: HpackEncoder = new HpackEncoder();
  readonly #writer: SocketWriter;
  readonly #peer: PeerSettings;
  readonly #scheduler: SenderOptions["scheduler"];
  readonly #onEnd: (stream: Http2Stream) => void;
  readonly #ready = new FifoQueue<Http2Stream>();
  #window = 65_535;
  #isPumping = false;
  #unflushed: Http2Stream[] = [];
  /** Queued data sent in this event-loop iteration. */
  #iterationBytes = 0;
  #iterationBytesMax = ITERATION_BYTES;
  /** The connection's part of what all connections may send in this iteration. */
  #shareBytes = Infinity;
  #iterationEndMs = Infinity;
  readonly #clock: Clock;
  /** Unsent bytes queued across all streams. */
  queuedBytes = 0;
  /** Memory retained by queued messages. Each is retained in full until its last byte has been sent. */
  retainedBytes = 0;
  /** Bytes sent from the queues so far. */
  dequeuedBytes = 0;
  dataFrames = 0;
  dataBytes = 0;
  headerBlocks = 0;

  constructor(
    writer: SocketWriter,
    peer: PeerSettings,
    { clock, scheduler, onEnd }: SenderOptions,
  ) {
    this.#scheduler = scheduler;
    this.#writer = writer;
    this.#peer = peer;
    this.#clock = clock;
    this.#onEnd = onEnd;
  }

  headers(stream: Http2Stream, fields: readonly OutgoingField[], endFlag = 0): void {
    const { encoder } = this;
    const { output } = this.#writer;
    this.headerBlocks += 1;
    const bound = encoder.maxEncodedBytes(fields);
    if (bound > this.#peer.maxFrameSize) {
      this.#sendLongHeaders(stream, fields, endFlag);
      return;
    }
    output.reserve(FRAME_HEADER_BYTES + bound);
    const offset = output.used;
    const payload = offset + FRAME_HEADER_BYTES;
    const end = encoder.write(output.slab, payload, fields);
    const flags = Flag.END_HEADERS | endFlag;
    putFrameHeader(output.slab, offset, end - payload, FrameType.HEADERS, flags, stream.id);
    output.used = end;
    this.#writer.afterWrite();
  }

  /** Sends a message with its prefix. Its bytes must not change until they are sent. */
  message(stream: Http2Stream, message: Uint8Array | LongMessage): void {
    const total = PREFIX_BYTES + message.length;
    if (!isBytes(message) || !this.#canSend(stream, total)) {
      this.#enqueue(stream, messagePrefix(message.length));
      if (message.length > 0) this.#enqueue(stream, message);
      this.pump();
      return;
    }
    this.#sendNow(stream, message);
  }

  #sendNow(stream: Http2Stream, bytes: Uint8Array): void {
    const total = PREFIX_BYTES + bytes.length;
    const { output } = this.#writer;
    const offset = this.#startData(stream, total, PREFIX_BYTES);
    const { slab } = output;
    slab[offset] = 0;
    slab[offset + 1] = bytes.length >>> 24;
    slab[offset + 2] = bytes.length >>> 16;
    slab[offset + 3] = bytes.length >>> 8;
    slab[offset + 4] = bytes.length;
    output.used = offset + PREFIX_BYTES;
    output.append(bytes);
    this.#writer.afterWrite();
    if (stream.isTracked) this.#track(stream, total);
  }

  /** Sends bytes without a prefix. They must not change until they are sent. */
  body(stream: Http2Stream, bytes: Uint8Array): void {
    if (bytes.length > 0) this.#enqueue(stream, bytes);
    this.pump();
  }

  /** Ends the stream once its queued data has been sent. */
  trailers(stream: Http2Stream, fields: readonly OutgoingField[]): void {
    if (stream.queuedBytes > 0) {
      stream.trailers = fields;
      return;
    }
    this.headers(stream, fields, Flag.END_STREAM);
    this.#onEnd(stream);
  }

  /** Discards the stream's unsent data. */
  drop(stream: Http2Stream): void {
    this.queuedBytes -= stream.queuedBytes;
    this.#addRetained(stream, -stream.retainedBytes);
    stream.queuedBytes = 0;
    stream.queueOffset = 0;
    stream.queue = undefined;
    stream.trailers = undefined;
    if (stream.isReady) this.#ready.delete(stream);
    stream.isReady = false;
  }

  /** Called at the end of an event-loop iteration, after its output was handed to the socket. */
  onIterationEnd(): void {
    if (this.#iterationBytes > 0) {
      const nowMs = this.#clock.monotonicMs();
      const scale = Math.max(1, (nowMs - this.#iterationEndMs) / TYPICAL_ITERATION_MS);
      this.#iterationBytesMax = Math.min(ITERATION_BYTES * scale, ITERATION_BYTES_MAX);
      this.#iterationEndMs = nowMs;
    }
    this.#iterationBytes = 0;
    this.pump();
  }

  /** Sends as much queued data as the windows and the socket allow, up to the per-iteration limit. */
  pump(): void {
    if (this.#isPumping) return;
    this.#isPumping = true;
    while (this.#window > 0 && !this.#writer.isBlocked) {
      if (this.#iterationBytes >= Math.min(this.#iterationBytesMax, this.#shareBytes)) {
        this.#writer.requestFlush();
        break;
      }
      const stream = this.#ready.shift();
      if (stream === undefined) break;
      stream.isReady = false;
      this.#sendQueued(stream);
      // Requeue the stream at the back.
      this.#makeReady(stream);
    }
    this.#isPumping = false;
  }

  /** Applies a connection-level WINDOW_UPDATE. */
  addWindow(bytes: number): void {
    this.#window += bytes;
    if (this.#window > WINDOW_BYTES_MAX) {
      throw new ConnectionError(Http2Code.FLOW_CONTROL_ERROR, "connection window overflow");
    }
    this.pump();
  }

  /** Adjusts the stream's window after WINDOW_UPDATE or SETTINGS. Returns false if the window overflows. */
  addStreamWindow(stream: Http2Stream, bytes: number): boolean {
    stream.sendWindow += bytes;
    if (stream.sendWindow > WINDOW_BYTES_MAX) return false;
    this.#makeReady(stream);
    this.pump();
    return true;
  }

  /** Called when the socket has accepted everything. Notifies the streams whose data was pending. */
  onFlushed(): void {
    if (this.#unflushed.length === 0) return;
    const streams = this.#unflushed;
    this.#unflushed = [];
    for (const stream of streams) {
      stream.unflushedBytes = 0;
      stream.hasSentResponse = true;
      if (!stream.isClosed) stream.owner?.onSent();
    }
  }

  #makeReady(stream: Http2Stream): void {
    if (stream.isReady || stream.isLoading || stream.queuedBytes === 0 || stream.sendWindow <= 0)
      return;
    stream.isReady = true;
    this.#ready.push(stream);
  }

  #track(stream: Http2Stream, bytes: number): void {
    if (stream.unflushedBytes === 0) this.#unflushed.push(stream);
    stream.unflushedBytes += bytes;
  }

  #canSend(stream: Http2Stream, bytes: number): boolean {
    return (
      stream.queuedBytes === 0 &&
      bytes <= stream.sendWindow &&
      bytes <= this.#window &&
      bytes <= FRAME_BYTES_MAX &&
      !this.#writer.isBlocked
    );
  }

  /** Writes a DATA frame header and reserves `reserveBytes` of payload. Returns the offset of the payload. */
  #startData(stream: Http2Stream, length: number, reserveBytes: number): number {
    const { output } = this.#writer;
    output.reserve(FRAME_HEADER_BYTES + reserveBytes);
    stream.sendWindow -= length;
    this.#window -= length;
    this.dataFrames += 1;
    this.dataBytes += length;
    return putFrameHeader(output.slab, output.used, length, FrameType.DATA, 0, stream.id);
  }

  #enqueue(stream: Http2Stream, bytes: Uint8Array | LongMessage): void {
    (stream.queue ??= []).push(bytes);
    stream.queuedBytes += bytes.length;
    this.queuedBytes += bytes.length;
    this.#addRetained(stream, getRetainedBytes(bytes));
    this.#makeReady(stream);
    // Request a flush even if nothing can be sent, because the flush updates the memory accounting.
    this.#writer.afterWrite();
  }

  #sendQueued(stream: Http2Stream): void {
    const windows = Math.min(stream.sendWindow, this.#window);
    const length = this.#countLoaded(
      stream,
      Math.min(stream.queuedBytes, windows, FRAME_BYTES_MAX),
    );
    if (length <= 0) return;
    const { output } = this.#writer;
    output.used = this.#startData(stream, length, 0);
    if (this.#iterationBytes === 0) this.#shareBytes = this.#scheduler.takeOutputShare();
    this.#iterationBytes += length;
    this.#moveQueued(stream, length);
    const { trailers } = stream;
    if (stream.queuedBytes === 0 && trailers !== undefined) {
      stream.trailers = undefined;
      this.headers(stream, trailers, Flag.END_STREAM);
      this.#onEnd(stream);
    } else {
      // A TLS socket accepts one write per event-loop iteration, so that write must grow with the iteration's limit.
      this.#writer.afterWrite(this.#iterationBytesMax / 2);
    }
    if (stream.isTracked) this.#track(stream, length);
  }

  /** Returns how many of the next `length` bytes can be sent now. A lazy message gets frames of its own. */
  #countLoaded(stream: Http2Stream, length: number): number {
    for (let i = 0, start = -stream.queueOffset; Math.max(start, 0) < length; i++) {
      const message = stream.queue![i]!;
      if (isLazy(message)) {
        if (i > 0) return start;
        const loading = message.load(length);
        if (loading === undefined) return Math.min(length, start + message.length);
        void this.#resumeAfter(stream, loading);
        return 0;
      }
      start += message.length;
    }
    return length;
  }

  async #resumeAfter(stream: Http2Stream, loading: Promise<void>): Promise<void> {
    stream.isLoading = true;
    try {
      await loading;
    } catch {
      if (stream.isClosed) return;
      // A status cannot follow half a message. etcd's client resumes its watches after this code.
      stream.host.reset(stream, Http2Code.INTERNAL_ERROR);
      stream.owner?.onCanceled();
      return;
    }
    stream.isLoading = false;
    this.#makeReady(stream);
    this.pump();
  }

  #moveQueued(stream: Http2Stream, length: number): void {
    const queue = stream.queue!;
    let remaining = length;
    let sent = 0;
    while (remaining > 0) {
      const bytes = queue[sent]!;
      const count = Math.min(remaining, bytes.length - stream.queueOffset);
      this.#writeToOutput(bytes, stream.queueOffset, count);
      remaining -= count;
      stream.queueOffset += count;
      if (stream.queueOffset < bytes.length) break;
      stream.queueOffset = 0;
      this.#addRetained(stream, -getRetainedBytes(bytes));
      if (!isBytes(bytes)) this.#releaseWhenSent(bytes);
      sent += 1;
    }
    queue.splice(0, sent);
    stream.queuedBytes -= length;
    this.queuedBytes -= length;
    stream.dequeuedBytes += length;
    this.dequeuedBytes += length;
  }

  #addRetained(stream: Http2Stream, bytes: number): void {
    stream.retainedBytes += bytes;
    this.retainedBytes += bytes;
  }

  #releaseWhenSent({ borrowedMemory }: LongMessage): void {
    if (borrowedMemory !== undefined) this.#writer.output.borrow(borrowedMemory);
  }

  #writeToOutput(bytes: Uint8Array | LongMessage, start: number, count: number): void {
    const { output } = this.#writer;
    if (isBytes(bytes)) output.append(bytes.subarray(start, start + count));
    else output.appendFrom(bytes, count);
  }

  /** Sends a header block that may not fit in one frame. */
  #sendLongHeaders(stream: Http2Stream, fields: readonly OutgoingField[], endFlag: number): void {
    const buffer = Buffer.allocUnsafe(this.encoder.maxEncodedBytes(fields));
    const block = buffer.subarray(0, this.encoder.write(buffer, 0, fields));
    const { output } = this.#writer;
    for (let offset = 0; offset < block.length || offset === 0; offset += FRAME_BYTES_MAX) {
      const part = block.subarray(offset, offset + FRAME_BYTES_MAX);
      const isFinal = offset + part.length >= block.length;
      const type = offset === 0 ? FrameType.HEADERS : FrameType.CONTINUATION;
      const endStreamFlag = offset === 0 ? endFlag : 0;
      const flags = endStreamFlag | (isFinal ? Flag.END_HEADERS : 0);
      output.reserve(FRAME_HEADER_BYTES);
      output.used = putFrameHeader(output.slab, output.used, part.length, type, flags, stream.id);
      output.append(part);
    }
    this.#writer.afterWrite();
  }
}
