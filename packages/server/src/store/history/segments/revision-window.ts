/**
 * Divides a compaction into ranges of revisions, each of which becomes one segment. That bounds the memory for recording
 * it, and lets the size limit remove the oldest part of a single compaction.
 */
import type { MaybeYield } from "../../../base/lib/key-order.ts";
import { type SortedVersions, VersionSorter } from "../../mvcc/index/version-sorter.ts";
import { haveSameKey, KeyMetaReader } from "../../mvcc/records/key-meta.ts";

const VERSIONS_MAX = 2 ** 17;
const METADATA_BYTES_MAX = 8 * 1024 * 1024;
const VERSIONS_PER_BATCH = 256;

/** The revisions above `previous`, up to `revision`. */
export interface RevisionRange {
  readonly previous: number;
  readonly revision: number;
}

export interface RevisionWindow extends RevisionRange {
  /** Sorted batches that include every key with a version that ends in the range. They can be read once. */
  readonly keys: Iterable<readonly string[]>;
}

/**
 * Returns the windows of a range, oldest first. One ends once its puts exceed `recordBytesMax`, because they are usually
 * as large as the versions that they replace. A revision is never divided.
 */
export async function planWindows(
  pages: AsyncIterable<Uint8Array>,
  range: RevisionRange,
  recordBytesMax: number,
  pause: MaybeYield,
): Promise<RevisionRange[]> {
  const windows: RevisionRange[] = [];
  const meta = new KeyMetaReader();
  let { previous } = range;
  let [versions, metadataBytes, recordBytes] = [0, 0, 0];
  for await (const page of pages) {
    for (meta.open(page); meta.next() && meta.main < range.revision;) {
      if (meta.main <= previous || !endsVersion(meta)) continue;
      metadataBytes += meta.end - meta.start;
      recordBytes += meta.recordBytes;
      const hasRoom = metadataBytes < METADATA_BYTES_MAX && recordBytes < recordBytesMax;
      if (++versions < VERSIONS_MAX && hasRoom) continue;
      windows.push({ previous, revision: meta.main });
      previous = meta.main;
      [versions, metadataBytes, recordBytes] = [0, 0, 0];
    }
    await pause();
  }
  return [...windows, { previous, revision: range.revision }];
}

export async function readWindow(
  pages: AsyncIterable<Uint8Array>,
  range: RevisionRange,
  pause: MaybeYield,
): Promise<RevisionWindow> {
  const sorter = new VersionSorter(0);
  const meta = new KeyMetaReader();
  for await (const page of pages) {
    const runs: Uint8Array[] = [];
    let start = 0;
    for (meta.open(page); meta.next();) {
      if (endsVersion(meta)) continue;
      if (meta.start > start) runs.push(page.subarray(start, meta.start));
      start = meta.end;
    }
    await sorter.add(Buffer.concat([...runs, page.subarray(start)]), pause);
    await pause();
  }
  return { ...range, keys: distinctKeys(await sorter.sorted(pause)) };
}

/** True for an overwrite or a delete. */
function endsVersion({ version }: KeyMetaReader): boolean {
  return version !== 1;
}

function* distinctKeys({ bytes, entries, order }: SortedVersions): Generator<string[]> {
  let [meta, last] = [new KeyMetaReader(), new KeyMetaReader()];
  meta.open(bytes);
  last.open(bytes);
  for (let start = 0; start < order.length; start += VERSIONS_PER_BATCH) {
    const keys: string[] = [];
    for (const entry of order.subarray(start, start + VERSIONS_PER_BATCH)) {
      meta.seek(entries[entry]!);
      meta.next();
      if (haveSameKey(bytes, meta, last)) continue;
      keys.push(meta.key);
      [meta, last] = [last, meta];
    }
    yield keys;
  }
}
