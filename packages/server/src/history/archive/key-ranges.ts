/** Set operations on key ranges. */
import type { Keys } from "./segment-reader.ts";

export function singleKey(key: string): Keys {
  return { start: key, end: `${key}\0` };
}

export function isSingleKey({ start, end }: Keys): boolean {
  return end === `${start}\0`;
}

export function hasKey({ start, end }: Keys, key: string): boolean {
  return key >= start && (end === undefined || key < end);
}

export function contains(outer: Keys, inner: Keys): boolean {
  return inner.start >= outer.start && laterEnd(outer.end, inner.end) === outer.end;
}

/** Returns undefined if the ranges are disjoint. */
export function intersection(a: Keys, b: Keys): Keys | undefined {
  const start = a.start > b.start ? a.start : b.start;
  const end = laterEnd(a.end, b.end) === a.end ? b.end : a.end;
  return end === undefined || start < end ? { start, end } : undefined;
}

/** Returns the smallest range that contains both ranges. */
export function hull(a: Keys, b: Keys): Keys {
  return { start: a.start < b.start ? a.start : b.start, end: laterEnd(a.end, b.end) };
}

export function byStart(a: Keys, b: Keys): number {
  return Number(a.start > b.start) - Number(a.start < b.start);
}

/** Merges the input into sorted, disjoint ranges. */
export function union(ranges: readonly Keys[]): Keys[] {
  const merged: Keys[] = [];
  for (const range of ranges.toSorted(byStart)) {
    const last = merged.at(-1);
    const isApart = last === undefined || (last.end !== undefined && last.end < range.start);
    if (isApart) merged.push(range);
    else merged[merged.length - 1] = hull(last, range);
  }
  return merged;
}

function laterEnd(a: string | undefined, b: string | undefined): string | undefined {
  if (a === undefined || b === undefined) return undefined;
  return a > b ? a : b;
}
