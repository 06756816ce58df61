/**
 * Limits the requests in flight. The limit grows until they queue, on a thin link or behind a rate limit, so that a distant
 * cluster gets as many requests per second as a near one.
 */
import { PipelineWindow } from "@kvorum/proto";

/** At most one request is in flight for each such period of the lowest latency, because a near cluster needs no more. */
const PERIOD_MS = 5;
const REQUESTS_MAX = 256;
/** A link of 8 Mbit/s transfers this within the default request timeout. */
const BYTES_MAX = 4 * 1024 * 1024;

export class RequestWindow {
  readonly #requestsMin: number;
  readonly #now: () => number;
  readonly #pipeline: PipelineWindow;
  readonly #inFlight = new Set<Promise<void>>();
  #bytes = 0;
  #latencyMs: number | undefined;
  #failure: { readonly error: unknown } | undefined;

  constructor(requestsMin: number, now: () => number = () => performance.now()) {
    this.#requestsMin = requestsMin;
    this.#now = now;
    this.#pipeline = new PipelineWindow(requestsMin, REQUESTS_MAX);
  }

  /** Waits for room and starts `send`, which transfers about `bytes`. Throws instead if an earlier request has failed. */
  async start(bytes: number, send: () => Promise<unknown>): Promise<void> {
    while (!this.#hasRoom(bytes)) await Promise.race(this.#inFlight);
    if (this.#failure !== undefined) await this.finish();
    const startMs = this.#now();
    this.#bytes += bytes;
    const request = send()
      .then(
        () => this.#onResponse(this.#now() - startMs),
        (error: unknown) => void (this.#failure ??= { error }),
      )
      .finally(() => {
        this.#bytes -= bytes;
        this.#inFlight.delete(request);
      });
    this.#inFlight.add(request);
  }

  /** Waits for the requests in flight. Never rejects. */
  async settle(): Promise<void> {
    await Promise.all(this.#inFlight);
  }

  /** Like `settle`, but throws the first failure. */
  async finish(): Promise<void> {
    await this.settle();
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  #onResponse(latencyMs: number): void {
    this.#latencyMs = Math.min(this.#latencyMs ?? Infinity, latencyMs);
    this.#pipeline.onResponse(latencyMs);
  }

  #hasRoom(bytes: number): boolean {
    const { size } = this.#inFlight;
    if (size < this.#requestsMin) return true;
    const limit = Math.min(Math.floor((this.#latencyMs ?? 0) / PERIOD_MS), this.#pipeline.size);
    return size < limit && this.#bytes + bytes <= BYTES_MAX;
  }
}
