/**
 * One end of a TCP connection in simulated time, with as much of `net.Socket` as the RPC server uses. Its send buffer has no
 * limit, so a slow client exerts backpressure only through HTTP/2 flow control, as gRPC clients do.
 */
import { EventEmitter } from "node:events";
import type { Socket } from "node:net";
import type { SimClock } from "../sim-clock.ts";

const LATENCY_MS = 0.2;
/** Node reads this much at a time. */
const READ_BYTES_MAX = 64 * 1024;

export class SimSocket extends EventEmitter {
  readonly writableLength = 0;
  readonly writableNeedDrain = false;
  remoteAddress: string | undefined;
  remotePort: number | undefined;
  destroyed = false;
  bytesRead = 0;
  bytesWritten = 0;
  readonly #clock: SimClock;
  #peer: SimSocket = this;
  readonly #unread: Buffer[] = [];
  #isPaused = false;
  #isReadDue = false;

  constructor(clock: SimClock) {
    super();
    this.#clock = clock;
    // A connection that waits for admission has no reader yet.
    this.on("newListener", (event) => event === "data" && this.#readSoon());
  }

  get writable(): boolean {
    return !this.destroyed;
  }

  connect(peer: SimSocket): void {
    this.#peer = peer;
    peer.#peer = this;
  }

  asSocket(): Socket {
    return this as unknown as Socket;
  }

  write(chunk: Uint8Array, onWritten?: () => void): boolean {
    if (this.destroyed) return false;
    this.bytesWritten += chunk.length;
    for (let start = 0; start < chunk.length; start += READ_BYTES_MAX) {
      // The writer reuses its buffers.
      this.#peer.#unread.push(Buffer.from(chunk.subarray(start, start + READ_BYTES_MAX)));
    }
    this.#peer.#readSoon();
    if (onWritten !== undefined) queueMicrotask(onWritten);
    return true;
  }

  cork(): void {}

  uncork(): void {}

  isPaused(): boolean {
    return this.#isPaused;
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#readSoon();
  }

  end(): void {
    this.destroy();
  }

  destroy(): void {
    if (this.destroyed) return;
    this.destroyed = true;
    this.#clock.defer(() => this.emit("close"));
    const peer = this.#peer;
    peer.#clock.setTimer(LATENCY_MS, () => peer.destroy());
  }

  #readSoon(): void {
    if (this.#isReadDue || this.#unread.length === 0) return;
    this.#isReadDue = true;
    this.#clock.setTimer(LATENCY_MS, () => {
      this.#isReadDue = false;
      while (!this.#isPaused && !this.destroyed && this.listenerCount("data") > 0) {
        const chunk = this.#unread.shift();
        if (chunk === undefined) return;
        this.bytesRead += chunk.length;
        this.emit("data", chunk);
      }
    });
  }
}
