import type { LongMessage } from "./long-message.ts";

/** A message that is encoded in immutable chunks, which several messages may share. */
export class ChunkedMessage implements LongMessage {
  readonly length: number;
  readonly retainedBytes: number;
  readonly #chunks: readonly Uint8Array[];
  #index = 0;
  #offset = 0;

  constructor(chunks: readonly Uint8Array[]) {
    this.#chunks = chunks;
    this.length = chunks.reduce((sum, { length }) => sum + length, 0);
    this.retainedBytes = this.length;
  }

  take(target: Buffer, start: number, end: number): void {
    for (let position = start; position < end; ) {
      const chunk = this.#chunks[this.#index]!;
      const part = chunk.subarray(this.#offset, this.#offset + end - position);
      target.set(part, position);
      position += part.length;
      this.#offset += part.length;
      if (this.#offset < chunk.length) continue;
      this.#index++;
      this.#offset = 0;
    }
  }
}

/** A response whose last field is a long list, which has been encoded in advance. */
export interface WithEncodedList {
  readonly encodedList?: readonly Uint8Array[];
}
