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
      const all = this.#samples.get(name) ?? [];
      const pairs = [...labels.matchAll(LABEL)].map(([, label, text]) => [label, text]);
      all.push({
        labels: Object.fromEntries(pairs) as Record<string, string>,
        value: Number(value?.replace(/Inf$/, "Infinity")),
      });
      this.#samples.set(name, all);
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
