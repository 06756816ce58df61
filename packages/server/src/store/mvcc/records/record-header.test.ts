import assert from "node:assert/strict";
import { test } from "node:test";
import { KeyValue } from "@kvorum/proto";
import * as fc from "fast-check";
import type { PutMeta } from "./key-meta.ts";
import { RecordHeader } from "./record-header.ts";

const record = fc.record({
  key: fc.uint8Array({ minLength: 1, maxLength: 300 }),
  createRevision: fc.nat(Number.MAX_SAFE_INTEGER),
  modRevision: fc.nat(Number.MAX_SAFE_INTEGER),
  version: fc.nat(),
  value: fc.uint8Array({ maxLength: 300 }),
  lease: fc.oneof(fc.constantFrom(0n, 0n, 7n, -1n), fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n)),
});

/** Parses the record from the middle of a larger buffer. */
function readHeader(record: Uint8Array): (PutMeta & { key: Uint8Array }) | undefined {
  const header = new RecordHeader();
  const bytes = Buffer.concat([Buffer.alloc(5, 0x10), record, Buffer.alloc(40, 0x20)]);
  if (!header.read(bytes, 5, 5 + record.length)) return undefined;
  const { createRevision, version, lease, keyStart, keyEnd } = header;
  return { key: Uint8Array.from(bytes.subarray(keyStart, keyEnd)), createRevision, version, lease };
}

test("a record in etcd's encoding is parsed, with or without a lease", async () => {
  await fc.assert(
    fc.property(record, (fields) => {
      const header = readHeader(KeyValue.encode(KeyValue.create(fields)));
      const { key, createRevision, version, lease } = fields;
      assert.deepEqual(header, { key, createRevision, version, lease });
    }),
  );
});

test("truncated records and fields out of etcd's order are rejected", () => {
  const encoded = KeyValue.encode(
    KeyValue.create({ key: Buffer.from("k"), createRevision: 2, modRevision: 300, version: 1 }),
  );
  assert.ok(readHeader(encoded) !== undefined);
  for (let length = 0; length < encoded.length; length++) {
    const header = readHeader(encoded.subarray(0, length));
    if (header !== undefined) KeyValue.decode(encoded.subarray(0, length));
  }
  assert.equal(readHeader(Buffer.concat([encoded, encoded])), undefined);
  for (const tail of ["30072a00", "3807", "3087", `30${"ff".repeat(9)}02`]) {
    assert.equal(readHeader(Buffer.concat([encoded, Buffer.from(tail, "hex")])), undefined, tail);
  }
  assert.equal(readHeader(Buffer.concat([encoded, Buffer.from([0x30])])), undefined);
});
