/** Sizes, durations and counts as the log stores them, in a form that every release can parse. */
import { parseDurationMs } from "@kvorum/proto";
import { formatGoDuration } from "../../lib/go-duration.ts";

/** Formats a size in the largest binary unit that divides it evenly. */
export function formatSize(bytes: number): string {
  const units = ["TiB", "GiB", "MiB", "KiB"];
  for (const [index, unit] of units.entries()) {
    const size = 1024 ** (units.length - index);
    if (bytes > 0 && bytes % size === 0) return `${bytes / size}${unit}`;
  }
  return String(bytes);
}

export function parseNonNegativeMs(text: string): number | undefined {
  const ms = parseDurationMs(text);
  return ms === undefined || ms < 0 ? undefined : ms;
}

/** Formats as Go does, without trailing zero units: `24h`, `1h30m`, `0`. Release 0.2.0 cannot parse days. */
export function formatDuration(ms: number): string {
  if (ms === 0) return "0";
  return formatGoDuration(ms)
    .replace(/(?<=m)0s$/, "")
    .replace(/(?<=h)0m$/, "");
}

export function parseCount(text: string): number | undefined {
  const count = /^\d+$/.test(text) ? Number(text) : undefined;
  return Number.isSafeInteger(count) ? count : undefined;
}
