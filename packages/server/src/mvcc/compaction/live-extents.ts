/**
 * Measures the live data of a store, range by range. An LSM engine reports only its table sizes, and whatever exceeds
 * the live size is garbage. No records are read, because the key-meta bucket has their sizes.
 */
import type { BucketSpan, FrozenView } from "../../storage/backend.ts";
import { RECORD_OVERHEAD_BYTES } from "../../storage/blocks/record-block.ts";
import { type Bucket, buckets } from "../../storage/buckets.ts";
import { entryBatches } from "../../storage/entry-batches.ts";
import { KeyMetaReader } from "../records/key-meta.ts";
import { encodeRevision } from "../revision.ts";

export interface LiveExtent extends BucketSpan {
  readonly liveBytes: number;
  readonly entries: number;
}

/** Live bytes per extent: about two of the engine's tables. */
const EXTENT_BYTES = 2 * 1024 * 1024;
const RECORD_KEY_BYTES = encodeRevision(1, 0).length;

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

  add(bytes: number): void {
    this.#liveBytes += bytes;
    this.#entries += 1;
  }

  endExtent(lt: Uint8Array | undefined): void {
    const span = { bucket: this.#bucket, gte: this.extents.at(-1)?.lt, lt };
    this.extents.push({ ...span, liveBytes: this.#liveBytes, entries: this.#entries });
    this.#liveBytes = 0;
    this.#entries = 0;
  }
}

/**
 * Returns the extents of all buckets, in key order per bucket. The view must contain `revision`. Revisions
 * written after the view are outside all extents, so that they are not mistaken for garbage.
 */
export async function measureLiveExtents(
  view: FrozenView,
  revision: number,
): Promise<LiveExtent[]> {
  const records = new ExtentBuilder(buckets.keyValue);
  const meta = new KeyMetaReader();
  const addRecords = (page: Uint8Array): void => {
    for (meta.open(page); meta.next(); ) {
      if (records.isFull) records.endExtent(encodeRevision(meta.main, meta.sub));
      if (!meta.isTombstone) {
        records.add(RECORD_OVERHEAD_BYTES + RECORD_KEY_BYTES + meta.recordBytes);
      }
    }
  };
  const end = (): Uint8Array => encodeRevision(Math.max(revision, meta.main) + 1, 0);
  const builders = [records];
  for (const bucket of Object.values(buckets)) {
    if (bucket === buckets.keyValue) continue;
    const builder = new ExtentBuilder(bucket);
    for await (const entries of entryBatches(view.iterate(bucket, { corruptAsEmpty: true }))) {
      for (const [key, value] of entries) {
        if (builder.isFull) builder.endExtent(key);
        builder.add(key.length + value.length);
        if (bucket === buckets.keyMeta) addRecords(value);
      }
    }
    builder.endExtent(bucket === buckets.keyMeta ? end() : undefined);
    builders.push(builder);
  }
  records.endExtent(end());
  return builders.flatMap(({ extents }) => extents);
}
