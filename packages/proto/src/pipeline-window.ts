/**
 * Responses may take this many times as long as the fastest one before the requests count as queued. A lower factor would
 * mistake jitter, or a window further along that has yet to grow, for a full link.
 */
const QUEUED_FACTOR = 3;
/** Keeps the responses on a thin link well within a request timeout. */
const QUEUED_MS_MAX = 1_000;

/**
 * The number of requests of similar size to keep in flight. It grows until their latency shows that they queue, so it
 * fills a long link without flooding a thin one.
 */
export class PipelineWindow {
  readonly #sizeMin: number;
  readonly #sizeMax: number;
  #size: number;
  #fastestMs = Infinity;

  constructor(sizeMin: number, sizeMax: number) {
    this.#sizeMin = sizeMin;
    this.#sizeMax = sizeMax;
    this.#size = sizeMin;
  }

  get size(): number {
    return Math.floor(this.#size);
  }

  onResponse(latencyMs: number): void {
    this.#fastestMs = Math.min(this.#fastestMs, latencyMs);
    const limitMs = Math.min(QUEUED_FACTOR * this.#fastestMs, this.#fastestMs + QUEUED_MS_MAX);
    const change = latencyMs <= limitMs ? 1 / 2 : -1 / 2;
    this.#size = Math.max(this.#sizeMin, Math.min(this.#sizeMax, this.#size + change));
  }
}
