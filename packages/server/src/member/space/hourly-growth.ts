/** Estimates the store's typical hourly growth, ignoring one-off spikes such as an import. */

const HOUR_MS = 3_600_000;
const HOURS_MAX = 24;
/** The minimum number of samples for an estimate. */
const HOURS_MIN = 6;

export class HourlyGrowth {
  /** The size at startup and after each hour, oldest first. */
  readonly #sizes: number[] = [];
  #nextMs = 0;

  record(nowMs: number, sizeBytes: number): void {
    if (this.#sizes.length > 0 && nowMs < this.#nextMs) return;
    this.#nextMs = nowMs + HOUR_MS;
    this.#sizes.push(sizeBytes);
    if (this.#sizes.length > HOURS_MAX + 1) this.#sizes.shift();
  }

  /** The median hourly growth over the last day, or undefined during the first hours after startup. */
  get bytes(): number | undefined {
    const hours = this.#sizes.slice(1).map((size, i) => size - this.#sizes[i]!);
    if (hours.length < HOURS_MIN) return undefined;
    return hours.toSorted((a, b) => a - b)[Math.floor((hours.length - 1) / 2)];
  }
}
