import type { Clock } from "../../../base/env/env.ts";
import type { TimeSlicer } from "../../../base/scheduler/time-slicer.ts";
import { RevisionMetaPage } from "../revision-meta/revision-meta-page.ts";
import { type Gap, extendGap } from "./gaps.ts";
import { hasKey, type KeyInterval } from "./key-ranges.ts";
import { LinkedFiles } from "./linked-files.ts";
import { mergeVersions } from "./merge-versions.ts";
import type { SegmentFiles } from "./segment-files.ts";
import {
  compareVersions,
  type HistoryVersion,
  type Segment,
  SegmentReader,
} from "./segment-reader.ts";
import type { SegmentWriter } from "./segment-writer.ts";

const ALL_KEYS: KeyInterval = { start: "", end: undefined };
const PAGE_REVISIONS = 8192;

/** Returns a revision above `main` at which the key changed, or Infinity if none is known. */
export type NextChange = (key: string, main: number) => number;

/** Rewrites a segment in place without the given keys. Resolves to undefined if it contains none of them. */
export async function purgeSegment(
  files: SegmentFiles,
  segment: Segment,
  { keys, nextChange }: { readonly keys: KeyInterval; readonly nextChange: NextChange },
  slicer: TimeSlicer,
): Promise<{ readonly segment: Segment; readonly removed: number } | undefined> {
  const reader = new SegmentReader(files.fs, segment);
  let removed = 0;
  let gap: Gap | undefined;
  let last: HistoryVersion | undefined;
  const finishLast = (next: HistoryVersion | undefined): void => {
    if (last === undefined || last.version === 0) return;
    const endedAt = next?.key === last.key ? next.main : nextChange(last.key, last.main);
    gap = extendGap(gap, keys, last.main, Math.min(endedAt, segment.revision));
  };
  for await (const versions of reader.versions(keys, Infinity)) {
    for (const version of versions) {
      finishLast(version);
      last = version;
      if (!reader.isPlaceholder(version)) removed++;
    }
    await slicer.pause();
  }
  if (last === undefined) return undefined;
  finishLast(undefined);
  const purged = await files.write(segment, Infinity, async (writer) => {
    if (gap !== undefined) writer.addGap(gap);
    await copyVersions([reader], writer, (key) => hasKey(keys, key), slicer);
    await mergeRevisionMeta([reader], writer, slicer);
    return true;
  });
  if (segment.links !== undefined) await files.remove([segment]);
  return { segment: purged!, removed };
}

/** Merges adjacent or overlapping segments into a new one, which has no links. Does not remove the input files. */
export async function mergeSegments(
  files: SegmentFiles,
  segments: readonly Segment[],
  clock: Clock,
  slicer: TimeSlicer,
): Promise<Segment> {
  const { previous } = segments[0]!;
  const { revision, timeMs } = segments.at(-1)!;
  await using links = new LinkedFiles(files.fs, clock);
  const readers = segments.map((segment) => new SegmentReader(files.fs, segment, links));
  const merged = await files.write({ previous, revision, timeMs }, Infinity, async (writer) => {
    await copyVersions(readers, writer, () => false, slicer);
    await mergeRevisionMeta(readers, writer, slicer);
    return true;
  });
  return merged!;
}

async function copyVersions(
  readers: readonly SegmentReader[],
  writer: SegmentWriter,
  isOmitted: (key: string) => boolean,
  slicer: TimeSlicer,
): Promise<void> {
  for (const reader of readers) for (const gap of await reader.gaps()) writer.addGap(gap);
  const sources = readers.map((reader) => reader.versions(ALL_KEYS, Infinity));
  let last: HistoryVersion | undefined;
  for await (const versions of mergeVersions(sources)) {
    for (const version of versions) {
      const { key, main, sub, segment } = version;
      const isDuplicate = last?.key === key && compareVersions(last, version) === 0;
      last = version;
      if (isDuplicate || isOmitted(key)) continue;
      if (version.version === 0) writer.addTombstone(key, main, sub);
      else writer.addPut(key, main, sub, await segment!.readRecord(version));
      if (writer.needsFlush) await writer.maybeFlush();
      if (slicer.shouldYield) await slicer.pause();
    }
  }
}

/** Deduplicates entries, because several segments may hold metadata for the same revision. */
async function mergeRevisionMeta(
  readers: readonly SegmentReader[],
  writer: SegmentWriter,
  slicer: TimeSlicer,
): Promise<void> {
  const cursors = readers.map((reader) => new RevisionMetaCursor(reader));
  for (const cursor of cursors) await cursor.readPage();
  let merged = new RevisionMetaPage();
  for (let last = -1; ;) {
    const cursor = cursors.reduce((one, other) => (other.main < one.main ? other : one));
    if (cursor.main === Infinity) break;
    if (cursor.main > last) merged.copy(cursor.page, cursor.position);
    last = cursor.main;
    if (++cursor.position === cursor.page.length) await cursor.readPage();
    if (merged.length < PAGE_REVISIONS) continue;
    writer.addRevisionMeta(merged);
    merged = new RevisionMetaPage();
    await writer.maybeFlush();
    await slicer.pause();
  }
  if (merged.length > 0) writer.addRevisionMeta(merged);
}

class RevisionMetaCursor {
  readonly #pages: AsyncIterator<RevisionMetaPage, undefined>;
  page = new RevisionMetaPage();
  position = 0;

  constructor(reader: SegmentReader) {
    this.#pages = reader.revisionMetaPages();
  }

  /** Infinity after the last revision. */
  get main(): number {
    return this.position < this.page.length ? this.page.mainAt(this.position) : Infinity;
  }

  async readPage(): Promise<void> {
    this.page = (await this.#pages.next()).value ?? new RevisionMetaPage();
    this.position = 0;
  }
}
