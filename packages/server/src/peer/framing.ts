/**
 * Framing of a peer stream: a 32-bit little-endian length followed by one encoded Raft message. A zero length
 * is a link heartbeat, which distinguishes an idle stream from a dead one.
 */

/** A longer frame means that the peer is not speaking this protocol, and the stream is closed. */
const FRAME_BYTES_MAX: number = 512 * 1024 * 1024;

const HEADER_BYTES = 4;

export const LINK_HEARTBEAT: Uint8Array = new Uint8Array(HEADER_BYTES);

/** Acknowledges a link heartbeat. The reverse direction of a stream carries only heartbeats and acks. */
export const LINK_ANSWER: Buffer = Buffer.of(1);

export function frameHeader(length: number): Uint8Array {
  const header = Buffer.allocUnsafe(HEADER_BYTES);
  header.writeUInt32LE(length, 0);
  return header;
}

/** Splits a byte stream into frames, regardless of chunk boundaries. Heartbeats are counted but not returned. */
export class FrameReader {
  /** Number of heartbeats received so far. */
  heartbeats = 0;
  #pending: Buffer[] = [];
  #pendingBytes = 0;
  /** Size of the current frame including its header; undefined until the header is complete. */
  #wanted: number | undefined;

  /** Returns the frames that `chunk` completes, in order. Throws RangeError if a length exceeds the limit. */
  push(chunk: Buffer): Buffer[] {
    this.#pending.push(chunk);
    this.#pendingBytes += chunk.length;
    const frames: Buffer[] = [];
    for (let frame = this.#take(); frame !== undefined; frame = this.#take()) {
      if (frame.length > 0) frames.push(frame);
      else this.heartbeats += 1;
    }
    return frames;
  }

  #take(): Buffer | undefined {
    this.#wanted ??= this.#frameLength();
    if (this.#wanted === undefined || this.#pendingBytes < this.#wanted) return undefined;
    const joined = this.#joined();
    const frame = joined.subarray(HEADER_BYTES, this.#wanted);
    const rest = joined.subarray(this.#wanted);
    this.#pending = rest.length > 0 ? [rest] : [];
    this.#pendingBytes = rest.length;
    this.#wanted = undefined;
    return frame;
  }

  #frameLength(): number | undefined {
    if (this.#pendingBytes < HEADER_BYTES) return undefined;
    const length = this.#joined().readUInt32LE(0);
    if (length > FRAME_BYTES_MAX)
      throw new RangeError(`peer frame of ${length} bytes exceeds the limit`);
    return HEADER_BYTES + length;
  }

  #joined(): Buffer {
    if (this.#pending.length > 1) this.#pending = [Buffer.concat(this.#pending)];
    return this.#pending[0] ?? Buffer.alloc(0);
  }
}
