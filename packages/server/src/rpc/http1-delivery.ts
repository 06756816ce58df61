import type { ServerResponse } from "node:http";
import type { Clock } from "../env/env.ts";
import { trackUnsentBytes } from "./http1-memory.ts";
import type { Delivery } from "./read-admission.ts";

/** The number of characters written per event-loop iteration. */
const SLICE_LENGTH = 128 * 1024;

/** Writes an HTTP/1 response body in chunks, and lets read admission monitor and cancel it. */
export class Http1Delivery implements Delivery {
  readonly #response: ServerResponse;
  readonly #clock: Pick<Clock, "defer">;
  #progress = 0;

  constructor(response: ServerResponse, clock: Pick<Clock, "defer">) {
    this.#response = response;
    this.#clock = clock;
  }

  /** Returns false if the caller should wait for `drain`. */
  write(text: string, onSent?: () => void): boolean {
    // Write bytes, not the string: until it is sent, a string would be held twice, as itself and as the socket's copy.
    const bytes = Buffer.from(text);
    const { length } = bytes;
    const isWritable = this.#response.write(bytes, (error) => {
      if (error instanceof Error) return;
      this.#progress += length;
      onSent?.();
    });
    if (!isWritable) trackUnsentBytes(this.#response);
    return isWritable;
  }

  /** Sends the chunks as fast as the client reads them, then ends the response. */
  endWith(chunks: Iterator<string>): void {
    let text = "";
    while (text.length < SLICE_LENGTH) {
      const chunk = chunks.next();
      if (chunk.done === true) {
        this.#response.end(text);
        return;
      }
      text += chunk.value;
    }
    this.write(text, () => this.#clock.defer(() => this.endWith(chunks)));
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
