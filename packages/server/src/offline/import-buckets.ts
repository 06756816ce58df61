import { ImageReader } from "../backup/bolt/image-reader.ts";
import { PageUsage } from "../backup/bolt/page-usage.ts";
import type { RandomAccessSource } from "../backup/random-access-source.ts";
import type { BucketImport } from "./store-import.ts";

/**
 * Passes every entry of a snapshot file to the import, in one pass that also validates the file's structure.
 * Throws `CorruptionError` and the import's errors.
 */
export async function importBuckets(source: RandomAccessSource, to: BucketImport): Promise<void> {
  const image = await ImageReader.open(source);
  const use = new PageUsage(image.meta.highWater);
  for await (const bucket of image.buckets(use)) {
    for await (const entries of image.entries(bucket, use)) {
      await to.write(bucket.name, entries);
    }
  }
  await use.finish(image.pages);
}
