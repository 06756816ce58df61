import { isError } from "@kvorum/proto";
import { trackUnsentBytes } from "./http1-memory.ts";
import type { ResponseWriter } from "./http1-response.ts";
import type { Delivery } from "./read-admission.ts";

/** Writes an HTTP/1 response body in chunks, and lets read admission monitor and cancel it. */
export class Http1Delivery implements Delivery {
  readonly #response: ResponseWriter;
  #progress = 0;
  #queuedBytes = 0;

  constructor(response: ResponseWriter) {
    this.#response = response;
  }

  /** Returns false if the caller should wait for `drain`. */
  write(text: string, onSent?: () => void): boolean {
    // Write bytes, not the string: until it is sent, a string would be held twice, as itself and as the socket's copy.
    const bytes = Buffer.from(text);
    const { length } = bytes;
    const isWritable = this.#response.write(bytes, (error) => {
      if (isError(error)) return;
      this.#progress += length;
      trackUnsentBytes(this.#response, this.#queuedBytes);
      onSent?.();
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
