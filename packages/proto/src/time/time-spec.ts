/**
 * Parses a time or revision given by the user: `10 min ago`, `2h`, `yesterday 14:00`, ISO 8601, `@EPOCH`, or a revision.
 * Ambiguous input is rejected with an error that lists both interpretations, because a wrong guess would show or
 * restore the wrong data.
 */
import { type Parsed, quote } from "../go/index.ts";
import {
  localZone,
  toTimestamps,
  wallTimeAt,
  type WallTime,
  type Zone,
  formatZonedTime,
} from "./wall-time.ts";

/** A revision, or a time in milliseconds since the Unix epoch. */
export type TimeSpec =
  | { readonly revision: number; readonly time?: undefined }
  | { readonly time: number; readonly revision?: undefined };

export interface Clock {
  readonly now: number;
  readonly zone: Zone;
}

const DAY_MS = 86_400_000;
const MINUTE_MS = 60_000;
const UNITS: readonly (readonly [name: RegExp, milliseconds: number])[] = [
  [/^(?:s|secs?|seconds?)$/, 1000],
  [/^(?:m|mins?|minutes?)$/, MINUTE_MS],
  [/^(?:h|hrs?|hours?)$/, 60 * MINUTE_MS],
  [/^(?:d|days?)$/, DAY_MS],
  [/^(?:w|weeks?)$/, 7 * DAY_MS],
];
const AMOUNT = String.raw`(\d+(?:\.\d+)?) ?([A-Za-z]+)`;
const DURATION = new RegExp(`^(?:${AMOUNT},? ?)+?(?: ?ago)?$`);
const CLOCK_TIME = String.raw`(?<hour>\d\d?):(?<minute>\d\d)(?::(?<second>\d\d)(?:\.(?<fraction>\d{1,9}))?)?`;
const OFFSET = String.raw` ?(?<offset>[Zz]|[+-]\d\d(?::?\d\d)?)`;
const EPOCH = /^@(\d+)(?:\.(\d+))?(?: ?UTC)?$/i;
/** Go prints a zero offset before the zone's name. Any other offset would contradict it. */
const UTC_SUFFIX = /(?: ?(?:Z|\+00(?::?00)?))? ?(?:UTC|GMT)$/i;
const DAY = new RegExp(`^(?:(?<word>today|yesterday)(?:(?: at)? ${CLOCK_TIME})?)$`, "i");
const TIME_ONLY = new RegExp(`^${CLOCK_TIME}$`);
const ISO = new RegExp(
  String.raw`^(?<year>\d{4})-(?<month>\d\d)-(?<day>\d\d)(?:[Tt ]${CLOCK_TIME}(?:${OFFSET})?)?$`,
);
/** The order of day and month depends on the user's locale. */
const NUMERIC_DATE = new RegExp(
  String.raw`^(?<one>\d\d?)([/.-])(?<two>\d\d?)\2(?<year>\d{4})(?: ${CLOCK_TIME})?$`,
);

type Groups = Readonly<Record<string, string | undefined>>;

/** Parses a duration such as `1h 30 min`. Returns undefined for an unknown unit. */
function parseDurationMs(text: string): number | undefined {
  let total = 0;
  for (const [, amount, name = ""] of text
    .replace(/ ?ago$/, "")
    .matchAll(new RegExp(AMOUNT, "g"))) {
    // Single-letter units are case-sensitive, because M could mean months.
    const unit = name.length === 1 ? name : name.toLowerCase();
    const milliseconds = UNITS.find(([pattern]) => pattern.test(unit))?.[1];
    if (milliseconds === undefined) return undefined;
    total += Number(amount) * milliseconds;
  }
  return total;
}

function parseTimeOfDay({
  hour,
  minute,
  second,
  fraction = "",
}: Groups): Omit<WallTime, "year" | "month" | "day"> {
  return {
    hour: Number(hour ?? 0),
    minute: Number(minute ?? 0),
    second: Number(second ?? 0),
    millisecond: Number(fraction.padEnd(3, "0").slice(0, 3)),
  };
}

function fixedZone(offset: string): Zone {
  const [, sign = "+", hours = 0, minutes = 0] = /^([+-])(\d\d):?(\d\d)?$/.exec(offset) ?? [];
  const offsetMinutes = (Number(hours) * 60 + Number(minutes)) * (sign === "-" ? -1 : 1);
  return () => offsetMinutes;
}

/** Returns all timestamps that a date or time of day can mean, or undefined if the text is neither. */
function candidateTimestamps(input: string, clock: Clock): readonly number[] | undefined {
  const [, seconds, fraction = ""] = EPOCH.exec(input) ?? [];
  if (seconds !== undefined) return [Number(seconds + fraction.padEnd(3, "0").slice(0, 3))];
  const text = input.replace(UTC_SUFFIX, "");
  const { now } = clock;
  const zone = text === input ? clock.zone : () => 0;
  const day = (DAY.exec(text) ?? TIME_ONLY.exec(text))?.groups;
  if (day !== undefined) {
    const isYesterday = day["word"]?.toLowerCase() === "yesterday";
    const { year, month, day: date } = wallTimeAt(now, zone);
    const noon = Date.UTC(year, month - 1, date, 12) - (isYesterday ? DAY_MS : 0);
    return toTimestamps({ ...wallTimeAt(noon, () => 0), ...parseTimeOfDay(day) }, zone);
  }
  const iso = ISO.exec(text)?.groups;
  if (iso !== undefined) {
    if (text !== input && iso["offset"] !== undefined) return [];
    const [year, month, date] = [Number(iso["year"]), Number(iso["month"]), Number(iso["day"])];
    const wallTime = { year, month, day: date, ...parseTimeOfDay(iso) };
    return toTimestamps(wallTime, iso["offset"] === undefined ? zone : fixedZone(iso["offset"]));
  }
  const numbers = NUMERIC_DATE.exec(text)?.groups;
  if (numbers === undefined) return undefined;
  const [first, second] = [Number(numbers["one"]), Number(numbers["two"])];
  const rest = { year: Number(numbers["year"]), ...parseTimeOfDay(numbers) };
  const dates = [
    { ...rest, month: first, day: second },
    { ...rest, month: second, day: first },
  ];
  return [...new Set(dates.flatMap((wallTime) => toTimestamps(wallTime, zone)))];
}

/** Parses a past time or a revision. Errors quote the input. */
export function parseTimeSpec(
  input: string,
  clock: Clock = { now: Date.now(), zone: localZone },
): Parsed<TimeSpec> {
  const text = input.trim().replaceAll(/\s+/g, " ");
  const fail = (reason: string): Parsed<TimeSpec> => ({ error: `${quote(input)} ${reason}` });
  const [, digits] = /^(?:revision )?(\d+)$/.exec(text) ?? [];
  if (digits !== undefined) {
    const revision = Number(digits);
    const isRevision = revision > 0 && Number.isSafeInteger(revision);
    return isRevision ? { value: { revision } } : fail("is not a valid revision");
  }
  if (/^now$/i.test(text)) return { value: { time: clock.now } };
  const durationMs = DURATION.test(text) ? parseDurationMs(text) : undefined;
  const timestamps =
    durationMs === undefined ? candidateTimestamps(text, clock) : [clock.now - durationMs];
  if (timestamps === undefined) {
    return fail(
      "is neither a revision nor a time such as '10 min ago', 2h, 'yesterday 14:00' or 2026-12-31T14:00",
    );
  }
  const [time, ...others] = timestamps;
  if (time === undefined) return fail("is not a valid date or time");
  if (others.length > 0) {
    const candidates = timestamps.map((timestamp) => quote(formatZonedTime(timestamp, clock.zone)));
    return fail(`is ambiguous: specify ${candidates.join(" or ")}`);
  }
  // A time with fractional seconds was probably copied from output, and so comes from a member's clock, which may be
  // ahead of the local one.
  const skewMs = /(?::\d\d|@\d+)\.\d/.test(text) ? MINUTE_MS : 0;
  if (time > clock.now + skewMs) {
    const hint = /^@\d{13}/.test(text) ? "; @ takes seconds, not milliseconds" : "";
    return fail(
      `is in the future: the current time is ${formatZonedTime(clock.now, clock.zone)}${hint}`,
    );
  }
  // In a request, the time 0 means that none is given.
  return { value: { time: time === 0 ? 1 : time } };
}
