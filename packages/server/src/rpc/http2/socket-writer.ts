/** The sending side of a socket: collects the frames of a turn and writes them at once. */
import type { Socket } from "node:net";
import type { SlabPool } from "../../lib/slab-pool.ts";
import { calm } from "./error-codes.ts";
import { UNSENT_ANSWERS_MAX, UNSENT_ANSWERS_PAUSE } from "./limits.ts";
import { Output } from "./output.ts";

/** When so much is collected in the middle of a turn, it is written at once. */
const FLUSH_BYTES = 64 * 1024;

/** Asks for a call of `flush` at the end of the turn, or of `flushLate` some milliseconds later. */
export interface FlushRequests {
  atTurnEnd(): void;
  soon(): void;
}

export class SocketWriter {
  readonly output: Output;
  readonly #socket: Socket;
  readonly #flushes: FlushRequests;
  #isFlushRequested = false;
  #isFlushSoonRequested = false;
  /**
   * Something was flushed after the late flush was requested: frames that wait now have not waited as
   * long.
   */
  #hasFlushed = false;
  /** Answers that the socket has not taken, and how many of them are still in `output`. */
  #answers = 0;
  #collectedAnswers = 0;
  /** The socket's buffer is full: only frames that cannot wait should be written. */
  isBlocked = false;

  constructor(socket: Socket, pool: SlabPool, flushes: FlushRequests) {
    this.#socket = socket;
    this.output = new Output(pool);
    this.#flushes = flushes;
  }

  /** Bytes that the operating system has not taken. */
  get unsentBytes(): number {
    return this.#socket.writableLength + this.output.size;
  }

  /** Must be called after each write to `output`. */
  written(flushBytes: number = FLUSH_BYTES): void {
    if (this.output.size >= flushBytes) this.flush();
    else this.requestFlush();
  }

  /** Asks for a call of `flush` at the end of the turn. */
  requestFlush(): void {
    if (this.#isFlushRequested) return;
    this.#isFlushRequested = true;
    this.#flushes.atTurnEnd();
  }

  /** Sends a frame that is not subject to flow control. */
  control(frame: Uint8Array): void {
    this.output.append(frame);
    this.written();
  }

  /** Sends a frame that the peer has caused. Such answers pile up if the peer does not read. */
  answer(frame: Uint8Array): void {
    this.control(frame);
    this.#answered();
  }

  /** Like `answer`, for a frame that can wait some milliseconds to leave together with others. */
  answerSoon(frame: Uint8Array): void {
    this.output.append(frame);
    if (!this.#isFlushSoonRequested) {
      this.#isFlushSoonRequested = true;
      this.#hasFlushed = false;
      this.#flushes.soon();
    }
    this.#answered();
  }

  #answered(): void {
    this.#answers += 1;
    this.#collectedAnswers += 1;
    if (this.#answers % UNSENT_ANSWERS_PAUSE !== 0) return;
    this.flush();
    if (this.#answers >= UNSENT_ANSWERS_MAX) throw calm("too many unread answers");
    if (this.isBlocked) this.#socket.pause();
  }

  /** Called when the socket has taken everything. */
  drained(): void {
    this.isBlocked = false;
    this.#answers = this.#collectedAnswers;
    this.output.returned();
    if (this.#socket.isPaused()) this.#socket.resume();
  }

  /**
   * Writes the frames that could wait. If those have already left with other output, newer frames get
   * their own delay.
   */
  flushLate(): void {
    if (this.#hasFlushed && this.output.size > 0) {
      this.#hasFlushed = false;
      this.#flushes.soon();
      return;
    }
    this.#isFlushSoonRequested = false;
    this.flush();
  }

  /** Like `flush`, in the middle of a turn; the requested `flush` still follows at its end. */
  flushEarly(): void {
    this.flush();
    this.#isFlushRequested = true;
  }

  flush(): void {
    this.#isFlushRequested = false;
    const { output } = this;
    if (output.size === 0) return;
    this.#hasFlushed = true;
    // Earlier answers have been sent. After a small write through TLS no `drain` event reports that.
    if (this.#socket.writableLength === 0) this.#answers = this.#collectedAnswers;
    const chunks = output.take();
    if (this.#socket.writable) this.#write(chunks);
    this.#collectedAnswers = 0;
    if (this.#socket.writableLength === 0) {
      output.recycle();
      this.#answers = 0;
    } else if (this.#socket.writableNeedDrain) output.lend();
    // No event will report when the slabs are free.
    else output.abandon();
  }

  #write(chunks: readonly Buffer[]): void {
    const socket = this.#socket;
    if (chunks.length === 1) {
      this.isBlocked = !socket.write(chunks[0]!);
      return;
    }
    socket.cork();
    for (const chunk of chunks) socket.write(chunk);
    socket.uncork();
    this.isBlocked = socket.writableNeedDrain;
  }
}
