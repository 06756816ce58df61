/** Timestamp formatting for log lines and file names. */

/** `2006-01-02T15:04:05.000000Z`: microseconds, UTC. */
export function formatTimestamp(wallMs: number): string {
  const micros = Math.floor((wallMs - Math.floor(wallMs)) * 1000);
  const milliseconds = new Date(Math.floor(wallMs)).toISOString().slice(0, -1);
  return `${milliseconds}${String(micros).padStart(3, "0")}Z`;
}

/**
 * Formats as `2006-01-02T15-04-05.000`, in local time or UTC. Avoids colons, which some systems do not allow
 * in file names.
 */
export function formatFileStamp(wallMs: number, usesLocalTime: boolean): string {
  const offsetMs = usesLocalTime ? new Date(wallMs).getTimezoneOffset() * 60_000 : 0;
  return new Date(wallMs - offsetMs).toISOString().slice(0, -1).replaceAll(":", "-");
}

/** Parses an HTTP date (`Mon, 02 Jan 2006 15:04:05 GMT`) into milliseconds since the Unix epoch, or NaN. */
export function parseHttpDate(text: string): number {
  return Date.parse(text);
}

/** Parses an RFC 3339 time (`2006-01-02T15:04:05Z`) into milliseconds since the Unix epoch, or NaN. */
export function parseRfc3339(text: string): number {
  const isWellFormed = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/.test(text);
  // Date.parse would turn February 30 into a day in March.
  const isRealDay = new Date(text.slice(0, 10)).getUTCDate() === Number(text.slice(8, 10));
  return isWellFormed && isRealDay ? Date.parse(text) : Number.NaN;
}
