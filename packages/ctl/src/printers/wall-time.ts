/** Converts between wall-clock times and timestamps. */

export interface WallTime {
  readonly year: number;
  /** 1 to 12. */
  readonly month: number;
  readonly day: number;
  readonly hour: number;
  readonly minute: number;
  readonly second: number;
  readonly millisecond: number;
}

/** Returns the UTC offset at a timestamp, in minutes. */
export type Zone = (timestamp: number) => number;

const DAY_MS = 86_400_000;
const MINUTE_MS = 60_000;

/** The process's time zone, from TZ or the system. */
export const localZone: Zone = (timestamp) => -new Date(timestamp).getTimezoneOffset();

export function wallTimeAt(timestamp: number, zone: Zone): WallTime {
  const date = new Date(timestamp + zone(timestamp) * MINUTE_MS);
  return {
    year: date.getUTCFullYear(),
    month: date.getUTCMonth() + 1,
    day: date.getUTCDate(),
    hour: date.getUTCHours(),
    minute: date.getUTCMinutes(),
    second: date.getUTCSeconds(),
    millisecond: date.getUTCMilliseconds(),
  };
}

/** Interprets a wall-clock time as UTC. Returns undefined for an invalid date or time. */
function inUtc({
  year,
  month,
  day,
  hour,
  minute,
  second,
  millisecond,
}: WallTime): number | undefined {
  const date = new Date(0);
  date.setUTCFullYear(year, month - 1, day);
  if (date.getUTCMonth() !== month - 1 || date.getUTCDate() !== day) return undefined;
  if (hour > 23 || minute > 59 || second > 59) return undefined;
  return date.setUTCHours(hour, minute, second, millisecond);
}

/**
 * Returns all timestamps with this wall-clock time, in order. Usually there is one. At daylight saving
 * transitions, the repeated hour has two and the skipped hour has none.
 */
export function timestampsOf(wall: WallTime, zone: Zone): readonly number[] {
  const utc = inUtc(wall);
  if (utc === undefined) return [];
  const around = [utc - DAY_MS, utc + DAY_MS].map((timestamp) => utc - zone(timestamp) * MINUTE_MS);
  const matching = around.filter((timestamp) => timestamp + zone(timestamp) * MINUTE_MS === utc);
  return [...new Set(matching)].toSorted((a, b) => a - b);
}

const padded = (value: number, digits = 2): string => String(value).padStart(digits, "0");

/** Formats a timestamp as `2026-12-21 14:00:03`. */
export function timeText(timestamp: number, zone: Zone = localZone): string {
  const { year, month, day, hour, minute, second } = wallTimeAt(timestamp, zone);
  const date = `${padded(year, 4)}-${padded(month)}-${padded(day)}`;
  return `${date} ${padded(hour)}:${padded(minute)}:${padded(second)}`;
}

function offsetText(timestamp: number, zone: Zone): string {
  const offset = zone(timestamp);
  const [hours, minutes] = [Math.floor(Math.abs(offset) / 60), Math.abs(offset) % 60];
  return `${offset < 0 ? "-" : "+"}${padded(hours)}:${padded(minutes)}`;
}

/**
 * Formats a timestamp as `2026-12-21 14:00:03.250`, which parses back exactly. In the repeated hour of a
 * daylight saving transition, the offset is appended.
 */
export function timestampText(timestamp: number, zone: Zone = localZone): string {
  const wall = wallTimeAt(timestamp, zone);
  const offset = timestampsOf(wall, zone).length > 1 ? offsetText(timestamp, zone) : "";
  return `${timeText(timestamp, zone)}.${padded(wall.millisecond, 3)}${offset}`;
}

/** Formats a timestamp as `2026-12-21 14:00:03 +01:00`, with milliseconds if they are nonzero. */
export function zonedTimeText(timestamp: number, zone: Zone = localZone): string {
  const { millisecond } = wallTimeAt(timestamp, zone);
  const fraction = millisecond === 0 ? "" : `.${padded(millisecond, 3)}`;
  return `${timeText(timestamp, zone)}${fraction} ${offsetText(timestamp, zone)}`;
}
