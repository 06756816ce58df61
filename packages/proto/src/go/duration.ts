/** Go durations, represented as numbers of nanoseconds (exact up to 104 days). */
import type { DurationError } from "../units.ts";
import { quote } from "./quote.ts";

const MICROSECOND = 1e3;
export const MILLISECOND = 1e6;
export const SECOND = 1e9;
const MINUTE = 60 * SECOND;

/** Formats `value / unit` without trailing zeros: 1500 µs is "1.5" ms. */
function formatInUnit(value: number, unit: number): string {
  const digits = String(unit).length - 1;
  const whole = Math.floor(value / unit);
  const fraction = String(value % unit)
    .padStart(digits, "0")
    .replace(/0+$/, "");
  return fraction === "" || digits === 0 ? String(whole) : `${whole}.${fraction}`;
}

/** Formats a duration like Go: "1.5ms", "2s", "1h0m5s". */
export function formatDuration(nanoseconds: number): string {
  const value = Math.round(Math.abs(nanoseconds));
  const sign = nanoseconds < 0 ? "-" : "";
  if (value === 0) return "0s";
  if (value < MICROSECOND) return `${sign}${value}ns`;
  if (value < MILLISECOND) return `${sign}${formatInUnit(value, MICROSECOND)}µs`;
  if (value < SECOND) return `${sign}${formatInUnit(value, MILLISECOND)}ms`;
  return sign + formatMinutes(Math.floor(value / MINUTE), value % MINUTE);
}

function formatMinutes(minutes: number, nanoseconds: number): string {
  const seconds = `${formatInUnit(nanoseconds, SECOND)}s`;
  if (minutes === 0) return seconds;
  if (minutes < 60) return `${minutes}m${seconds}`;
  return `${Math.floor(minutes / 60)}h${minutes % 60}m${seconds}`;
}

export function formatDurationMs(milliseconds: number): string {
  const nanoseconds = milliseconds * MILLISECOND;
  if (nanoseconds <= Number.MAX_SAFE_INTEGER) return formatDuration(nanoseconds);
  // A retention of years is not exact in nanoseconds.
  const minuteMs = MINUTE / MILLISECOND;
  const rest = Math.round((milliseconds % minuteMs) * MILLISECOND);
  return formatMinutes(Math.floor(milliseconds / minuteMs), rest);
}

/** The error text of Go's time.ParseDuration for a text that `parseDuration` rejected. */
export function formatDurationError(text: string, error: DurationError): string {
  switch (error.failure) {
    case "invalid":
      return `time: invalid duration ${quote(text)}`;
    case "missingUnit":
      return `time: missing unit in duration ${quote(text)}`;
    case "unknownUnit":
      return `time: unknown unit ${quote(error.unit)} in duration ${quote(text)}`;
  }
}
