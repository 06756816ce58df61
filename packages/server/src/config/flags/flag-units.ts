/**
 * Converts values with units to etcd's syntax before the flags parse them. The converted values are passed to joining
 * members and stored in the data directory, so an earlier release must be able to read them.
 */
import { parseDurationMs, parseSizeWithUnit, toGoDuration } from "@kvorum/proto";
import type { FlagKind } from "./flag-kinds.ts";

/** The unit of a plain number. `duration` and `tokenTtl` are for text that may contain a duration. */
export type FlagUnit = "bytes" | "mebibytes" | "milliseconds" | "seconds" | "duration" | "tokenTtl";

interface FlagType {
  readonly kind: FlagKind;
  readonly unit?: FlagUnit;
}

const SIZE_HINT = "a size such as 4GiB or 500MB";

const UNITS: Readonly<Record<FlagUnit, { convert: (text: string) => string; hint?: string }>> = {
  bytes: { convert: (text) => String(parseSizeWithUnit(text) ?? text), hint: SIZE_HINT },
  mebibytes: { convert: toMebibytes, hint: SIZE_HINT },
  milliseconds: {
    convert: (text) => toUnitCount(1, text),
    hint: "a duration in whole milliseconds such as 250ms",
  },
  seconds: {
    convert: (text) => toUnitCount(1000, text),
    hint: "a duration in whole seconds such as 5m",
  },
  duration: { convert: toGoDuration },
  tokenTtl: { convert: (text) => text.replace(/(?<=,ttl=)[^,]*/, toGoDuration) },
};

/** Rounds up, because a decimal size is rarely a whole number of MiB, and 0 would mean "never". */
function toMebibytes(text: string): string {
  const bytes = parseSizeWithUnit(text);
  return bytes === undefined ? text : String(Math.ceil(bytes / 1024 ** 2));
}

function toUnitCount(unitMs: number, text: string): string {
  const count = (parseDurationMs(text) ?? Number.NaN) / unitMs;
  return Number.isInteger(count) && /[a-z]$/.test(text) ? String(count) : text;
}

/** Returns unrecognized input unchanged, so that the flag reports etcd's error. */
export function convertUnits({ kind, unit }: FlagType, text: string): string {
  if (kind === "duration") return toGoDuration(text);
  return unit === undefined ? text : UNITS[unit].convert(text);
}

/** Describes the syntax of a flag with units, for error messages. Returns undefined for other flags. */
export function unitHint({ kind, unit }: FlagType): string | undefined {
  if (kind === "duration") return "a duration such as 90s, 12h or 7d";
  return unit && UNITS[unit].hint;
}
