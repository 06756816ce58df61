/**
 * Splits a byte stream into frames. A frame contained in one chunk is passed on as a view of that chunk; a frame that
 * spans chunks is assembled in its own buffer. Buffers are never reused, so handlers may retain views of a payload.
 */
import { frameSizeError } from "./error-codes.ts";
import { FRAME_HEADER_BYTES, readUint31 } from "./frames.ts";

/** Receives frames. The payload is `bytes[start, end)`. */
export interface FrameHandler {
  onFrame(header: FrameInfo, bytes: Buffer, start: number, end: number): void;
}

/** A reader reuses one object for all frames, so it is valid only during the callback. */
export interface FrameInfo {
  readonly type: number;
  readonly flags: number;
  readonly streamId: number;
}

/** Limits how many frames are read at a time. */
export interface FrameMeter {
  readonly hasRoom: boolean;
  count(requests: number, bytes: number): void;
}

/** A unary request is a HEADERS frame and a DATA frame. */
const REQUESTS_PER_FRAME = 1 / 2;

export class FrameReader {
  readonly #handler: FrameHandler;
  readonly #frameBytesMax: number;
  readonly #info = { type: 0, flags: 0, streamId: 0 };
  #isStopped = false;
  /** The bytes received so far of an incomplete frame. */
  #partial: Buffer | undefined;
  #partialBytes = 0;

  constructor(handler: FrameHandler, frameBytesMax: number) {
    this.#handler = handler;
    this.#frameBytesMax = frameBytesMax;
  }

  /** Size of the buffer for an incomplete frame. */
  get retainedBytes(): number {
    return this.#partial === undefined ? 0 : this.#partial.length;
  }

  stop(): void {
    this.#isStopped = true;
    this.#partial = undefined;
  }

  /**
   * Reads the chunk from `start`, and returns the position at which `meter` had no more room, or the chunk's length.
   * Throws `ConnectionError` for an oversized frame. Errors from the handler propagate.
   */
  push(chunk: Buffer, start = 0, meter?: FrameMeter): number {
    let offset = start;
    if (this.#partial !== undefined) {
      offset = this.#continuePartial(chunk);
      meter?.count(0, offset);
    }
    while (!this.#isStopped && chunk.length - offset >= FRAME_HEADER_BYTES) {
      const end = offset + FRAME_HEADER_BYTES + this.#payloadLength(chunk, offset);
      if (end > chunk.length) break;
      if (meter?.hasRoom === false) return offset;
      this.#emit(chunk, offset, end);
      meter?.count(REQUESTS_PER_FRAME, end - offset);
      offset = end;
    }
    if (offset < chunk.length && !this.#isStopped) this.#bufferPartial(chunk, offset);
    return chunk.length;
  }

  #payloadLength(bytes: Buffer, offset: number): number {
    const length = (bytes[offset]! << 16) | (bytes[offset + 1]! << 8) | bytes[offset + 2]!;
    if (length > this.#frameBytesMax) throw frameSizeError(`frame of ${length} bytes`);
    return length;
  }

  #emit(bytes: Buffer, offset: number, end: number): void {
    const info = this.#info;
    info.type = bytes[offset + 3]!;
    info.flags = bytes[offset + 4]!;
    info.streamId = readUint31(bytes, offset + 5);
    this.#handler.onFrame(info, bytes, offset + FRAME_HEADER_BYTES, end);
  }

  #bufferPartial(chunk: Buffer, offset: number): void {
    const remaining = chunk.length - offset;
    const isHeaderKnown = remaining >= FRAME_HEADER_BYTES;
    const bytes = FRAME_HEADER_BYTES + (isHeaderKnown ? this.#payloadLength(chunk, offset) : 0);
    this.#partial = Buffer.allocUnsafeSlow(bytes);
    this.#partialBytes = 0;
    this.#append(chunk, offset);
  }

  /** Appends as much of the chunk as fits in the partial frame. Returns the offset of the remainder. */
  #append(chunk: Buffer, offset: number): number {
    const partial = this.#partial!;
    const count = Math.min(partial.length - this.#partialBytes, chunk.length - offset);
    chunk.copy(partial, this.#partialBytes, offset, offset + count);
    this.#partialBytes += count;
    return offset + count;
  }

  /** Continues the partial frame. Returns the number of bytes consumed from the chunk. */
  #continuePartial(chunk: Buffer): number {
    let offset = 0;
    if (this.#partialBytes < FRAME_HEADER_BYTES) {
      offset = this.#append(chunk, 0);
      if (this.#partialBytes < FRAME_HEADER_BYTES) return offset;
      const header = this.#partial!;
      if (header.length === FRAME_HEADER_BYTES) {
        const bytes = FRAME_HEADER_BYTES + this.#payloadLength(header, 0);
        this.#partial = Buffer.allocUnsafeSlow(bytes);
        header.copy(this.#partial);
      }
    }
    offset = this.#append(chunk, offset);
    const frame = this.#partial!;
    if (this.#partialBytes === frame.length) {
      this.#partial = undefined;
      this.#emit(frame, 0, frame.length);
    }
    return offset;
  }
}
