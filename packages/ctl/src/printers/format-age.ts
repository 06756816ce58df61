/** Formats the time between two millisecond timestamps in a single unit: "now", "12s", "3m", "5h", "2d". */
export function formatAge(since: number, now: number): string {
  const seconds = Math.floor((now - since) / 1000);
  if (seconds < 1) return "now";
  if (seconds < 60) return `${seconds}s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)}m`;
  return seconds < 86_400 ? `${Math.floor(seconds / 3600)}h` : `${Math.floor(seconds / 86_400)}d`;
}
