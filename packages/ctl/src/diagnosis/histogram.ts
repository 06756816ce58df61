/** Evaluates Prometheus histograms. */
import type { Metrics, Sample } from "./metrics.ts";

/** The minimum number of slow samples, so that a few outliers are not reported. */
const SLOW_MIN = 10;
const SHARE_MIN = 0.01;

export interface SlowShare {
  readonly labels: Sample["labels"];
  /** The bucket bound that `slow` of the `total` samples exceeded. */
  readonly seconds: number;
  readonly slow: number;
  readonly total: number;
}

/**
 * Returns the series of a histogram in which at least 1% of the samples exceeded `seconds`, rounded up to a
 * bucket bound. Counts are cumulative since the member's process started.
 */
export function slowSeries(metrics: Metrics, name: string, seconds: number): readonly SlowShare[] {
  const buckets = metrics.samples(`${name}_bucket`);
  return metrics.samples(`${name}_count`).flatMap(({ labels, value: total }) => {
    const own = buckets.filter((bucket) =>
      Object.entries(labels).every(([label, value]) => bucket.labels[label] === value),
    );
    const within = own.find(({ labels: { le } }) => Number(le) >= seconds);
    if (within === undefined) return [];
    const slow = total - within.value;
    if (slow < SLOW_MIN || slow / total < SHARE_MIN) return [];
    return [{ labels, seconds: Number(within.labels["le"]), slow, total }];
  });
}
