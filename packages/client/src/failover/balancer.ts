import type { Balancing } from "../transport/options.ts";

/** A larger burst of writes is still spread over the endpoints. */
export const BATCH_WRITES_MAX = 64;

/** Orders endpoints for load balancing. The caller takes the first usable one in `order`, and reports it with `markUsed`. */
export class Balancer {
  readonly #balancing: Balancing;
  readonly #defer: (run: () => void) => void;
  #endpoints: readonly string[];
  #next: number;
  #batchedWrites = 0;
  #isBatchEndScheduled = false;

  /** `start` is the index of the first endpoint. It should be random, so that many clients spread over a cluster. */
  constructor(
    endpoints: readonly string[],
    balancing: Balancing,
    start: number,
    defer: (run: () => void) => void,
  ) {
    this.#defer = defer;
    this.#endpoints = endpoints;
    this.#balancing = balancing;
    this.#next = balancing === "ordered" ? 0 : start % endpoints.length;
  }

  get endpoints(): readonly string[] {
    return this.#endpoints;
  }

  /** Returns the endpoints in the order in which to try them. */
  order(): string[] {
    return [...this.#endpoints.slice(this.#next), ...this.#endpoints.slice(0, this.#next)];
  }

  markUsed(name: string): void {
    this.#batchedWrites = 0;
    const index = this.#endpoints.indexOf(name);
    if (index >= 0) {
      this.#next = this.#balancing === "roundRobin" ? (index + 1) % this.#endpoints.length : index;
    }
  }

  /**
   * Like `markUsed`, but round robin moves on only in the next event-loop iteration. The writes of one iteration then
   * reach one member together, which proposes them in one Raft message.
   */
  markUsedForWrite(name: string): void {
    const isFull = ++this.#batchedWrites >= BATCH_WRITES_MAX;
    if (this.#balancing !== "roundRobin" || isFull) return this.markUsed(name);
    this.#next = Math.max(0, this.#endpoints.indexOf(name));
    if (this.#isBatchEndScheduled) return;
    this.#isBatchEndScheduled = true;
    this.#defer(() => {
      this.#isBatchEndScheduled = false;
      if (this.#batchedWrites > 0) this.markUsed(this.#endpoints[this.#next]!);
    });
  }

  /** Replaces the endpoints, of which there must be at least one. */
  replace(endpoints: readonly string[]): void {
    const current = this.#endpoints[this.#next] ?? "";
    this.#endpoints = endpoints;
    this.#next = Math.max(0, endpoints.indexOf(current));
  }
}
