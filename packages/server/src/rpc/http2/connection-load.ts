/**
 * Memory that a connection keeps for its client, and what follows from it: whether streams should hold
 * back their output, and whether new streams are refused. The sum is updated
 * after each received chunk, after each flush, and when the socket has drained.
 */
import type { Reservation } from "../read-admission.ts";
import type { ConnectionParts } from "./dispatcher.ts";
import {
  ABANDONED_HANDLERS_MAX,
  BLOCKED_BYTES_MAX,
  CROWDED_BYTES,
  OPEN_STREAMS_BYTES_MAX,
  STREAM_BYTES,
} from "./limits.ts";
import type { MemoryAccount } from "./memory-budget.ts";
import type { Http2Stream } from "./stream.ts";

/** A part of the connection that buffers incomplete input. */
export interface Keeper {
  readonly keptBytes: number;
}

export class ConnectionLoad {
  readonly #parts: Pick<ConnectionParts, "flow" | "sender" | "writer">;
  readonly #keepers: readonly Keeper[];
  readonly #account: MemoryAccount;
  #streamBytes = 0;
  readonly #reservedBytes: () => number;
  /** Reservations of closed streams, whose memory the socket may still be sending from. */
  #finished: Reservation[] = [];
  /** Size of all requests whose handlers are running, including those whose stream has closed. */
  #runningBytes = 0;
  #abandonedHandlers = 0;
  #isClosed = false;

  constructor(
    parts: Pick<ConnectionParts, "flow" | "sender" | "writer">,
    keepers: readonly Keeper[],
    account: MemoryAccount,
    reservedBytes: () => number,
  ) {
    this.#reservedBytes = reservedBytes;
    this.#parts = parts;
    this.#keepers = keepers;
    this.#account = account;
  }

  streamOpened(stream: Http2Stream): void {
    this.#streamBytes += STREAM_BYTES + stream.headBytes;
  }

  /** Counts further memory that an open stream keeps until it closes. */
  streamGrew(stream: Http2Stream, bytes: number): void {
    stream.headBytes += bytes;
    this.#streamBytes += bytes;
  }

  streamClosed(stream: Http2Stream): void {
    this.#streamBytes -= STREAM_BYTES + stream.headBytes;
    if (stream.reservation === undefined) return;
    this.#finished.push(stream.reservation);
    this.#parts.writer.requestFlush();
  }

  /**
   * Called when a handler has started on a request of so many bytes. An open-ended call does not hold back later
   * requests, because it may be waiting for one of them.
   */
  handlerStarted(bytes: number, isOpenEnded: boolean): void {
    this.#runningBytes += bytes;
    if (!isOpenEnded) this.#parts.flow.run(bytes);
  }

  /** Called when the handler has settled; `isLate` if its stream had closed before. */
  handlerSettled(bytes: number, isOpenEnded: boolean, isLate: boolean): void {
    this.#runningBytes -= bytes;
    if (!isOpenEnded) this.#parts.flow.run(-bytes);
    if (isLate) this.recount();
  }

  /**
   * Counts handlers that keep running after a rapid reset of their stream; negative when they have
   * settled.
   */
  abandoned(handlers: number): void {
    this.#abandonedHandlers += handlers;
  }

  get mayOpenStream(): boolean {
    return (
      this.#abandonedHandlers < ABANDONED_HANDLERS_MAX && this.#streamBytes < OPEN_STREAMS_BYTES_MAX
    );
  }

  get isOverdrawn(): boolean {
    return this.#account.isOverdrawn;
  }

  /** Much output is unsent: streams should hold back more of it. */
  get isCrowded(): boolean {
    return this.#unsentBytes > CROWDED_BYTES;
  }

  /** The client does not read, although its flow-control windows are open: stop reading from it. */
  get isBlocked(): boolean {
    return this.#parts.writer.unsentBytes > BLOCKED_BYTES_MAX;
  }

  /** Reports the memory in use to the server's budget. */
  recount(): void {
    const { flow, sender, writer } = this.#parts;
    let bytes = this.#streamBytes + this.#runningBytes + flow.heldBytes;
    let responseBytes = 0;
    if (this.#finished.length > 0 && (this.#isClosed || writer.output.borrowedBytes === 0)) {
      for (const reservation of this.#finished) reservation.release();
      this.#finished = [];
    }
    if (!this.#isClosed) {
      bytes += writer.unsentBytes;
      responseBytes = sender.keptBytes + writer.output.borrowedBytes;
      // Admitted reads have a budget of their own.
      if (responseBytes > 0) responseBytes = Math.max(0, responseBytes - this.#reservedBytes());
      for (let index = 0; index < this.#keepers.length; index++) {
        bytes += this.#keepers[index]!.keptBytes;
      }
    }
    this.#account.set(bytes + responseBytes, responseBytes);
    this.#account.setLoaned(this.#isClosed ? 0 : flow.loanedBytes);
    flow.isThrottled = this.#account.isThrottled;
  }

  /** Called when the socket has closed. Running handlers continue, and their requests still count. */
  closed(): void {
    this.#isClosed = true;
    this.#account.drop();
    this.recount();
  }

  get #unsentBytes(): number {
    const { sender, writer } = this.#parts;
    return sender.queuedBytes + writer.unsentBytes;
  }
}
