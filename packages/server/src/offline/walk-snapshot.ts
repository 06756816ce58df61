import type { BucketEntry } from "../backup/bolt/bucket-source.ts";
import { ImageReader } from "../backup/bolt/image-reader.ts";
import { PageUsage } from "../backup/bolt/page-usage.ts";
import type { RandomAccessSource } from "../backup/random-access-source.ts";

/** Calls `visit` for every entry of every bucket of a snapshot file, in order, and validates the file's structure. */
export async function walkSnapshot(
  source: RandomAccessSource,
  visit: (bucket: string, entry: BucketEntry) => void,
): Promise<void> {
  const image = await ImageReader.open(source);
  const usage = new PageUsage(image.meta.highWater);
  for await (const bucket of image.buckets(usage)) {
    for await (const entries of image.entries(bucket, usage)) {
      for (const entry of entries) visit(bucket.name, entry);
    }
  }
  await usage.finish(image.pages);
}
