import type { SegmentReader } from "./segment-reader.ts";

/** A version of a key, or a tombstone, without the value. */
export interface HistoryVersion {
  /** Latin1-encoded. */
  readonly key: string;
  readonly main: number;
  readonly sub: number;
  /** 0 for a tombstone. */
  readonly version: number;
  readonly created: number;
  /** Offset of the record in the segment's record stream. Meaningful only to that segment. */
  readonly recordStart: number;
  readonly recordBytes: number;
  /** Undefined if the version has not been compacted. */
  readonly segment: SegmentReader | undefined;
}

/** Orders versions by revision. */
export function compareVersions(a: HistoryVersion, b: HistoryVersion): number {
  return a.main - b.main || a.sub - b.sub;
}
