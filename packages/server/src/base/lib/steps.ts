/**
 * Work that can be paused. A generator does a small, bounded step between yields and reports its size to a `Meter`, so
 * the same code runs at once when the work is small and in slices when it is not.
 */
export type Steps<T> = Generator<undefined, T, undefined>;

export interface Meter {
  count(keys: number, bytes?: number): void;
}

/** Call `count` after each small step, and `pause` between steps. */
export interface Slicer extends Meter {
  readonly shouldYield: boolean;
  /** Returns immediately while the slice lasts. Otherwise waits for the next one. */
  pause(): Promise<void>;
}

export const UNMETERED: Meter = { count: () => undefined };

/** Items that are sorted or merged in one step. */
const SORT_STEP_ITEMS = 256;

export function runToEnd<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** Runs `steps` in slices. Returns a promise only if they do not finish in the current slice. */
export function runSliced<T>(steps: Steps<T>, slicer: Slicer): T | Promise<T> {
  while (!slicer.shouldYield) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
  return finishSliced(steps, slicer);
}

async function finishSliced<T>(steps: Steps<T>, slicer: Slicer): Promise<T> {
  for (;;) {
    if (slicer.shouldYield) await slicer.pause();
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** A stable merge sort. `compare` may count work of its own, for items that are expensive to compare. */
export function* sortInSteps<T>(
  items: Iterable<T>,
  compare: (a: T, b: T) => number,
  meter: Meter,
  stepItems: number = SORT_STEP_ITEMS,
): Steps<T[]> {
  let runs: T[][] = [];
  let run: T[] = [];
  for (const item of items) {
    run.push(item);
    if (run.length < stepItems) continue;
    runs.push(run.sort(compare));
    run = [];
    meter.count(stepItems);
    yield;
  }
  runs.push(run.sort(compare));
  meter.count(run.length);
  while (runs.length > 1) {
    const merged: T[][] = [];
    for (let i = 0; i < runs.length; i += 2) {
      merged.push(yield* merge(runs[i]!, runs[i + 1] ?? [], { compare, meter, stepItems }));
    }
    runs = merged;
  }
  return runs[0]!;
}

interface MergeOptions<T> {
  readonly compare: (a: T, b: T) => number;
  readonly meter: Meter;
  readonly stepItems: number;
}

function* merge<T>(
  left: T[],
  right: T[],
  { compare, meter, stepItems }: MergeOptions<T>,
): Steps<T[]> {
  if (right.length === 0) return left;
  const merged: T[] = [];
  for (let l = 0, r = 0; l < left.length || r < right.length;) {
    const isLeft = r === right.length || (l < left.length && compare(left[l]!, right[r]!) <= 0);
    merged.push(isLeft ? left[l++]! : right[r++]!);
    if (merged.length % stepItems === 0) {
      meter.count(stepItems);
      yield;
    }
  }
  return merged;
}
