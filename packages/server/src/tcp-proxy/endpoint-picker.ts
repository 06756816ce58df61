import type { ServiceAddress } from "@kvorum/client";

/** Picks the endpoint for the next connection in round-robin order, skipping unreachable ones. */
export class EndpointPicker {
  readonly #all: readonly ServiceAddress[];
  readonly #unreachable = new Set<ServiceAddress>();
  #cursor = 0;

  constructor(all: readonly ServiceAddress[]) {
    this.#all = all;
  }

  /** Returns undefined when no endpoint is reachable. */
  next(): ServiceAddress | undefined {
    for (let tried = 0; tried < this.#all.length; tried++) {
      const endpoint = this.#all[this.#cursor++ % this.#all.length]!;
      if (!this.#unreachable.has(endpoint)) return endpoint;
    }
    return undefined;
  }

  get unreachable(): readonly ServiceAddress[] {
    return [...this.#unreachable];
  }

  /** Skips the endpoint until `include` is called. */
  exclude(endpoint: ServiceAddress): void {
    this.#unreachable.add(endpoint);
  }

  include(endpoint: ServiceAddress): void {
    this.#unreachable.delete(endpoint);
  }
}
