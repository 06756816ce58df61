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
function toUtcTimestamp({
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
export function toTimestamps(wall: WallTime, zone: Zone): readonly number[] {
  const utc = toUtcTimestamp(wall);
  if (utc === undefined) return [];
  const candidates = [utc - DAY_MS, utc + DAY_MS].map(
    (timestamp) => utc - zone(timestamp) * MINUTE_MS,
  );
  const matching = candidates.filter(
    (timestamp) => timestamp + zone(timestamp) * MINUTE_MS === utc,
  );
  return [...new Set(matching)].toSorted((a, b) => a - b);
}

const zeroPad = (value: number, digits = 2): string => String(value).padStart(digits, "0");

/** Formats a timestamp as `2026-12-21 14:00:03`. */
export function formatTime(timestamp: number, zone: Zone = localZone): string {
  const { year, month, day, hour, minute, second } = wallTimeAt(timestamp, zone);
  const date = `${zeroPad(year, 4)}-${zeroPad(month)}-${zeroPad(day)}`;
  return `${date} ${zeroPad(hour)}:${zeroPad(minute)}:${zeroPad(second)}`;
}

function formatOffset(timestamp: number, zone: Zone): string {
  const offset = zone(timestamp);
  const [hours, minutes] = [Math.floor(Math.abs(offset) / 60), Math.abs(offset) % 60];
  return `${offset < 0 ? "-" : "+"}${zeroPad(hours)}:${zeroPad(minutes)}`;
}

/**
 * Formats a timestamp as `2026-12-21 14:00:03.250`, which parses back exactly. In the repeated hour of a
 * daylight saving transition, the offset is appended.
 */
export function formatTimestamp(timestamp: number, zone: Zone = localZone): string {
  const wall = wallTimeAt(timestamp, zone);
  const offset = toTimestamps(wall, zone).length > 1 ? formatOffset(timestamp, zone) : "";
  return `${formatTime(timestamp, zone)}.${zeroPad(wall.millisecond, 3)}${offset}`;
}

/** Formats a timestamp as `2026-12-21 14:00:03 +01:00`, with milliseconds if they are nonzero. */
export function formatZonedTime(timestamp: number, zone: Zone = localZone): string {
  const { millisecond } = wallTimeAt(timestamp, zone);
  const fraction = millisecond === 0 ? "" : `.${zeroPad(millisecond, 3)}`;
  return `${formatTime(timestamp, zone)}${fraction} ${formatOffset(timestamp, zone)}`;
}
