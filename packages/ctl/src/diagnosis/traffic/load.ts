/** The load that a client, a prefix or a key puts on the members, and the measures by which it is shown and ranked. */
import { TopRequest_Order, type Usage } from "@kvorum/proto";
import { humanizeBytes } from "../../go/humanize.ts";

export interface Load {
  /** The milliseconds of work per second, summed over the members. */
  readonly serverMsPerSecond: number;
  readonly requestsPerSecond: number;
  readonly bytesPerSecond: number;
  readonly watchers: number;
  /** Grants and renewals. */
  readonly leasesPerSecond: number;
  /** The requests that a limit or a block delayed or rejected. */
  readonly throttledPerSecond: number;
}

export function toLoad(usage: Usage | undefined, windowMs: number): Load {
  const rate = (count = 0): number => (windowMs === 0 ? 0 : (count * 1000) / windowMs);
  return {
    serverMsPerSecond: rate(usage?.serverMicros) / 1000,
    requestsPerSecond: rate(usage?.requests),
    bytesPerSecond: rate(usage?.bytes),
    watchers: usage?.watchers ?? 0,
    leasesPerSecond: rate(usage?.leases),
    throttledPerSecond: rate(usage?.throttled),
  };
}

export const NO_LOAD: Load = toLoad(undefined, 0);

function mapFields(valueOf: (field: keyof Load) => number): Load {
  const load = { ...NO_LOAD };
  for (const { field } of MEASURES) load[field] = valueOf(field);
  return load;
}

export const addLoads = (a: Load, b: Load): Load => mapFields((field) => a[field] + b[field]);

/** The figures are estimates, so further digits would mean nothing. */
export const roundLoad = (load: Load): Load =>
  mapFields((field) => Math.round(load[field] * 100) / 100);

/** Keeps one decimal below ten, so that a rare request does not look like none. */
export function formatRate(rate: number): string {
  if (rate === 0 || rate >= 9.95) return Math.round(rate).toLocaleString("en");
  return rate < 0.05 ? "<0.1" : rate.toFixed(1);
}

/** 100% is all the time of one member, as in top(1). */
export const formatTimeShare = (msPerSecond: number): string => `${formatRate(msPerSecond / 10)}%`;

export const formatByteRate = (rate: number): string => humanizeBytes(Math.round(rate));

export interface Measure {
  readonly field: keyof Load;
  readonly title: string;
  readonly format: (value: number) => string;
}

/** A measure by which members can rank. */
export interface Order extends Measure {
  /** The value of `--sort`. */
  readonly name: string;
  readonly order: TopRequest_Order;
}

export const BY_TIME: Order = {
  name: "time",
  order: TopRequest_Order.SERVER_TIME,
  field: "serverMsPerSecond",
  title: "TIME",
  format: formatTimeShare,
};

export const ORDERS: readonly Order[] = [
  BY_TIME,
  {
    name: "requests",
    order: TopRequest_Order.REQUESTS,
    field: "requestsPerSecond",
    title: "REQ/S",
    format: formatRate,
  },
  {
    name: "bytes",
    order: TopRequest_Order.BYTES,
    field: "bytesPerSecond",
    title: "BYTES/S",
    format: formatByteRate,
  },
  {
    name: "watchers",
    order: TopRequest_Order.WATCHERS,
    field: "watchers",
    title: "WATCHERS",
    format: (count) => count.toLocaleString("en"),
  },
  {
    name: "leases",
    order: TopRequest_Order.LEASES,
    field: "leasesPerSecond",
    title: "LEASES/S",
    format: formatRate,
  },
];

export const MEASURES: readonly Measure[] = [
  ...ORDERS,
  { field: "throttledPerSecond", title: "THROTTLED/S", format: formatRate },
];
