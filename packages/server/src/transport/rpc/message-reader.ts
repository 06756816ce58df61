/**
 * Splits a request body into gRPC messages (one flag byte, a four-byte length, then the data), regardless of
 * DATA frame boundaries.
 *
 * A message contained in a single frame is passed on without copying. Any other message is accumulated in a
 * buffer that grows with the data received, not with the declared length.
 */
import { GrpcCode } from "@kvorum/proto";
import type { ServerCallOptions } from "./call.ts";
import { inflate } from "./compression.ts";
import { STREAM_WINDOW_BYTES } from "./http2/limits.ts";
import { RpcError } from "./status.ts";

export const PREFIX_BYTES = 5;
const COMPRESSED = 1;
const INITIAL_BUFFER_BYTES = 16 * 1024;
/** Cap on the extra window requested for one message, because flow-control windows are limited to 31 bits. */
const EXPECT_BYTES_MAX = 2 ** 30;

export interface MessageSink {
  /** `wireBytes` is the size of the message as received, with its prefix. `bytes` may be a view of a larger buffer. */
  onMessage(bytes: Buffer, wireBytes: number): void;
}

export class MessageReader {
  readonly #call: Omit<ServerCallOptions, "head">;
  readonly #sink: MessageSink;
  #prefixBytes = 0;
  /** The flags and length parsed from the prefix so far. */
  #flags = 0;
  #length = 0;
  #buffer: Buffer | undefined;
  #bytes = 0;
  #isStopped = false;

  constructor(call: Omit<ServerCallOptions, "head">, sink: MessageSink) {
    this.#call = call;
    this.#sink = sink;
  }

  /** True if a message is partially received. An incomplete prefix does not count. */
  get isPartial(): boolean {
    return this.#prefixBytes === PREFIX_BYTES;
  }

  /** Throws `RpcError` for a message that is too large or malformed. */
  push(chunk: Buffer, start: number, end: number): void {
    let offset = start;
    while (offset < end && !this.#isStopped) {
      if (this.#prefixBytes < PREFIX_BYTES) offset = this.#readPrefix(chunk, offset, end);
      if (this.#prefixBytes < PREFIX_BYTES) return;
      if (this.#bytes === 0 && end - offset >= this.#length) {
        const message = chunk.subarray(offset, offset + this.#length);
        offset += this.#length;
        // The prefix may have come in an earlier frame.
        this.#call.stream.expectedBytes = 0;
        this.#emit(message);
      } else {
        offset = this.#accumulate(chunk, offset, end);
      }
    }
  }

  /** Stops reading and frees the buffer; may be called from inside `onMessage`. */
  stop(): void {
    this.#isStopped = true;
    this.#releaseBuffer();
  }

  #releaseBuffer(): void {
    if (this.#buffer !== undefined) this.#call.connection.addBuffered(-this.#buffer.length);
    this.#buffer = undefined;
    this.#bytes = 0;
    this.#prefixBytes = 0;
  }

  #readPrefix(chunk: Buffer, start: number, end: number): number {
    let offset = start;
    while (offset < end && this.#prefixBytes < PREFIX_BYTES) {
      const byte = chunk[offset++]!;
      if (this.#prefixBytes === 0) this.#flags = byte;
      this.#length = this.#prefixBytes === 0 ? 0 : this.#length * 256 + byte;
      this.#prefixBytes += 1;
    }
    if (this.#prefixBytes < PREFIX_BYTES) return offset;
    const { context, request } = this.#call;
    checkPrefix(this.#flags, this.#length, context.messageBytesMax, request.encoding);
    if (this.#length === 0 && offset === end) this.#emit(chunk.subarray(offset, offset));
    return offset;
  }

  #accumulate(chunk: Buffer, start: number, end: number): number {
    const count = Math.min(end - start, this.#length - this.#bytes);
    const needed = this.#bytes + count;
    const buffer = this.#ensureCapacity(needed);
    chunk.copy(buffer, this.#bytes, start, start + count);
    this.#bytes = needed;
    const { stream } = this.#call;
    stream.host.expect(stream, Math.min(this.#length - needed, EXPECT_BYTES_MAX));
    if (needed === this.#length) {
      const message = buffer.subarray(0, needed);
      this.#releaseBuffer();
      this.#prefixBytes = PREFIX_BYTES;
      this.#emit(message);
    }
    return start + count;
  }

  #ensureCapacity(bytes: number): Buffer {
    const old = this.#buffer;
    if (old !== undefined && old.length >= bytes) return old;
    // Flow control limits the total of the windows it grants, so a message that fits in its window needs no more steps.
    // A wide window is not part of that total.
    const { receiveWindow, extraWindow } = this.#call.stream;
    const grantedBytes = Math.min(receiveWindow, STREAM_WINDOW_BYTES + extraWindow);
    const isGranted = old !== undefined && this.#length - bytes <= grantedBytes;
    const doubled = Math.max(bytes, INITIAL_BUFFER_BYTES, (old?.length ?? 0) * 2);
    const buffer = Buffer.allocUnsafeSlow(
      isGranted ? this.#length : Math.min(doubled, this.#length),
    );
    if (old !== undefined) old.copy(buffer, 0, 0, this.#bytes);
    this.#buffer = buffer;
    this.#call.connection.addBuffered(buffer.length - (old?.length ?? 0));
    return buffer;
  }

  #emit(message: Buffer): void {
    const { context, request } = this.#call;
    this.#prefixBytes = 0;
    const isCompressed = this.#flags === COMPRESSED && request.encoding === "gzip";
    const bytes = isCompressed ? inflate(message, context.messageBytesMax) : message;
    this.#sink.onMessage(bytes, message.length + PREFIX_BYTES);
  }
}

/** Throws `RpcError` if the message must be rejected. */
export function checkPrefix(
  flags: number,
  length: number,
  messageBytesMax: number,
  encoding: string,
): void {
  if (length > messageBytesMax) {
    const message = `grpc: received message larger than max (${length} vs. ${messageBytesMax})`;
    throw new RpcError(GrpcCode.ResourceExhausted, message);
  }
  if (flags > COMPRESSED) {
    const message = `grpc: received unexpected payload format ${flags}`;
    throw new RpcError(GrpcCode.Internal, message);
  }
  if (flags === COMPRESSED && encoding !== "gzip") {
    const message = "grpc: compressed flag set with identity or empty encoding";
    throw new RpcError(GrpcCode.Internal, message);
  }
}
