/**
 * Converts values with units to etcd's syntax before the flags parse them. The converted values are passed to joining
 * members and stored in the data directory, so an earlier release must be able to read them.
 *
 * Each function returns unrecognized input unchanged, so that the flag reports etcd's error.
 */
import { parseDurationMs, parseSizeWithUnit, toGoDuration } from "@kvorum/proto";
import type { FlagDefinition } from "./definition.ts";

export function toBytes(text: string): string {
  return String(parseSizeWithUnit(text) ?? text);
}

/** Rounds up, because a decimal size is rarely a whole number of MiB, and 0 would mean "never". */
export function toMebibytes(text: string): string {
  const bytes = parseSizeWithUnit(text);
  return bytes === undefined ? text : String(Math.ceil(bytes / 1024 ** 2));
}

function toUnitCount(unitMs: number, text: string): string {
  const count = (parseDurationMs(text) ?? Number.NaN) / unitMs;
  return Number.isInteger(count) && /[a-z]$/.test(text) ? String(count) : text;
}

export function toMilliseconds(text: string): string {
  return toUnitCount(1, text);
}

export function toSeconds(text: string): string {
  return toUnitCount(1000, text);
}

/** Converts the `ttl` option of `--auth-token`. */
export function normalizeTokenTtl(text: string): string {
  return text.replace(/(?<=,ttl=)[^,]*/, toGoDuration);
}

/** Describes the syntax of a flag with units, for error messages. Returns undefined for other flags. */
export function unitHint({ kind, normalize }: FlagDefinition): string | undefined {
  if (kind === "duration") return "a duration such as 90s, 12h or 7d";
  if (normalize === toBytes || normalize === toMebibytes) return "a size such as 4GiB or 500MB";
  if (normalize === toMilliseconds) return "a duration in whole milliseconds such as 250ms";
  return normalize === toSeconds ? "a duration in whole seconds such as 5m" : undefined;
}
