import { isError } from "@kvorum/proto";
import { waitForDrain } from "../../base/lib/sliced-text.ts";
import { trackUnsentBytes } from "./memory/http1-memory.ts";
import type { ResponseWriter } from "./http1-response.ts";
import type { Delivery } from "./memory/read-admission.ts";

const CRLF = "\r\n";
const LAST_CHUNK = "0\r\n\r\n";

/**
 * Writes the messages of an HTTP/1 response, and lets read admission monitor and cancel it. As in etcd, each message is
 * one chunk or one WebSocket frame, because clients such as etcd3gw parse each chunk on its own.
 */
export class Http1Delivery implements Delivery {
  readonly #response: ResponseWriter;
  #progress = 0;
  #queuedBytes = 0;
  #isChunked = false;

  constructor(response: ResponseWriter) {
    this.#response = response;
  }

  /** Writes one message, after the headers. Returns false if the caller should wait for `drain`. */
  write(text: string): boolean {
    if (!this.#takeOverChunking()) return this.#send(text);
    return this.#send(Buffer.byteLength(text).toString(16) + CRLF + text + CRLF);
  }

  /**
   * Writes one message without holding all of its text. A chunk or frame starts with its length, so the text is produced
   * twice: `preview` is measured, and `pieces` are sent.
   */
  async writeLong(preview: AsyncIterable<string>, pieces: AsyncIterable<string>): Promise<void> {
    const response = this.#response;
    let remaining = 0;
    for await (const text of preview) {
      if (response.destroyed) return;
      remaining += Buffer.byteLength(text);
    }
    response.startFrame?.(remaining);
    const tail = this.#takeOverChunking() ? CRLF : "";
    let head = tail === "" ? "" : remaining.toString(16) + CRLF;
    for await (const text of pieces) {
      remaining -= Buffer.byteLength(text);
      if (response.destroyed || remaining < 0) break;
      if (!this.#send(head + text + (remaining === 0 ? tail : ""))) await waitForDrain(response);
      head = "";
    }
    if (remaining !== 0 && !response.destroyed) {
      throw new Error("a response differs in length from its preview");
    }
  }

  end(): void {
    this.#response.end(this.#isChunked ? LAST_CHUNK : undefined);
  }

  /**
   * Returns true if the body needs chunk framing, which Node must not add: it cannot spread a chunk over several writes,
   * and Node.js merges the writes of one tick into one chunk.
   */
  #takeOverChunking(): boolean {
    if (this.#response.chunkedEncoding === true) {
      this.#response.chunkedEncoding = false;
      this.#isChunked = true;
    }
    return this.#isChunked;
  }

  #send(text: string): boolean {
    // Write bytes, not the string: until it is sent, a string would be held twice, as itself and as the socket's copy.
    const bytes = Buffer.from(text);
    const { length } = bytes;
    const isWritable = this.#response.write(bytes, (error) => {
      if (isError(error)) return;
      this.#progress += length;
      trackUnsentBytes(this.#response, this.#queuedBytes);
    });
    if (!isWritable) trackUnsentBytes(this.#response, this.#queuedBytes);
    return isWritable;
  }

  /** The memory that the caller holds for later writes. It counts as unsent while the client does not read. */
  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  set queuedBytes(bytes: number) {
    this.#queuedBytes = bytes;
    trackUnsentBytes(this.#response, bytes);
  }

  progress(): number {
    const bytes = this.#progress;
    this.#progress = 0;
    return bytes;
  }

  waitsForClient(): boolean {
    return this.#response.writableLength > 0;
  }

  cancel(): void {
    this.#response.destroy();
  }
}
