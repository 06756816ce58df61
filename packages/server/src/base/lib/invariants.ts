/**
 * Checks of bookkeeping that are too slow for `assert`. Only tests and the simulator call them, so they cost a production
 * member nothing and cannot end one.
 */
import { fail } from "./assert.ts";

/** Amounts by name, such as the requests in a queue. */
export type Amounts = Readonly<Record<string, number>>;

export interface SelfChecking {
  /** Throws an `InvariantError`. Call it between two tasks of the event loop. It changes nothing, and reads no clock. */
  checkInvariants(): void;
  /** Counts the resources that the component holds for requests. Each amount returns to 0 when all clients have left. */
  outstanding?(): Amounts;
}

/** Compares a counter with the collection that it summarizes. Sums of fractions may differ by their rounding. */
export function checkCounter(name: string, counter: number, actual: number): void {
  if (!(Math.abs(counter - actual) < 0.01))
    fail(`${name}: counted ${counter}, but found ${actual}`);
}

export function sumOf<T>(items: Iterable<T>, amountOf: (item: T) => number | boolean): number {
  let sum = 0;
  for (const item of items) sum += Number(amountOf(item));
  return sum;
}
