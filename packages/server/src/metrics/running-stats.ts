/** Running statistics over a stream of values, without storing the values. */
export class RunningStats {
  count = 0;
  last = 0;
  average = 0;
  minimum: number = Infinity;
  maximum: number = -Infinity;
  /** The sum of squared deviations from the mean (Welford's method). */
  #squares = 0;

  get standardDeviation(): number {
    return this.count === 0 ? 0 : Math.sqrt(this.#squares / this.count);
  }

  observe(value: number): void {
    this.count += 1;
    this.last = value;
    const deviation = value - this.average;
    this.average += deviation / this.count;
    this.#squares += deviation * (value - this.average);
    this.minimum = Math.min(this.minimum, value);
    this.maximum = Math.max(this.maximum, value);
  }
}
