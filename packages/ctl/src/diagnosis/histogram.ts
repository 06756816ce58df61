import type { Metrics, Sample } from "./metrics.ts";

/** The minimum number of slow samples, so that a few outliers are not reported. */
const SLOW_MIN = 10;
const FRACTION_MIN = 0.01;

export interface SlowSeries {
  readonly labels: Sample["labels"];
  /** The bucket bound. `slow` of the `total` samples exceeded it. */
  readonly seconds: number;
  readonly slow: number;
  readonly total: number;
}

/**
 * Returns the series of a histogram in which at least 1% of the samples exceeded `seconds`, rounded up to a
 * bucket bound. Counts are cumulative since the member's process started.
 */
export function slowSeries(metrics: Metrics, name: string, seconds: number): readonly SlowSeries[] {
  const buckets = metrics.samples(`${name}_bucket`);
  return metrics.samples(`${name}_count`).flatMap(({ labels, value: total }) => {
    const seriesBuckets = buckets.filter((bucket) =>
      Object.entries(labels).every(([label, value]) => bucket.labels[label] === value),
    );
    const bound = seriesBuckets.find(({ labels: { le } }) => Number(le) >= seconds);
    if (bound === undefined) return [];
    const slow = total - bound.value;
    if (slow < SLOW_MIN || slow / total < FRACTION_MIN) return [];
    return [{ labels, seconds: Number(bound.labels["le"]), slow, total }];
  });
}
