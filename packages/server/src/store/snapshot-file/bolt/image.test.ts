import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { EntrySlice } from "../../../base/lib/entry-slice.ts";
import {
  bytesSource,
  anyBuckets,
  buildImage,
  numberedBucket,
  toHexEntries,
  readImage,
} from "../testing/images.ts";
import { type BucketSource, memoryBucket } from "./bucket-source.ts";
import { ImageReader } from "./image-reader.ts";
import { planImage, writeImage } from "./image-writer.ts";
import { PageSlabs } from "./page-slabs.ts";

test("arbitrary buckets round-trip through an image", async () => {
  await fc.assert(
    fc.property(anyBuckets, fc.constantFrom(1024, 4096, 16_384), async (buckets, pageSize) => {
      const sources = [...buckets].map(([name, entries]) => memoryBucket(name, entries));
      const image = await buildImage(sources, pageSize);
      const expected = [...buckets].map(([name, entries]) => [name, toHexEntries(entries)]);
      assert.deepEqual(await readImage(image), expected);
    }),
    { numRuns: 20 },
  );
});

const shapes = [
  { what: "no bucket", buckets: [] },
  { what: "an empty bucket", buckets: [memoryBucket("alarm", [])] },
  { what: "one key", buckets: [numberedBucket("key", 1, { key: 17, value: 10 })] },
  {
    what: "a value of many pages",
    buckets: [numberedBucket("key", 3, { key: 17, value: 99_999 })],
  },
  { what: "a value that fills a page", buckets: [numberedBucket("k", 5, { key: 4, value: 4060 })] },
  { what: "three levels", buckets: [numberedBucket("key", 9_000, { key: 60, value: 300 })] },
  { what: "keys larger than a page", buckets: [numberedBucket("k", 40, { key: 5000, value: 1 })] },
  { what: "the largest keys", buckets: [numberedBucket("k", 3, { key: 32_768, value: 0 })] },
];

for (const { what, buckets } of shapes) {
  test(`the plan predicts the size and root of an image with ${what}`, async () => {
    const plan = await planImage(buckets);
    const image = await buildImage(buckets);
    assert.equal(image.length, plan.bytes);
    const reader = await ImageReader.open(bytesSource("image", image));
    assert.deepEqual(
      { root: reader.meta.root, highWater: reader.meta.highWater, bytes: reader.bytes },
      { root: plan.root, highWater: plan.highWater, bytes: image.length },
    );
    const read = await readImage(image);
    assert.deepEqual(
      read.map(([name, entries]) => [name, entries.length]),
      await Promise.all(buckets.map(async (bucket) => [bucket.name, await countEntries(bucket)])),
    );
  });
}

test("small sequential entries fill their pages completely", async () => {
  const image = await buildImage([numberedBucket("key", 20_000, { key: 17, value: 280 })]);
  const payload = 20_000 * (16 + 17 + 280);
  assert.ok(image.length < payload * 1.03, `${image.length} bytes for ${payload}`);
});

test("the stream fails if the buckets change between the two passes", async () => {
  const planned = [numberedBucket("key", 100, { key: 17, value: 100 })];
  const plan = await planImage(planned);
  for (const count of [50, 200]) {
    const written = [numberedBucket("key", count, { key: 17, value: 100 })];
    await assert.rejects(async () => {
      for await (const _page of writeImage(written, plan, new PageSlabs()));
    }, /pages|grown/);
  }
});

test("out-of-order keys are rejected", async () => {
  const bucket = numberedBucket("key", 2, { key: 17, value: 1 });
  const backwards: BucketSource = {
    ...bucket,
    async *entries() {
      for await (const batch of bucket.entries()) {
        yield batch.toReversed();
      }
    },
  };
  await assert.rejects(buildImage([backwards]), /out of order/);
});

test("the source is read lazily, one batch at a time, while the image is written", async () => {
  let pulled = 0;
  const batches: BucketSource = {
    name: "key",
    async *lengths() {
      for (let batch = 0; batch < 100; batch++) {
        yield [4, 4000];
      }
    },
    async *entries() {
      for (let batch = 0; batch < 100; batch++) {
        pulled++;
        const key = Buffer.alloc(4);
        key.writeUInt32BE(batch);
        yield [{ key, value: Buffer.alloc(4000) }];
      }
    },
  };
  const pages = writeImage([batches], await planImage([batches]), new PageSlabs());
  await pages.next();
  assert.ok(pulled < 40, `${pulled} batches of a page each were pulled for 32 pages`);
  await pages.return(undefined);
});

test("a source may overwrite each batch once the next is requested", async () => {
  const sizes = fc.array(fc.oneof(fc.nat(50), fc.nat(9000)), { maxLength: 4 });
  await fc.assert(
    fc.property(fc.array(sizes, { maxLength: 40, size: "max" }), async (batchSizes) => {
      let key = 0;
      const batches = batchSizes.map((batch) =>
        batch.map((bytes) => EntrySlice.of(Uint8Array.of(++key), Buffer.alloc(bytes, `${key} `))),
      );
      const stable = memoryBucket("key", batches.flat());
      const expected = await buildImage([stable]);
      async function* entries() {
        for (const batch of batches) {
          yield batch;
          for (const { bytes } of batch) bytes.fill(0xff);
        }
      }
      assert.ok(expected.equals(await buildImage([{ ...stable, entries }])));
    }),
    { numRuns: 30 },
  );
});

test("the memory of a page that is larger than a slab is reused for a page of another size", () => {
  const slabs = new PageSlabs(4096);
  const first = slabs.allocate(3 * 4096);
  slabs.allocate(4096);
  const [chunk] = slabs.takeFull();
  assert.equal(chunk?.length, first.length);
  slabs.release(chunk);
  assert.ok(slabs.allocate(2 * 4096).buffer === first.buffer);
});

async function countEntries(bucket: BucketSource): Promise<number> {
  let count = 0;
  for await (const batch of bucket.entries()) {
    count += batch.length;
  }
  return count;
}
