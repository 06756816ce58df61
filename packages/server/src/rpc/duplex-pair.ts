/** Two connected in-process streams. Node.js 21 and 22.0 to 22.5 lack `stream.duplexPair`. */
import { Duplex } from "node:stream";

class PipeEnd extends Duplex {
  peer: PipeEnd = this;
  /** Mirrors `Socket.bytesRead`. */
  bytesRead = 0;
  /** Completes the peer's pending write once this side's reader wants more data. */
  #resumePeer: (() => void) | undefined;

  override _read(): void {
    const resume = this.#resumePeer;
    this.#resumePeer = undefined;
    resume?.();
  }

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    // An empty chunk triggers no read, so its write would never complete.
    if (chunk.length === 0) return done();
    this.peer.#resumePeer = done;
    this.peer.bytesRead += chunk.length;
    this.peer.push(chunk);
  }

  override _final(done: () => void): void {
    this.peer.once("end", done).push(null);
  }
}

/** Each stream reads what is written to the other, with backpressure. */
export function duplexPair(): [Duplex, Duplex] {
  const near = new PipeEnd();
  const far = new PipeEnd();
  near.peer = far;
  far.peer = near;
  return [near, far];
}
