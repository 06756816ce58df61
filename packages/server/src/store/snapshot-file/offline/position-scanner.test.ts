import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { gunzipSync } from "node:zlib";
import * as fc from "fast-check";
import { encodeRevision } from "../../mvcc/revision.ts";
import { memoryBucket } from "../bolt/bucket-source.ts";
import { buildImage, readImage } from "../testing/images.ts";
import { PositionScanner } from "./position-scanner.ts";

function scan(image: Buffer, chunkBytes = 32_768) {
  const scanner = new PositionScanner();
  for (let at = 0; at < image.length; at += chunkBytes)
    scanner.add(image.subarray(at, at + chunkBytes));
  return scanner.finish();
}

function build(
  lengths: readonly number[],
  compacted: number,
  ids: readonly string[],
  pageSize: number,
) {
  return buildImage(
    [
      memoryBucket(
        "key",
        lengths.map((length, i) => ({
          key: encodeRevision(i + 2, 0),
          value: Buffer.alloc(length),
        })),
      ),
      memoryBucket(
        "members",
        ids.map((id) => ({ key: Buffer.from(id), value: Buffer.alloc(900) })),
      ),
      memoryBucket("meta", [
        { key: Buffer.from("consistent_index"), value: Buffer.of(0, 0, 0, 0, 0, 0, 1, 0) },
        { key: Buffer.from("finishedCompactRev"), value: encodeRevision(compacted, 0) },
      ]),
    ],
    pageSize,
  );
}

test("the position is found for any layout and chunk size, and free pages are ignored", () =>
  fc.assert(
    fc.property(
      fc.array(fc.oneof(fc.nat(200), fc.nat(20_000)), { maxLength: 80, size: "max" }),
      fc.nat(100),
      fc.subarray(["1a", "2b", "3c", "4d", "5e", "6f"]),
      fc.constantFrom(1024, 4096, 16_384),
      fc.integer({ min: 1024, max: 40_000 }),
      async (lengths, compactRevision, memberIds, pageSize, chunkBytes) => {
        const image = await build(lengths, compactRevision, memberIds, pageSize);
        const newer = await build([...lengths, ...Array<number>(30).fill(4000)], 500, [], pageSize);
        const revision = Math.max(lengths.length + 1, compactRevision);
        assert.deepEqual(scan(Buffer.concat([image, newer.subarray(image.length)]), chunkBytes), {
          revision,
          compactRevision,
          index: 256,
          term: undefined,
          memberIds,
        });
        assert.equal(scan(image.subarray(0, -pageSize)), undefined);
      },
    ),
    { numRuns: 30 },
  ));

test("the position of etcd's file is the one that the reader finds", async () => {
  const image = gunzipSync(readFileSync(join(import.meta.dirname, "../testdata/etcd-3.7.1.db.gz")));
  const buckets = new Map(await readImage(image));
  const index = new Map(buckets.get("meta")).get(Buffer.from("consistent_index").toString("hex"));
  const lastKey = buckets.get("key")!.at(-1)![0];
  const position = scan(image);
  assert.deepEqual(
    [position?.revision, position?.index],
    [Number(`0x${lastKey.slice(0, 16)}`), Number(`0x${index}`)],
  );
});
