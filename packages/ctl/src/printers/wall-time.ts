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
export type Zone = (moment: number) => number;

const DAY_MS = 86_400_000;
const MINUTE_MS = 60_000;

/** The process's time zone, from TZ or the system. */
export const localZone: Zone = (moment) => -new Date(moment).getTimezoneOffset();

/** Returns the wall-clock time at a timestamp. */
export function wallTimeAt(moment: number, zone: Zone): WallTime {
  const date = new Date(moment + zone(moment) * MINUTE_MS);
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
export function momentsOf(wall: WallTime, zone: Zone): readonly number[] {
  const utc = inUtc(wall);
  if (utc === undefined) return [];
  const around = [utc - DAY_MS, utc + DAY_MS].map((moment) => utc - zone(moment) * MINUTE_MS);
  const right = around.filter((moment) => moment + zone(moment) * MINUTE_MS === utc);
  return [...new Set(right)].toSorted((a, b) => a - b);
}

const padded = (value: number, digits = 2): string => String(value).padStart(digits, "0");

/** `2026-12-21 14:00:03`. */
export function timeText(moment: number, zone: Zone = localZone): string {
  const { year, month, day, hour, minute, second } = wallTimeAt(moment, zone);
  const date = `${padded(year, 4)}-${padded(month)}-${padded(day)}`;
  return `${date} ${padded(hour)}:${padded(minute)}:${padded(second)}`;
}

function offsetText(moment: number, zone: Zone): string {
  const offset = zone(moment);
  const [hours, minutes] = [Math.floor(Math.abs(offset) / 60), Math.abs(offset) % 60];
  return `${offset < 0 ? "-" : "+"}${padded(hours)}:${padded(minutes)}`;
}

/**
 * Formats a timestamp as `2026-12-21 14:00:03.250`, which parses back exactly. In the repeated hour of a
 * daylight saving transition, the offset is appended.
 */
export function timestampText(moment: number, zone: Zone = localZone): string {
  const wall = wallTimeAt(moment, zone);
  const offset = momentsOf(wall, zone).length > 1 ? offsetText(moment, zone) : "";
  return `${timeText(moment, zone)}.${padded(wall.millisecond, 3)}${offset}`;
}

/** `2026-12-21 14:00:03 +01:00`, with milliseconds if there are any. */
export function zonedTimeText(moment: number, zone: Zone = localZone): string {
  const { millisecond } = wallTimeAt(moment, zone);
  const fraction = millisecond === 0 ? "" : `.${padded(millisecond, 3)}`;
  return `${timeText(moment, zone)}${fraction} ${offsetText(moment, zone)}`;
}
