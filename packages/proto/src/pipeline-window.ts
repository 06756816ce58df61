/** Responses may take this many times as long as the fastest one before the requests count as queued. */
const QUEUED_FACTOR = 1.5;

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
    const change = latencyMs <= QUEUED_FACTOR * this.#fastestMs ? 1 / 2 : -1 / 2;
    this.#size = Math.max(this.#sizeMin, Math.min(this.#sizeMax, this.#size + change));
  }
}
