/**
 * Tracks the memory that a connection retains for its client. The total determines whether streams get backpressure and
 * whether new streams are refused. It is updated after each received chunk, after each flush, and when the socket
 * drains.
 */
import type { Reservation } from "../memory/read-admission.ts";
import type { ConnectionParts } from "./dispatcher.ts";
import {
  ABANDONED_HANDLERS_MAX,
  BLOCKED_BYTES_MAX,
  CONGESTED_BYTES,
  COVERED_HEAD_BYTES,
  STREAM_BYTES,
} from "./limits.ts";
import type { MemoryAccount } from "../memory/buffer-budget.ts";
import type { Http2Stream } from "./stream.ts";

/** A component of the connection that buffers incomplete input. */
export interface InputBuffer {
  readonly retainedBytes: number;
}

export class ConnectionLoad {
  readonly #parts: Pick<ConnectionParts, "flow" | "sender" | "writer">;
  readonly #inputBuffers: readonly InputBuffer[];
  readonly #account: MemoryAccount;
  #streamBytes = 0;
  readonly #reservedBytes: () => number;
  /** Reservations of closed streams whose buffers the socket may still be sending. */
  #closedReservations: Reservation[] = [];
  /** Size of all requests whose handlers are running, including those whose stream has closed. */
  #runningBytes = 0;
  #abandonedHandlers = 0;
  #isClosed = false;

  constructor(
    parts: Pick<ConnectionParts, "flow" | "sender" | "writer">,
    inputBuffers: readonly InputBuffer[],
    account: MemoryAccount,
    reservedBytes: () => number,
  ) {
    this.#reservedBytes = reservedBytes;
    this.#parts = parts;
    this.#inputBuffers = inputBuffers;
    this.#account = account;
  }

  streamOpened(stream: Http2Stream): void {
    this.#streamBytes += STREAM_BYTES + stream.headBytes;
  }

  /** Accounts for additional memory that a stream retains until it closes. */
  addStreamBytes(stream: Http2Stream, bytes: number): void {
    stream.headBytes += bytes;
    this.#streamBytes += bytes;
  }

  /**
   * Stops counting a stream that the clients' memory counts, so that many watches neither throttle nor refuse other
   * calls. Returns the bytes to add again if the stream outlasts its call.
   */
  exemptStream(stream: Http2Stream): number {
    const bytes = STREAM_BYTES + Math.min(stream.headBytes, COVERED_HEAD_BYTES);
    this.addStreamBytes(stream, -bytes);
    return bytes;
  }

  streamClosed(stream: Http2Stream): void {
    this.#streamBytes -= STREAM_BYTES + stream.headBytes;
    if (stream.reservation === undefined) return;
    this.#closedReservations.push(stream.reservation);
    this.#parts.writer.requestFlush();
  }

  /**
   * Called when a handler starts on a request of size `bytes`. An open-ended call does not count toward flow
   * control, because it may be waiting for a later request.
   */
  handlerStarted(bytes: number, isOpenEnded: boolean): void {
    this.#runningBytes += bytes;
    if (!isOpenEnded) this.#parts.flow.addRunning(bytes);
  }

  /** Called when the handler settles. `isStreamClosed` is true if its stream had already closed. */
  handlerSettled(bytes: number, isOpenEnded: boolean, isStreamClosed: boolean): void {
    this.#runningBytes -= bytes;
    if (!isOpenEnded) this.#parts.flow.addRunning(-bytes);
    if (isStreamClosed) this.updateMemoryUsage();
  }

  /**
   * Adjusts the number of handlers still running after a rapid reset of their stream. `handlers` is negative
   * when they settle.
   */
  addAbandonedHandlers(handlers: number): void {
    this.#abandonedHandlers += handlers;
  }

  get hasTooManyAbandoned(): boolean {
    return this.#abandonedHandlers >= ABANDONED_HANDLERS_MAX;
  }

  get hasStreamMemory(): boolean {
    return this.#streamBytes < this.#account.streamBytesMax;
  }

  get isOverBudget(): boolean {
    return this.#account.isOverBudget;
  }

  /** True if so much output is unsent that streams should apply backpressure earlier. */
  get isCongested(): boolean {
    return this.#unsentBytes > CONGESTED_BYTES;
  }

  /**
   * True if the client is not reading although its flow-control windows are open. The connection then stops
   * reading from it.
   */
  get isBlocked(): boolean {
    return this.#parts.writer.unsentBytes > BLOCKED_BYTES_MAX;
  }

  /** Reports the memory in use to the server's budget. */
  updateMemoryUsage(): void {
    const { flow, sender, writer } = this.#parts;
    let bytes = this.#streamBytes + this.#runningBytes + flow.bufferedBytes;
    let responseBytes = 0;
    if (
      this.#closedReservations.length > 0 &&
      (this.#isClosed || writer.output.borrowedBytes === 0)
    ) {
      for (const reservation of this.#closedReservations) reservation.release();
      this.#closedReservations = [];
    }
    if (!this.#isClosed) {
      bytes += writer.unsentBytes;
      responseBytes = sender.retainedBytes + writer.output.borrowedBytes;
      // Subtract the memory reserved through read admission, which has its own budget.
      if (responseBytes > 0) responseBytes = Math.max(0, responseBytes - this.#reservedBytes());
      for (let index = 0; index < this.#inputBuffers.length; index++) {
        bytes += this.#inputBuffers[index]!.retainedBytes;
      }
    }
    this.#account.set(bytes + responseBytes, responseBytes);
    this.#account.setExtraWindow(this.#isClosed ? 0 : flow.extraWindowBytes);
    flow.isThrottled = this.#account.isThrottled;
  }

  /** Called when the socket closes. Running handlers continue, and their requests are still accounted for. */
  onClosed(): void {
    this.#isClosed = true;
    this.#account.drop();
    this.updateMemoryUsage();
  }

  get #unsentBytes(): number {
    const { sender, writer } = this.#parts;
    return sender.queuedBytes + writer.unsentBytes;
  }
}
