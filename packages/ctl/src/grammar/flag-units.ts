/** Sizes and durations with units, for flags and arguments that count bytes or seconds. */
import { parseDurationMs, parseSizeWithUnit } from "@kvorum/proto";
import type { FlagSpec } from "./command-spec.ts";

/** Converts a duration of whole seconds to a number of seconds. Returns any other text unchanged. */
export function toSeconds(text: string): string {
  const seconds = (parseDurationMs(text) ?? Number.NaN) / 1000;
  return Number.isInteger(seconds) ? String(seconds) : text;
}

/** Converts a value with a unit to the syntax of the flag's kind. Invalid text is left for Go's error messages. */
export function normalizeUnit({ kind, unit }: FlagSpec, text: string): string {
  if (unit === undefined) return text;
  if (unit === "bytes") return String(parseSizeWithUnit(text) ?? text);
  if (kind === "duration") return /^\d+$/.test(text) ? `${text}s` : text;
  return toSeconds(text);
}

/** Describes the syntax of a flag with units, for error messages. Returns undefined for other flags. */
export function unitHint({ kind, unit }: FlagSpec): string | undefined {
  if (unit === "bytes") return "give a number of bytes, or a size such as 4MiB";
  if (kind === "duration") return "give a duration such as 90s, 12h or 7d";
  return unit === "seconds" ? "give whole seconds, such as 90, 5m or 1d" : undefined;
}
