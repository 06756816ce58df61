/** Compresses a snapshot into a single gzip member, whose trailer therefore holds the snapshot's size. */
import { finished } from "node:stream/promises";
import { createGzip } from "node:zlib";

/** See the measurements in docs/internals/snapshot-file.md. */
const LEVEL = 3;
const CHUNK_BYTES = 1024 * 1024;

export class GzipEncoder {
  readonly #gzip = createGzip({ level: LEVEL, chunkSize: CHUNK_BYTES });
  readonly #output: Buffer[] = [];

  constructor() {
    // `encode` reports the errors.
    this.#gzip.on("data", (chunk: Buffer) => this.#output.push(chunk)).on("error", () => undefined);
  }

  /** Resolves to the output so far, which may be empty. */
  async encode(data: Uint8Array, isLast: boolean): Promise<Buffer[]> {
    await new Promise<void>((resolve, reject) => {
      this.#gzip.write(data, (error) => (error ? reject(error) : resolve()));
    });
    if (isLast) await finished(this.#gzip.end());
    return this.#output.splice(0);
  }
}
