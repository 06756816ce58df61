/** A part is a row of the report, and a step is one process. */
import { sample } from "../harness/sample.ts";
import type { Suite } from "../harness/suite-process.ts";

/** Its name contains neither the seed nor the size, so that a failure is not forgotten when they change. */
export type Step = Suite;

export interface Part {
  readonly name: string;
  readonly steps: readonly Step[];
  /** Set if its steps may run beside each other. The others saturate the host, or use fixed names. */
  readonly isConcurrent?: true;
}

export interface Scope {
  readonly seed: number;
  /** Runs whole matrices instead of samples, and the checks that take too long for every release. */
  readonly isFull?: boolean;
  /** Multiplies the work of the randomized steps. */
  readonly scale?: number | undefined;
}

/** Returns all items in a full run. Otherwise, the seed selects every `period`th item, or a single one. */
export function draw<T>({ seed, isFull }: Scope, items: readonly T[], period?: number): T[] {
  return isFull ? [...items] : sample(items, seed, period);
}
