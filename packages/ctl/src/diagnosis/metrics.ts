/** Parses a member's metrics from the Prometheus text format. */
const SAMPLE = /^([a-zA-Z_:][\w:]*)(?:\{(.*)\})? (\S+)/;
const LABEL = /(\w+)="((?:[^"\\]|\\.)*)"/g;

export interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

export class Metrics {
  readonly #samples = new Map<string, Sample[]>();

  constructor(text: string) {
    for (const line of text.split("\n")) {
      const [, name, labels = "", value] = SAMPLE.exec(line) ?? [];
      if (name === undefined) continue;
      const pairs = [...labels.matchAll(LABEL)].map(([, label, text]) => [label, text]);
      this.#samples.getOrInsert(name, []).push({
        labels: Object.fromEntries(pairs) as Record<string, string>,
        value: Number(value?.replace(/Inf$/, "Infinity")),
      });
    }
  }

  samples(name: string): readonly Sample[] {
    return this.#samples.get(name) ?? [];
  }

  /** The value of a metric without labels; undefined if the member does not have it. */
  value(name: string): number | undefined {
    return this.#samples.get(name)?.[0]?.value;
  }
}

/** Returns the start time of the member's process in Unix milliseconds. */
export function processStartTime(metrics: Metrics | undefined): number | undefined {
  const seconds = metrics?.value("process_start_time_seconds");
  return seconds === undefined ? undefined : seconds * 1000;
}

/** The minimum number of slow samples, so that a few outliers are not reported. */
const SLOW_MIN = 10;
const FRACTION_MIN = 0.01;

export interface SlowSeries {
  readonly labels: Sample["labels"];
  /** The upper bound of a histogram bucket. `slow` of the `total` samples exceeded it. */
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
