/**
 * Orders endpoints for load balancing. It tracks endpoint strings, not connections: the pool picks the first connected
 * endpoint in `order` and reports it with `markUsed`.
 */
export type Balancing = "roundRobin" | "pinned";

/** How long an endpoint is tried last after a call to it has failed. */
const AVOID_DURATION_MS = 5000;

export class Balancer {
  readonly #balancing: Balancing;
  readonly #avoidedUntil = new Map<string, number>();
  #endpoints: readonly string[];
  #next: number;

  /** `start` is the index of the first endpoint. It should be random, so that many clients spread over a cluster. */
  constructor(endpoints: readonly string[], balancing: Balancing, start: number) {
    this.#endpoints = endpoints;
    this.#balancing = balancing;
    this.#next = start % endpoints.length;
  }

  get endpoints(): readonly string[] {
    return this.#endpoints;
  }

  /** Returns the endpoints in the order in which to try them. */
  order(now: number): string[] {
    const all = [...this.#endpoints.slice(this.#next), ...this.#endpoints.slice(0, this.#next)];
    if (this.#avoidedUntil.size === 0) return all;
    const isAvoided = (name: string): boolean => this.isAvoided(name, now);
    return [...all.filter((name) => !isAvoided(name)), ...all.filter(isAvoided)];
  }

  isAvoided(name: string, now: number): boolean {
    return (this.#avoidedUntil.get(name) ?? 0) > now;
  }

  markUsed(name: string): void {
    const index = this.#endpoints.indexOf(name);
    if (index >= 0) {
      this.#next = this.#balancing === "pinned" ? index : (index + 1) % this.#endpoints.length;
    }
  }

  /** Puts this endpoint after all others for a while. */
  avoid(name: string, now: number): void {
    const index = this.#endpoints.indexOf(name);
    if (index < 0) return;
    this.#avoidedUntil.set(name, now + AVOID_DURATION_MS);
    if (index === this.#next) this.#next = (index + 1) % this.#endpoints.length;
  }

  /** Replaces the endpoints, of which there must be at least one. Endpoints that remain keep their state. */
  replace(endpoints: readonly string[]): void {
    const current = this.#endpoints[this.#next] ?? "";
    this.#endpoints = endpoints;
    this.#next = Math.max(0, endpoints.indexOf(current));
    for (const name of this.#avoidedUntil.keys()) {
      if (!endpoints.includes(name)) this.#avoidedUntil.delete(name);
    }
  }
}
