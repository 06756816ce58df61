/**
 * Metrics are collected on request; there is no registry or global state. Each component maintains plain
 * numbers, and a function converts them to metric families.
 */
import type { Histogram } from "./histogram.ts";

/** The labels of one sample in wire format, built by `labels`. Build them once where there are many samples. */
export type Labels = string & { readonly "made by labels()": true };

export type Samples<T> = readonly (readonly [labels: Labels, value: T])[];

/** A metric with a single value, or one value per label set. */
export type MetricFamily =
  | {
      readonly type: "counter" | "gauge";
      readonly name: string;
      readonly help: string;
      readonly samples: Samples<number>;
    }
  | {
      readonly type: "histogram";
      readonly name: string;
      readonly help: string;
      readonly samples: Samples<Histogram>;
    };

/** Label values must come from a bounded set, never from clients, because each one adds a time series. */
export function labels(values: Readonly<Record<string, string>>): Labels {
  const pairs = Object.entries(values).map(([name, value]) => `${name}="${escapeValue(value)}"`);
  return pairs.join(",") as Labels;
}

function escapeValue(value: string): string {
  return value.replace(/[\\"\n]/g, (each) => (each === "\n" ? "\\n" : `\\${each}`));
}

const NO_LABELS = labels({});

function toSamples<T>(value: T | Samples<T>): Samples<T> {
  return Array.isArray(value) ? (value as Samples<T>) : [[NO_LABELS, value as T]];
}

/** A value that never decreases during the lifetime of the process. */
export function counter(name: string, help: string, value: number | Samples<number>): MetricFamily {
  return { type: "counter", name, help, samples: toSamples(value) };
}

/** Without a value, the gauge is omitted. */
export function gauge(
  name: string,
  help: string,
  value: number | Samples<number> = [],
): MetricFamily {
  return { type: "gauge", name, help, samples: toSamples(value) };
}

export function histogram(
  name: string,
  help: string,
  value: Histogram | Samples<Histogram>,
): MetricFamily {
  return { type: "histogram", name, help, samples: toSamples(value) };
}
