/**
 * Measures the live data of a store, range by range. An LSM engine reports only its table sizes, and whatever exceeds
 * the live size is garbage.
 */
import { CorruptionError } from "../../../base/lib/corruption-error.ts";
import type { Slicer } from "../../../base/lib/steps.ts";
import type { BucketSpan, FrozenView } from "../../storage/backend.ts";
import { RECORD_OVERHEAD_BYTES } from "../../storage/blocks/record-block.ts";
import { type Bucket, buckets } from "../../storage/buckets.ts";
import { entryBatches, firstEntry } from "../../storage/entry-batches.ts";
import { KeyMetaReader } from "../records/key-meta.ts";
import type { PageSummaries, PageSummary } from "../records/page-summaries.ts";
import { encodeRevision, REVISION_BYTES } from "../revision.ts";

export interface LiveExtent extends BucketSpan {
  readonly liveBytes: number;
  readonly entries: number;
}

/** Live bytes per extent: about two of the engine's tables. */
const EXTENT_BYTES = 2 * 1024 * 1024;

/** Splits one bucket into adjacent extents. */
class ExtentBuilder {
  readonly extents: LiveExtent[] = [];
  readonly #bucket: Bucket;
  #liveBytes = 0;
  #entries = 0;

  constructor(bucket: Bucket) {
    this.#bucket = bucket;
  }

  get isFull(): boolean {
    return this.#liveBytes >= EXTENT_BYTES;
  }

  add(bytes: number, entries = 1): void {
    this.#liveBytes += bytes;
    this.#entries += entries;
  }

  endExtent(lt: Uint8Array | undefined): void {
    const span = { bucket: this.#bucket, gte: this.extents.at(-1)?.lt, lt };
    this.extents.push({ ...span, liveBytes: this.#liveBytes, entries: this.#entries });
    this.#liveBytes = 0;
    this.#entries = 0;
  }
}

/**
 * Returns the extents of the records and their metadata, and reads only the pages that are new. The view must contain
 * `revision`. Revisions written after the view are outside all extents, so that they are not mistaken for garbage.
 */
export async function measureVersionExtents(
  summaries: PageSummaries,
  view: FrozenView,
  revision: number,
  slicer: Slicer,
): Promise<LiveExtent[]> {
  await summaries.extend(view, revision, slicer);
  const last = await firstEntry(view.iterate(buckets.keyMeta, { reverse: true, keysOnly: true }));
  const records = new ExtentBuilder(buckets.keyValue);
  const metadata = new ExtentBuilder(buckets.keyMeta);
  let lastMain = revision;
  for (const page of summaries.all.slice()) {
    // A compaction may have added the pages of a later view.
    if (page.main > revision && (!last || Buffer.compare(page.key, last[0]) > 0)) break;
    if (metadata.isFull) metadata.endExtent(page.key);
    if (records.isFull) records.endExtent(page.key);
    if (slicer.shouldYield) await slicer.pause();
    metadata.add(REVISION_BYTES + page.bytes);
    addRecords(records, page, view);
    lastMain = Math.max(lastMain, page.lastMain);
  }
  for (const builder of [records, metadata]) builder.endExtent(encodeRevision(lastMain + 1, 0));
  return [...records.extents, ...metadata.extents];
}

/** The records of one page can take hundreds of megabytes, so such a page is read to divide them. */
function addRecords(builder: ExtentBuilder, summary: PageSummary, view: FrozenView): void {
  const overhead = RECORD_OVERHEAD_BYTES + REVISION_BYTES;
  const page = summary.recordBytes > EXTENT_BYTES ? tryReadPage(view, summary) : undefined;
  if (page?.length !== summary.bytes) {
    return builder.add(summary.records * overhead + summary.recordBytes, summary.records);
  }
  const meta = new KeyMetaReader();
  for (meta.open(page); meta.next();) {
    if (builder.isFull) builder.endExtent(encodeRevision(meta.main, meta.sub));
    if (!meta.isTombstone) builder.add(overhead + meta.recordBytes);
  }
}

function tryReadPage(view: FrozenView, { key }: PageSummary): Uint8Array | undefined {
  try {
    return view.get(buckets.keyMeta, key);
  } catch (error) {
    if (error instanceof CorruptionError) return undefined;
    throw error;
  }
}

/** Returns the extents of all other buckets, in key order per bucket. */
export async function measureOtherExtents(view: FrozenView): Promise<LiveExtent[]> {
  const extents: LiveExtent[] = [];
  for (const bucket of Object.values(buckets)) {
    if (bucket === buckets.keyValue || bucket === buckets.keyMeta) continue;
    const builder = new ExtentBuilder(bucket);
    for await (const entries of entryBatches(view.iterate(bucket, { corruptAsEmpty: true }))) {
      for (const [key, value] of entries) {
        if (builder.isFull) builder.endExtent(key);
        builder.add(key.length + value.length);
      }
    }
    builder.endExtent(undefined);
    extents.push(...builder.extents);
  }
  return extents;
}
