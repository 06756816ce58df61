/** Builds the response of the Top RPC. */
import { ClientUsage, KeyUsage, type TopRequest, TopResponse, Usage } from "@kvorum/proto";
import { keyToBytes, prefixEnd } from "../../base/lib/bytes.ts";
import {
  isSingleKey,
  keyName,
  NAME_BYTES_MAX,
  prefixName,
  type RequestRange,
} from "./request-ranges.ts";
import type { TrafficControl } from "./traffic-control.ts";
import { COLUMNS, UsageRow, type UsageTable } from "./usage-table.ts";
import { clientName, splitClientName, type UsageTables } from "./usage-window.ts";

const ROWS_DEFAULT = 20;
const ROWS_MAX = 1000;
/** The keys of about this many watchers stand for those of all. */
const SAMPLED_WATCHERS = 2000;
const SATURATED_PERCENT = 70;
/** Below this share of the time, the clients are not what keeps the member busy. */
const CLIENT_SHARE_MIN = 0.1;
/**
 * Much of the cost of many small requests is not attributed, but that of a few is. If those take less than this share, the
 * member is busy for another reason, such as a lack of CPU.
 */
const LOW_RATE_SHARE_MIN = 0.25;
const LOW_RATE_PER_SECOND = 100;

/** Restricts the report to the clients and keys that the caller may see. */
export interface Viewer {
  /** Undefined for the root role, which sees all clients. */
  readonly onlyUser: string | undefined;
  readonly mayRead: (range: RequestRange) => boolean;
}

type Entry = readonly [name: string, row: UsageRow];

export function reportTop(
  control: TrafficControl,
  request: TopRequest,
  { onlyUser, mayRead }: Viewer,
): TopResponse {
  const { windowMs, busyMs, tables } = control.usage.summarize(control.clock.monotonicMs());
  addWatchers(control, tables);
  const total = new UsageRow();
  for (const row of [tables.clients.dropped, ...tables.clients.rows.values()]) total.add(row);
  const isVisible = (name: string): boolean =>
    onlyUser === undefined || splitClientName(name).user === onlyUser;
  const mayReadPrefix = (name: string): boolean =>
    mayRead({ key: keyToBytes(name), rangeEnd: prefixEnd(keyToBytes(name)) });
  // A name that was cut stands for any key that starts with it.
  const mayReadKey = (name: string): boolean =>
    name.length < NAME_BYTES_MAX ? mayRead({ key: keyToBytes(name) }) : mayReadPrefix(name);
  const select = (table: UsageTable, filter: (name: string) => boolean): Entry[] =>
    selectRows(
      [...table.rows].filter(([name]) => onlyUser === undefined || filter(name)),
      request,
    );
  const clients = select(tables.clients, isVisible);
  const busyPercent = Math.min(100, Math.round((100 * busyMs) / Math.max(1, windowMs)));
  // Password checks run on another thread, so they can saturate the member while its event loop is idle.
  const isSaturated =
    Math.max(busyPercent, (100 * total.ms) / Math.max(1, windowMs)) >= SATURATED_PERCENT;
  const dominant = clients.find(([, { ms, requests }]) => {
    const hasLowRate = requests < (LOW_RATE_PER_SECOND * windowMs) / 1000;
    return (
      isSaturated &&
      ms > total.ms / 2 &&
      ms > windowMs * (hasLowRate ? LOW_RATE_SHARE_MIN : CLIENT_SHARE_MIN)
    );
  });
  return TopResponse.create({
    windowMs: Math.max(1, Math.round(windowMs)),
    busyPercent,
    total: toUsage(total),
    clients: clients.map(toClientUsage),
    prefixes: select(tables.prefixes, mayReadPrefix).map(toKeyUsage),
    keys: select(tables.keys, mayReadKey).map(toKeyUsage),
    partial: onlyUser !== undefined,
    dominant: dominant && toClientUsage(dominant),
  });
}

function addWatchers({ connections }: TrafficControl, tables: UsageTables): void {
  const add = ({ rows }: UsageTable, name: string, watchers: number): void => {
    rows.getOrInsertComputed(name, () => new UsageRow()).watchers += watchers;
  };
  const streams = [...connections.values()].flatMap((connection) =>
    [...connection.watchStreams].map((stream) => ({ connection, stream })),
  );
  const total = streams.reduce((sum, { stream }) => sum + stream.watchers.size, 0);
  const stride = Math.ceil(total / SAMPLED_WATCHERS);
  let position = 0;
  for (const { connection, stream } of streams) {
    if (stream.watchers.size === 0) continue;
    add(tables.clients, clientName(stream.user, connection.host), stream.watchers.size);
    for (const { ranges } of stream.watchers.values()) {
      if (position++ % stride !== 0) continue;
      const range = ranges[0]!;
      const key = keyName(range);
      add(tables.prefixes, prefixName(range, key), stride);
      if (isSingleKey(range)) add(tables.keys, key, stride);
    }
  }
}

/** Selects the top rows of every column, so that a client can merge the members' rows and sort them by any. */
function selectRows(entries: readonly Entry[], { order, limit }: TopRequest): Entry[] {
  const count = Math.min(limit || ROWS_DEFAULT, ROWS_MAX);
  const selected = new Set<Entry>();
  for (const column of COLUMNS) {
    const values = Float64Array.from(entries, ([, row]) => row[column]).sort();
    const least = values.at(-count) ?? 0;
    const above = entries.filter(([, row]) => row[column] > least);
    const tied = least === 0 ? [] : entries.filter(([, row]) => row[column] === least);
    for (const entry of [...above, ...tied].slice(0, count)) selected.add(entry);
  }
  const column = COLUMNS[order] ?? "ms";
  return [...selected].sort(([, a], [, b]) => b[column] - a[column] || b.ms - a.ms);
}

function toUsage({ requests, bytes, ms, watchers, leases, throttled }: UsageRow): Usage {
  const rounded = { bytes: Math.round(bytes), serverMicros: Math.round(ms * 1000) };
  return Usage.create({ requests, ...rounded, watchers, leases, throttled });
}

function toClientUsage([name, row]: Entry): ClientUsage {
  return ClientUsage.create({ ...splitClientName(name), usage: toUsage(row) });
}

function toKeyUsage([name, row]: Entry): KeyUsage {
  return KeyUsage.create({ key: keyToBytes(name), usage: toUsage(row) });
}
