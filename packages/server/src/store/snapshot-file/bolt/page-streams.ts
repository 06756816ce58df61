import { toBuffer } from "../../../base/lib/bytes.ts";
import type { RandomAccessSource } from "../../../base/env/random-access-source.ts";
import type { Meta } from "./meta.ts";

const READ_AHEAD_BYTES_MAX = 1024 * 1024;
/** Leaves are stored sequentially in one or a few regions of the file, and branches in others. */
const STREAMS_MAX = 4;

type FileLayout = Pick<Meta, "highWater" | "pageSize">;

/**
 * Reads pages through several sequential streams, each with its own readahead, because a tree traversal alternates
 * between regions of the file. Scattered pages, as in the file of a long-running etcd, are read one at a time.
 */
export class PageStreams {
  readonly #source: RandomAccessSource;
  readonly #meta: FileLayout;
  /** Ordered from most to least recently used. */
  readonly #streams: PageStream[] = [];

  /** The caller must have checked that the source holds the whole database (high water mark times page size). */
  constructor(source: RandomAccessSource, meta: FileLayout) {
    this.#source = source;
    this.#meta = meta;
  }

  /** A synchronous `read`. Returns undefined unless the range is already buffered. */
  readBuffered(offset: number, length: number): Buffer | undefined {
    for (const stream of this.#streams) {
      const bytes = stream.readBuffered(offset, length);
      if (bytes !== undefined) return bytes;
    }
    return undefined;
  }

  /** The range must lie below the high water mark. The returned bytes are valid until the next call. */
  async read(offset: number, length: number): Promise<Buffer> {
    const index = this.#streams.findIndex((stream) => stream.canContinueAt(offset));
    if (index !== 0) {
      const [stream = new PageStream(this.#source, this.#meta)] =
        index > 0 ? this.#streams.splice(index, 1) : [];
      this.#streams.unshift(stream);
      this.#streams.length = Math.min(this.#streams.length, STREAMS_MAX);
    }
    return this.#streams[0]!.read(offset, length);
  }
}

interface Prefetch {
  readonly offset: number;
  readonly length: number;
  readonly bytes: Promise<Uint8Array>;
}

class PageStream {
  readonly #source: RandomAccessSource;
  readonly #end: number;
  #window: Buffer = Buffer.alloc(0);
  #windowStart = 0;
  #readAheadBytes: number;
  /** The prefetched next window. Set only after several sequential reads. */
  #prefetch: Prefetch | undefined = undefined;

  constructor(source: RandomAccessSource, { highWater, pageSize }: FileLayout) {
    this.#source = source;
    this.#end = highWater * pageSize;
    this.#readAheadBytes = pageSize;
  }

  /** True if the offset is in the current window or directly after it. */
  canContinueAt(offset: number): boolean {
    return offset >= this.#windowStart && offset <= this.#windowStart + this.#window.length;
  }

  readBuffered(offset: number, length: number): Buffer | undefined {
    const start = offset - this.#windowStart;
    const end = start + length;
    return start < 0 || end > this.#window.length ? undefined : this.#window.subarray(start, end);
  }

  async read(offset: number, length: number): Promise<Buffer> {
    const buffered = this.readBuffered(offset, length);
    if (buffered !== undefined) return buffered;
    if (this.#prefetch === undefined || offset === this.#prefetch.offset)
      return this.#advance(offset, length);
    // The range continues in the prefetched window. Joining the parts avoids reading that window again.
    const joined = Buffer.allocUnsafe(length);
    for (let done = this.#window.copy(joined, 0, offset - this.#windowStart); done < length;) {
      const part = await this.#advance(
        offset + done,
        Math.min(length - done, READ_AHEAD_BYTES_MAX),
      );
      done += part.copy(joined, done);
    }
    return joined;
  }

  /** Moves the window to `offset`, and returns its first `length` bytes. */
  async #advance(offset: number, length: number): Promise<Buffer> {
    const readLength = Math.max(length, Math.min(this.#readAheadBytes, this.#end - offset));
    const previousWindow = this.#window;
    this.#window = toBuffer(await this.#readWindow(offset, readLength));
    this.#windowStart = offset;
    this.#readAhead(offset + this.#window.length, previousWindow);
    this.#readAheadBytes = Math.min(this.#readAheadBytes * 2, READ_AHEAD_BYTES_MAX);
    return this.#window.subarray(0, length);
  }

  #readWindow(offset: number, length: number): Promise<Uint8Array> {
    const prefetch = this.#prefetch;
    this.#prefetch = undefined;
    return prefetch !== undefined && prefetch.offset === offset && prefetch.length >= length
      ? prefetch.bytes
      : this.#source.read(offset, length);
  }

  /**
   * Prefetches the next window while the caller processes the current one. Reuses the previous window's
   * buffer, because allocating one per window would cause constant garbage collection.
   */
  #readAhead(offset: number, previousWindow: Buffer): void {
    const length = Math.min(READ_AHEAD_BYTES_MAX, this.#end - offset);
    if (length > 0 && this.#readAheadBytes === READ_AHEAD_BYTES_MAX) {
      const bytes = this.#source.read(
        offset,
        length,
        previousWindow.length === length ? previousWindow : undefined,
      );
      // An error surfaces in the read that needs this window.
      bytes.catch(() => undefined);
      this.#prefetch = { offset, length, bytes };
    }
  }
}
