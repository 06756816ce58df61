/**
 * v2 grants permissions on paths, v3 on key ranges. `/app/x` is a single path, and `/app/*` is every path
 * that starts with `/app/`. A key with a leading slash and the same key without it are the same node, so a
 * pattern maps to the ranges of both.
 */
import { type KeyRange, prefixRange, toKeyRange } from "@kvorum/proto";

const WILDCARD = "*";
const LEADING_SLASHES = /^\/+/;

/** Returns the key ranges that a pattern maps to. */
export function rangesOf(pattern: string): KeyRange[] {
  const path = pattern.replace(LEADING_SLASHES, "");
  if (path === WILDCARD) return [prefixRange("")];
  if (path === "") return [toKeyRange("/")];
  const isPrefix = path.endsWith(WILDCARD);
  const start = isPrefix ? path.slice(0, -WILDCARD.length) : path;
  return [`/${start}`, start].map((key) => (isPrefix ? prefixRange(key) : toKeyRange(key)));
}

/** Returns the pattern for a range, or undefined if there is none, as for the keys from `a` to `c`. */
export function patternOf(range: KeyRange): string | undefined {
  const start = Buffer.from(range.key).toString();
  const path = start.replace(LEADING_SLASHES, "");
  if (range.rangeEnd.length === 0) return start === "" ? undefined : `/${path}`;
  if (range.rangeEnd.length === 1 && range.rangeEnd[0] === 0) {
    return start === "" || start === "\0" ? `/${WILDCARD}` : undefined;
  }
  const whole = prefixRange(range.key);
  return Buffer.compare(whole.rangeEnd, range.rangeEnd) === 0 ? `/${path}${WILDCARD}` : undefined;
}
