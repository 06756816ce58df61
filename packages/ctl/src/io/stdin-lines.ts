/** Reads lines of text from a stream. Bytes that are not valid UTF-8 are preserved. */
import type { Readable } from "node:stream";
import { toUtf8Chunks } from "@kvorum/proto/text";
import { fromBytes } from "@kvorum/proto/go";

const NEWLINE = 0x0a;

export class StdinLines {
  readonly #chunks: AsyncIterator<Buffer>;
  #buffered: Buffer = Buffer.alloc(0);

  constructor(stream: Readable) {
    this.#chunks = toUtf8Chunks(stream);
  }

  /** Returns the next line without its newline, or undefined if EOF comes first. */
  async next(): Promise<string | undefined> {
    for (;;) {
      const end = this.#buffered.indexOf(NEWLINE);
      if (end >= 0) {
        const line = fromBytes(this.#buffered.subarray(0, end));
        this.#buffered = this.#buffered.subarray(end + 1);
        return line;
      }
      const chunk = await this.#chunks.next();
      if (chunk.done === true) return undefined;
      this.#buffered = Buffer.concat([this.#buffered, chunk.value]);
    }
  }

  /** Returns the next line or, at EOF, the unterminated remainder, which may be empty. */
  async readLineOrRemainder(): Promise<string> {
    const line = await this.next();
    if (line !== undefined) return line;
    const rest = fromBytes(this.#buffered);
    this.#buffered = Buffer.alloc(0);
    return rest;
  }

  /** Stops reading, so that the stream does not keep the process alive. */
  async close(): Promise<void> {
    await this.#chunks.return?.();
  }
}
