import type { Clock } from "./env.ts";

/** A bounded map whose entries expire. While it is full, it ignores new keys. */
export class RecentMap<Value> {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #lifetimeMs: number;
  readonly #sizeMax: number;
  readonly #entries = new Map<string, { readonly value: Value; readonly timeMs: number }>();

  constructor(clock: Pick<Clock, "monotonicMs">, lifetimeMs: number, sizeMax: number) {
    this.#clock = clock;
    this.#lifetimeMs = lifetimeMs;
    this.#sizeMax = sizeMax;
  }

  get(key: string): Value | undefined {
    this.#prune();
    return this.#entries.get(key)?.value;
  }

  /** Returns false if the map is full. */
  set(key: string, value: Value): boolean {
    this.#prune();
    if (this.#entries.size >= this.#sizeMax && !this.#entries.has(key)) return false;
    this.#entries.set(key, { value, timeMs: this.#clock.monotonicMs() });
    return true;
  }

  values(): Value[] {
    this.#prune();
    return [...this.#entries.values()].map(({ value }) => value);
  }

  #prune(): void {
    const oldestMs = this.#clock.monotonicMs() - this.#lifetimeMs;
    for (const [key, { timeMs }] of this.#entries) if (timeMs < oldestMs) this.#entries.delete(key);
  }
}
