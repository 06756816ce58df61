import type { TurnSlicer } from "../../mvcc/turn.ts";
import { OriginPage } from "../origins/origin-page.ts";
import { type Gap, widened } from "./gaps.ts";
import { hasKey } from "./key-ranges.ts";
import { mergeVersions } from "./merge-versions.ts";
import { compareVersions, type PastVersion } from "./past-version.ts";
import type { SegmentFiles } from "./segment-files.ts";
import { type Keys, type Segment, SegmentReader } from "./segment-reader.ts";
import type { SegmentWriter } from "./segment-writer.ts";

const ALL_KEYS: Keys = { start: "", end: undefined };
const PAGE_REVISIONS = 8192;

/** Returns a revision above `main` at which the key changed, or Infinity if none is known. */
export type LaterChange = (key: string, main: number) => number;

/** Rewrites a segment in place without the given keys. Resolves to undefined if it contains none of them. */
export async function purgeSegment(
  files: SegmentFiles,
  segment: Segment,
  { keys, laterChange }: { readonly keys: Keys; readonly laterChange: LaterChange },
  slicer: TurnSlicer,
): Promise<{ readonly segment: Segment; readonly removed: number } | undefined> {
  const reader = new SegmentReader(files.fs, segment);
  let removed = 0;
  let gap: Gap | undefined;
  let last: PastVersion | undefined;
  const endLast = (next: PastVersion | undefined): void => {
    if (last === undefined || last.version === 0) return;
    const endedAt = next?.key === last.key ? next.main : laterChange(last.key, last.main);
    gap = widened(gap, keys, last.main, Math.min(endedAt, segment.revision));
  };
  for await (const versions of reader.versions(keys, Infinity)) {
    for (const version of versions) {
      endLast(version);
      last = version;
      if (!reader.isPlaceholder(version)) removed++;
    }
    await slicer.pause();
  }
  if (last === undefined) return undefined;
  endLast(undefined);
  const purged = await files.write(segment, Infinity, async (writer) => {
    if (gap !== undefined) writer.addGap(gap);
    await copyVersions([reader], writer, (key) => hasKey(keys, key), slicer);
    for await (const page of reader.originPages()) writer.addOrigins(page);
    return true;
  });
  return { segment: purged!, removed };
}

/** Merges adjacent or overlapping segments into a new one. Does not remove the input files. */
export async function joinSegments(
  files: SegmentFiles,
  segments: readonly Segment[],
  slicer: TurnSlicer,
): Promise<Segment> {
  const { previous } = segments[0]!;
  const { revision, timeMs } = segments.at(-1)!;
  const readers = segments.map((segment) => new SegmentReader(files.fs, segment));
  const joined = await files.write({ previous, revision, timeMs }, Infinity, async (writer) => {
    await copyVersions(readers, writer, () => false, slicer);
    await joinOrigins(readers, writer, slicer);
    return true;
  });
  return joined!;
}

async function copyVersions(
  readers: readonly SegmentReader[],
  writer: SegmentWriter,
  isOmitted: (key: string) => boolean,
  slicer: TurnSlicer,
): Promise<void> {
  for (const reader of readers) for (const gap of await reader.gaps()) writer.addGap(gap);
  const sources = readers.map((reader) => reader.versions(ALL_KEYS, Infinity));
  let last: PastVersion | undefined;
  for await (const versions of mergeVersions(sources)) {
    for (const version of versions) {
      const { key, main, sub, segment } = version;
      const isRepeated = last?.key === key && compareVersions(last, version) === 0;
      last = version;
      if (isRepeated || isOmitted(key)) continue;
      if (version.version === 0) writer.addTombstone(key, main, sub);
      else writer.addPut(key, main, sub, await segment!.record(version));
      await slicer.pause();
    }
    await writer.relieve();
  }
}

/** Deduplicates entries, because several segments may hold metadata for the same revision. */
async function joinOrigins(
  readers: readonly SegmentReader[],
  writer: SegmentWriter,
  slicer: TurnSlicer,
): Promise<void> {
  const places = new Map<number, readonly [OriginPage, number]>();
  for (const reader of readers) {
    for await (const page of reader.originPages()) {
      for (let at = 0; at < page.length; at++) places.set(page.mainAt(at), [page, at]);
      await slicer.pause();
    }
  }
  let joined = new OriginPage();
  for (const main of Float64Array.from(places.keys()).sort()) {
    const [page, at] = places.get(main)!;
    joined.copy(page, at);
    if (joined.length === PAGE_REVISIONS) {
      writer.addOrigins(joined);
      joined = new OriginPage();
      await slicer.pause();
    }
  }
  if (joined.length > 0) writer.addOrigins(joined);
}
