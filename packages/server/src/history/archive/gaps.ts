/**
 * A gap records that a segment lacks versions, because they were purged or damaged. It is stored in the segment's
 * directory, so it lasts exactly as long as the history reaches there, and travels with the segment to other members.
 * The gap of a purge names the purged range and not the keys in it, whose names may be secret too.
 */
import { byStart, hull } from "./key-ranges.ts";
import type { Keys } from "./segment-reader.ts";

/** Keys of the range may have had values at the revisions in [from, to) that the segment does not have. */
export interface Gap extends Keys {
  readonly from: number;
  readonly to: number;
}

/** Limit for one segment, whose directory every reader loads. */
const GAPS_MAX = 1024;

/** Extends a gap over a missing version, which was current in [from, to). */
export function widened(gap: Gap | undefined, { start, end }: Keys, from: number, to: number): Gap {
  return { start, end, from: Math.min(gap?.from ?? from, from), to: Math.max(gap?.to ?? to, to) };
}

/** At most `GAPS_MAX` gaps that cover the given ones. Beyond the limit, neighbours merge and precision is lost. */
export function bounded(gaps: readonly Gap[]): Gap[] {
  const sorted = gaps.toSorted(byStart);
  const groupSize = Math.ceil(sorted.length / GAPS_MAX);
  const merged: Gap[] = [];
  for (let at = 0; at < sorted.length; at += groupSize) {
    const group = sorted.slice(at, at + groupSize);
    merged.push(group.reduce((all, gap) => widened(all, hull(all, gap), gap.from, gap.to)));
  }
  return merged;
}
