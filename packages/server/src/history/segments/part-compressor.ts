/** Compresses the parts of one segment, off the event loop if possible. */
import { deflateRawSync } from "node:zlib";
import type { Deflate } from "../../env/env.ts";
import { COMPRESSION_LEVEL, storeRaw } from "./segment-format.ts";

/** deflate is slowest on the data that it shrinks least, such as encrypted or encoded values. */
const USEFUL_RATIO = 1 / 2;
const SKIPPED_PARTS_MAX = 256;
/** Only the start of a larger part is compressed to find out whether the rest is worth it. */
const SAMPLE_BYTES = 64 * 1024;

export class PartCompressor {
  readonly #deflate: Deflate;
  /** After a part that compresses poorly, the next ones are stored, with exponential backoff. */
  #backoff = 1;
  #skipsLeft = 0;

  constructor(deflate: Deflate = async (bytes, options) => deflateRawSync(bytes, options)) {
    this.#deflate = deflate;
  }

  async compress(part: Uint8Array): Promise<Buffer> {
    if (this.#skipsLeft > 0) {
      this.#skipsLeft--;
      return storeRaw(part);
    }
    const options = { level: COMPRESSION_LEVEL };
    const sample = part.subarray(0, SAMPLE_BYTES);
    const compressed = await this.#deflate(sample, options);
    const isUseful = compressed.length <= sample.length * USEFUL_RATIO;
    this.#backoff = isUseful ? 1 : Math.min(this.#backoff * 2, SKIPPED_PARTS_MAX);
    this.#skipsLeft = this.#backoff - 1;
    if (sample.length === part.length) return compressed;
    return isUseful ? this.#deflate(part, options) : storeRaw(part);
  }
}
