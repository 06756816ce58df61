/**
 * Rewrites values with units in etcd's syntax, before their flags read them. A member hands the texts of its flags to
 * those that join and keeps them in its data directory, where an earlier release may read them.
 *
 * Each function returns a text that it does not understand as it is, so that the flag reports etcd's error.
 */
import { parseDurationMs, parseSizeWithUnit, toGoDuration } from "@kvorum/proto";
import type { FlagDefinition } from "./definition.ts";

export function toBytes(text: string): string {
  return String(parseSizeWithUnit(text) ?? text);
}

/** Rounds up, because a decimal size is hardly ever a whole number of MiB, and 0 would mean "never". */
export function toMebibytes(text: string): string {
  const bytes = parseSizeWithUnit(text);
  return bytes === undefined ? text : String(Math.ceil(bytes / 1024 ** 2));
}

function toCountOf(unitMs: number, text: string): string {
  const count = (parseDurationMs(text) ?? Number.NaN) / unitMs;
  return Number.isInteger(count) && /[a-z]$/.test(text) ? String(count) : text;
}

export function toMilliseconds(text: string): string {
  return toCountOf(1, text);
}

export function toSeconds(text: string): string {
  return toCountOf(1000, text);
}

/** For the option `ttl` of `--auth-token`. */
export function withGoTtl(text: string): string {
  return text.replace(/(?<=,ttl=)[^,]*/, toGoDuration);
}

/** The syntax of a flag with units, for error messages. Undefined for other flags. */
export function unitHint({ kind, normalize }: FlagDefinition): string | undefined {
  if (kind === "duration") return "a duration such as 90s, 12h or 7d";
  if (normalize === toBytes || normalize === toMebibytes) return "a size such as 4GiB or 500MB";
  if (normalize === toMilliseconds) return "a duration in whole milliseconds such as 250ms";
  return normalize === toSeconds ? "a duration in whole seconds such as 5m" : undefined;
}
