import { protocolError } from "./error-codes.ts";
import { OpenStreams } from "./open-streams.ts";
import type { Http2Stream } from "./stream.ts";

/** The number of closed streams that are tracked, because frames for them may still arrive. */
const RECENTLY_CLOSED_MAX = 256;

export type ClosedBy = "server" | "client";

/** The streams of a connection: the open ones, and for recently closed ones, which side closed them. */
export class StreamTable {
  readonly open: OpenStreams = new OpenStreams();
  readonly #closed = new Int32Array(RECENTLY_CLOSED_MAX);
  #closedCount = 0;
  /** The highest stream id that the client has used; 0 before the first. */
  lastId = 0;
  openedCount = 0;

  /** Registers the id of a new stream. Throws `ConnectionError` if the id is not allowed. */
  useId(id: number): void {
    if (id % 2 !== 1) throw protocolError(`a client may not open stream ${id}`);
    if (id <= this.lastId) {
      throw protocolError(`stream id ${id} is not greater than ${this.lastId}`);
    }
    this.lastId = id;
    this.openedCount += 1;
  }

  /**
   * Reports whether the stream is in the idle state. Ids below the last one are not idle, even if they were skipped.
   */
  isIdle(id: number): boolean {
    return id > this.lastId || id % 2 === 0;
  }

  add(stream: Http2Stream): void {
    this.open.add(stream);
  }

  close(id: number, closedBy: ClosedBy): void {
    this.open.delete(id);
    this.#closed[this.#closedCount % RECENTLY_CLOSED_MAX] = closedBy === "server" ? -id : id;
    this.#closedCount += 1;
  }

  /** Returns `undefined` if the stream was never open or closed too long ago. */
  closedBy(id: number): ClosedBy | undefined {
    if (this.#closed.includes(-id)) return "server";
    return this.#closed.includes(id) ? "client" : undefined;
  }
}
