/**
 * Delays lease expirations so that only a limited number fall in each second. Otherwise leases refreshed at
 * the same time would all have to be revoked at once. The cost of scheduling a lease does not depend on
 * insertion order.
 */
export class ExpirySpread {
  readonly #perSecond: number;
  /** Number of expirations scheduled in each second. */
  readonly #counts = new Map<number, number>();
  /** Maps each full second to a later one, such that all seconds in between are also full. */
  readonly #skipTo = new Map<number, number>();

  constructor(perSecond: number) {
    this.#perSecond = perSecond;
  }

  /** Returns the expiry time to use for a lease, at or after `expiryMs`. */
  schedule(expiryMs: number): number {
    const second = this.#firstFree(Math.floor(expiryMs / 1000));
    const count = this.#counts.get(second) ?? 0;
    this.#counts.set(second, count + 1);
    if (count + 1 === this.#perSecond) this.#skipTo.set(second, second + 1);
    return Math.max(expiryMs, (second + count / this.#perSecond) * 1000);
  }

  #firstFree(earliest: number): number {
    let second = earliest;
    for (let next = this.#skipTo.get(second); next !== undefined; next = this.#skipTo.get(second)) {
      second = next;
    }
    if (second !== earliest) this.#skipTo.set(earliest, second);
    return second;
  }
}
