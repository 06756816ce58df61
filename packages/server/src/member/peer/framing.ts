/**
 * Framing of a peer stream: a 32-bit little-endian length followed by one encoded Raft message. A zero length
 * is a link heartbeat, which distinguishes an idle stream from a dead one.
 */
import { ByteWriter } from "../../consensus/raft/codec/byte-writer.ts";
import { writeMessage } from "../../consensus/raft/codec/message-codec.ts";
import type { Message } from "../../consensus/raft/messages.ts";

/** A longer frame means that the peer is not speaking this protocol, and the stream is closed. */
const FRAME_BYTES_MAX: number = 512 * 1024 * 1024;

const HEADER_BYTES = 4;

export const LINK_HEARTBEAT: Uint8Array = new Uint8Array(HEADER_BYTES);

/** Enough heartbeats to fill a packet of any size. */
export const LINK_PROBE: Uint8Array = new Uint8Array(64 * 1024);

/** Acknowledges a link heartbeat. The reverse direction of a stream carries only heartbeats, acks and the results of calls. */
export const LINK_ACK: Buffer = Buffer.of(1);

export function frameHeader(length: number): Uint8Array {
  const header = Buffer.allocUnsafe(HEADER_BYTES);
  header.writeUInt32LE(length, 0);
  return header;
}

/** Buffers kept for reuse. A write usually completes before the next two are made. */
const POOLED_WRITERS_MAX = 3;
const POOLED_BYTES_MAX = 4 * 1024 * 1024;

/** Encodes each batch of messages into one reused buffer. Given several buffers, TLS would copy them into a new one. */
export class FrameWriter {
  readonly #free: ByteWriter[] = [];

  /** Writes the frames to `sink`, and returns the size of the messages without their headers. */
  write(
    messages: readonly Message[],
    sink: { write(bytes: Uint8Array, done: () => void): unknown },
  ): number {
    const writer = this.#free.pop() ?? new ByteWriter();
    writer.clear();
    for (const message of messages) writer.framed(() => writeMessage(writer, message));
    const messageBytes = writer.length - messages.length * HEADER_BYTES;
    sink.write(writer.bytes(), () => {
      const isReusable = writer.capacity <= POOLED_BYTES_MAX;
      if (isReusable && this.#free.length < POOLED_WRITERS_MAX) this.#free.push(writer);
    });
    return messageBytes;
  }
}

/** Splits a byte stream into frames, regardless of chunk boundaries. Heartbeats are counted but not returned. */
export class FrameReader {
  /** Number of heartbeats received so far. */
  heartbeats = 0;
  #pending: Buffer[] = [];
  #pendingBytes = 0;
  /** The next frame, or else its header, is incomplete until this many bytes are pending. */
  #neededBytes = HEADER_BYTES;

  /** Returns the frames that `chunk` completes, in order. Throws RangeError if a length exceeds the limit. */
  push(chunk: Buffer): Buffer[] {
    const frames: Buffer[] = [];
    this.#pending.push(chunk);
    this.#pendingBytes += chunk.length;
    if (this.#pendingBytes < this.#neededBytes) return frames;
    const bytes = this.#pending.length === 1 ? chunk : Buffer.concat(this.#pending);
    let offset = 0;
    for (;;) {
      this.#neededBytes = HEADER_BYTES + readLength(bytes, offset);
      const end = offset + this.#neededBytes;
      if (end > bytes.length) break;
      if (this.#neededBytes === HEADER_BYTES) this.heartbeats += 1;
      else frames.push(bytes.subarray(offset + HEADER_BYTES, end));
      offset = end;
    }
    this.#pendingBytes = bytes.length - offset;
    this.#pending = this.#pendingBytes > 0 ? [bytes.subarray(offset)] : [];
    return frames;
  }
}

/** Returns 0 if the header at `offset` is incomplete. */
function readLength(bytes: Buffer, offset: number): number {
  const length = offset + HEADER_BYTES > bytes.length ? 0 : bytes.readUInt32LE(offset);
  if (length <= FRAME_BYTES_MAX) return length;
  throw new RangeError(`peer frame of ${length} bytes exceeds the limit`);
}
