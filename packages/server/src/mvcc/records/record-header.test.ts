import assert from "node:assert/strict";
import { test } from "node:test";
import { KeyValue } from "@kvorum/proto";
import fc from "fast-check";
import type { PutMeta } from "./key-meta.ts";
import { RecordHeader } from "./record-header.ts";

const record = fc.record({
  key: fc.uint8Array({ minLength: 1, maxLength: 300 }),
  createRevision: fc.nat(Number.MAX_SAFE_INTEGER),
  modRevision: fc.nat(Number.MAX_SAFE_INTEGER),
  version: fc.nat(),
  value: fc.uint8Array({ maxLength: 300 }),
  lease: fc.constantFrom(0n, 0n, 7n, -1n),
});

/** Parses the record from the middle of a larger buffer. */
function readHeader(record: Uint8Array): (PutMeta & { key: Uint8Array }) | undefined {
  const header = new RecordHeader();
  const bytes = Buffer.concat([Buffer.alloc(5, 0x10), record, Buffer.alloc(40, 0x20)]);
  if (!header.read(bytes, 5, 5 + record.length)) return undefined;
  const { createRevision, version, lease, keyStart, keyEnd } = header;
  return { key: Uint8Array.from(bytes.subarray(keyStart, keyEnd)), createRevision, version, lease };
}

test("parsing either matches a full decode or is rejected", () => {
  let parsedCount = 0;
  fc.assert(
    fc.property(record, (fields) => {
      const header = readHeader(KeyValue.encode(KeyValue.create(fields)));
      if (header === undefined) return;
      parsedCount++;
      const { key, createRevision, version, lease } = fields;
      assert.deepEqual(header, { key, createRevision, version, lease });
    }),
  );
  assert.ok(parsedCount > 10);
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
  assert.equal(readHeader(Buffer.concat([encoded, Buffer.from([0x30, 7])])), undefined);
  assert.equal(readHeader(Buffer.concat([encoded, Buffer.from([0x30])])), undefined);
});
