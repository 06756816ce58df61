/** Formats limits as text and as JSON. */
import { type Limit, Limit_Mode, LimitTarget } from "@kvorum/proto";
import { formatKey, formatPrefix, textField } from "../../printers/format-key.ts";

const BYTE_UNITS: readonly (readonly [string, number])[] = [
  ["GiB", 2 ** 30],
  ["GB", 1e9],
  ["MiB", 2 ** 20],
  ["MB", 1e6],
  ["kB", 1e3],
  ["KiB", 2 ** 10],
];

/** Uses the largest unit that needs no rounding, so that the text can be passed to `limit set` again. */
export function formatExactSize(bytes: number): string {
  const [unit, size] = BYTE_UNITS.find(([, factor]) => bytes % factor === 0) ?? ["B", 1];
  return `${bytes / size}${unit}`;
}

export function formatTarget({ user, prefix }: LimitTarget = LimitTarget.create({})): string {
  return user === "" ? `prefix ${formatPrefix(prefix)}` : `user ${formatKey(Buffer.from(user))}`;
}

export function formatMode({ mode }: Limit): string {
  if (mode === Limit_Mode.EXEMPT) return "exempt";
  return mode === Limit_Mode.REPORT ? "report-only" : "enforce";
}

export function targetJson(
  { user, prefix }: LimitTarget = LimitTarget.create({}),
): Readonly<Record<string, string>> {
  return user === "" ? textField("prefix", prefix) : { user };
}

/** A rate that is not limited is null. */
export function limitJson(limit: Limit): Readonly<Record<string, unknown>> {
  return {
    ...targetJson(limit.target),
    mode: formatMode(limit),
    requestsPerSecond: limit.requestsPerSecond || null,
    bytesPerSecond: limit.bytesPerSecond || null,
  };
}
