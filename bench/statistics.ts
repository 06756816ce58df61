/** The typical value of several runs (the median, unless stated otherwise) and their range. */
export interface Spread {
  readonly typical: number;
  readonly min: number;
  readonly max: number;
}

/** `values` must not be empty. */
export function computeSpread(values: readonly number[]): Spread {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted.length >>> 1;
  const upper = sorted[middle] ?? Number.NaN;
  const lower = sorted.length % 2 === 0 ? (sorted[middle - 1] ?? upper) : upper;
  return { typical: (upper + lower) / 2, min: sorted[0] ?? upper, max: sorted.at(-1) ?? upper };
}

/** Returns the given quantile, where `fraction` is from 0 to 1. `values` must not be empty. */
export function percentile(values: readonly number[], fraction: number): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.floor(fraction * (sorted.length - 1))] ?? Number.NaN;
}

/** Returns the range of the runs as a fraction of their typical value. */
export function relativeRange({ typical, min, max }: Spread): number {
  return typical === 0 ? 0 : (max - min) / Math.abs(typical);
}
