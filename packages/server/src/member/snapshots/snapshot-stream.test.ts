import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { CorruptionError } from "../../base/lib/corruption-error.ts";
import { EntrySlice } from "../../base/lib/entry-slice.ts";
import { encodePutMeta } from "../../store/mvcc/records/key-meta.ts";
import { encodeRevision } from "../../store/mvcc/revision.ts";
import type { BucketIterator, FrozenView, RecordScanner } from "../../store/storage/backend.ts";
import { type Bucket, buckets, legacyKeyValue } from "../../store/storage/buckets.ts";
import type { EngineEntry } from "../../store/storage/engine.ts";
import { encodeSnapshot, SnapshotReader } from "./snapshot-stream.ts";

type Content = ReadonlyMap<Bucket, readonly EngineEntry[]>;

function createView(content: Content): FrozenView {
  const iterate = (bucket: Bucket): BucketIterator => {
    const remaining = [...(content.get(bucket) ?? [])];
    return {
      next: (count: number) => Promise.resolve(remaining.splice(0, count)),
      close: () => Promise.resolve(),
    } as BucketIterator;
  };
  const stored = (content.get(buckets.keyValue) ?? []).map(([key, value]) =>
    EntrySlice.of(key, value),
  );
  const scanRecords = (): RecordScanner => ({
    read: () => Promise.resolve(stored.length > 0),
    take: () => stored.shift(),
    hasCorrupt: false,
    close: () => Promise.resolve(),
  });
  return { get: () => undefined, iterate, scanRecords } as unknown as FrozenView;
}

async function encode(content: Content): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of encodeSnapshot(createView(content), () => assert.fail())) {
    chunks.push(Buffer.from(chunk));
  }
  return Buffer.concat(chunks);
}

/** Decodes the stream in chunks of this size, and returns the records as text. */
function decode(stream: Buffer, chunkBytes: number): string[] {
  const records: string[] = [];
  const reader = new SnapshotReader((bucket, key, value) => {
    records.push(
      `${bucket} ${Buffer.from(key).toString("hex")} ${Buffer.from(value).toString("hex")}`,
    );
  });
  for (let offset = 0; offset < stream.length; offset += chunkBytes) {
    const chunk = Buffer.from(stream.subarray(offset, offset + chunkBytes));
    reader.push(chunk);
    // The transport reuses the memory of a chunk.
    chunk.fill(0xff);
  }
  reader.finish();
  return records;
}

const field = fc.uint8Array({ maxLength: 20 });
const records = fc.array(fc.tuple(field, field), { maxLength: 600 });
const contents = fc.tuple(records, records).map(
  ([first, second]): Content =>
    new Map([
      [buckets.lease, first],
      [buckets.alarm, second],
    ]),
);

test("a stream decodes to the same records for any chunk size", async () => {
  await fc.assert(
    fc.property(contents, fc.integer({ min: 1, max: 5_000 }), async (content, chunkBytes) => {
      const expected = [...content].flatMap(([bucket, entries]) =>
        entries.map(([key, value]) => {
          return `${bucket} ${Buffer.from(key).toString("hex")} ${Buffer.from(value).toString("hex")}`;
        }),
      );
      assert.deepEqual(decode(await encode(content), chunkBytes), expected);
    }),
    { numRuns: 20 },
  );
});

const largeSize = fc.integer({ min: 100_000, max: 900_000 });
const longRecords = fc.array(
  fc.tuple(fc.integer({ min: 0, max: 20 }), fc.oneof(fc.integer({ min: 0, max: 20 }), largeSize)),
  { minLength: 1, maxLength: 6 },
);

test("records longer than a chunk are split and reassembled", async () => {
  await fc.assert(
    fc.property(longRecords, fc.integer({ min: 3, max: 400_000 }), async (lengths, chunkBytes) => {
      const entries = lengths.map(([keyBytes, valueBytes], i): EngineEntry => {
        return [Buffer.alloc(keyBytes, i), Buffer.alloc(valueBytes, i + 1)];
      });
      const stream = await encode(new Map([[buckets.lease, entries]]));
      const read: EngineEntry[] = [];
      const reader = new SnapshotReader((_bucket, key, value) => read.push([key, value]));
      for (let offset = 0; offset < stream.length; offset += chunkBytes) {
        reader.push(Buffer.from(stream.subarray(offset, offset + chunkBytes)));
      }
      reader.finish();
      assert.equal(read.length, entries.length);
      for (const [i, [key, value]] of entries.entries()) {
        assert.ok(read[i]![0].every((byte) => byte === i) && read[i]![0].length === key.length);
        assert.equal(Buffer.compare(read[i]![1], value), 0);
      }
    }),
    { numRuns: 15 },
  );
});

test("chunks have a fixed size and share memory, and records within one chunk are not copied", async () => {
  const entries = Array.from({ length: 50 }, (_none, i): EngineEntry => {
    return [Buffer.from(`key ${i}`), Buffer.alloc(20_000, i)];
  });
  const chunks: { readonly memory: ArrayBufferLike; readonly bytes: number }[] = [];
  for await (const { buffer, length } of encodeSnapshot(
    createView(new Map([[buckets.lease, entries]])),
    () => assert.fail(),
  )) {
    chunks.push({ memory: buffer, bytes: length });
  }
  const full = chunks.slice(0, -2);
  assert.ok(full.length > 2);
  assert.equal(new Set(chunks.slice(0, -1).map(({ memory }) => memory)).size, 1);
  assert.equal(new Set(full.map(({ bytes }) => bytes)).size, 1);
  const stream = await encode(new Map([[buckets.lease, entries]]));
  const reader = new SnapshotReader((_bucket, key, value) => {
    assert.equal(key.buffer, stream.buffer);
    assert.equal(value.buffer, stream.buffer);
  });
  reader.push(stream);
  reader.finish();
});

test("a stream that is truncated or modified anywhere is rejected", async () => {
  const key = Buffer.from("key");
  const stream = await encode(new Map([[buckets.lease, [[key, Buffer.from("value")]]]]));
  for (let length = 0; length < stream.length; length++) {
    assert.throws(() => decode(stream.subarray(0, length), 7), CorruptionError);
  }
  for (let offset = 0; offset < stream.length; offset++) {
    const altered = Buffer.from(stream);
    altered[offset]! ^= 4;
    assert.throws(() => decode(altered, 7), CorruptionError, `byte ${offset}`);
  }
  assert.throws(() => decode(Buffer.concat([stream, Buffer.alloc(1)]), 100), CorruptionError);
  const internal = await encode(new Map([[buckets.lease, [[key, key]]]]));
  internal[0] = buckets.backend;
  assert.throws(() => decode(internal, 100), /unknown bucket/);
});

test("the backend's internal records are neither sent nor accepted", async () => {
  const entry: EngineEntry = [Buffer.from("k"), Buffer.from("v")];
  const all = new Map(Object.values(buckets).map((bucket) => [bucket, [entry]]));
  const put = { createRevision: 2, version: 1, lease: 0n };
  const meta = encodePutMeta({ main: 2, sub: 0 }, put, 1, Buffer.from("k"));
  all.set(buckets.keyMeta, [[encodeRevision(2, 0), Buffer.from(meta)]]);
  all.set(buckets.keyValue, [[encodeRevision(2, 0), Buffer.from("v")]]);
  const records = decode(await encode(all), 1000);
  const internal = [buckets.backend, buckets.keyValueBlocks, buckets.blobIndex];
  const sent = records.map((record) => Number(record.split(" ")[0]));
  const others = Object.values(buckets).filter(
    (bucket) => !internal.some((item) => item === bucket),
  );
  assert.deepEqual(sent, others);
  const stream = await encode(new Map([[buckets.lease, [entry]]]));
  // Bucket 3 is retired. Records in it would leave keys without values.
  for (const bucket of [...internal, legacyKeyValue, 200]) {
    const forged = Buffer.from(stream);
    forged[0] = bucket;
    assert.throws(() => decode(forged, 1000), { message: new RegExp(`unknown bucket ${bucket}`) });
  }
});
