/** Holds a connection's input until `turn-scheduler.ts` has room for it, and stops reading while it holds much. */
import type { Socket } from "node:net";
import type { Share } from "../../../base/lib/fair-queue.ts";
import { getConnectionShare } from "../../../base/lib/client-share.ts";
import type { CallClient } from "../service.ts";
import { ConnectionError } from "./error-codes.ts";
import type { FrameReader } from "./frame-reader.ts";
import type { InputSource, TurnScheduler } from "./turn-scheduler.ts";

const BUFFERED_BYTES_MAX = 32 * 1024;

/** A call that has requests, or the end of them, still to deliver to its handler. */
export interface Deliverer {
  resumeDelivery(): void;
}

export interface ConnectionInputOptions {
  readonly socket: Socket;
  readonly client: CallClient;
  readonly reader: FrameReader;
  readonly scheduler: TurnScheduler;
  /** True while reading has to stay paused, because the client does not read. */
  readonly isBlocked: () => boolean;
  readonly onProcessed: () => void;
  readonly onError: (error: ConnectionError) => void;
}

export class ConnectionInput implements InputSource {
  readonly #options: ConnectionInputOptions;
  #share: Share | undefined;
  #chunks: Buffer[] = [];
  /** The position of the unprocessed input in the first chunk. */
  #offset = 0;
  #deliverers: Deliverer[] = [];
  #isScheduled = false;
  retainedBytes = 0;
  /** True if reading is paused because the server is behind. */
  isPaused = false;

  constructor(options: ConnectionInputOptions) {
    this.#options = options;
  }

  get share(): Share {
    return (this.#share ??= getConnectionShare(this.#options.client));
  }

  push(chunk: Buffer): void {
    const { scheduler, socket } = this.#options;
    this.#chunks.push(chunk);
    this.retainedBytes += chunk.length;
    if (!this.#isScheduled) {
      this.#isScheduled = true;
      scheduler.run(this);
    }
    if (this.retainedBytes < BUFFERED_BYTES_MAX) return;
    this.isPaused = true;
    socket.pause();
  }

  /** Calls `resumeDelivery` after the frames that are being processed, or else in the connection's next slice. */
  deliverLater(deliverer: Deliverer): void {
    this.#deliverers.push(deliverer);
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#options.scheduler.runLater(this);
  }

  /** Discards the input. */
  stop(): void {
    this.#options.reader.stop();
    this.#chunks = [];
    this.#deliverers = [];
    this.retainedBytes = 0;
  }

  process(): boolean {
    const { socket, isBlocked, onError, onProcessed } = this.#options;
    try {
      // Requests that have been parsed go first, so that no more of them accumulate.
      this.#deliver();
      this.#parse();
      this.#deliver();
    } catch (error) {
      if (!(error instanceof ConnectionError)) throw error;
      onError(error);
    }
    if (this.isPaused && this.retainedBytes < BUFFERED_BYTES_MAX) {
      this.isPaused = false;
      if (!isBlocked()) socket.resume();
    }
    onProcessed();
    this.#isScheduled = this.#chunks.length > 0 || this.#deliverers.length > 0;
    return this.#isScheduled;
  }

  #parse(): void {
    const { reader, scheduler } = this.#options;
    while (this.#chunks.length > 0 && scheduler.hasRoom) {
      const chunk = this.#chunks[0]!;
      this.#offset = reader.push(chunk, this.#offset, scheduler);
      if (this.#offset < chunk.length || this.#chunks.shift() === undefined) return;
      this.#offset = 0;
      this.retainedBytes -= chunk.length;
    }
  }

  #deliver(): void {
    const { scheduler } = this.#options;
    while (this.#deliverers.length > 0 && scheduler.hasRoom) {
      this.#deliverers.shift()!.resumeDelivery();
    }
  }
}
