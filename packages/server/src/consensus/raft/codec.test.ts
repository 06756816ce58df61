import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { InvariantError } from "../../base/lib/assert.ts";
import { ByteReader } from "./codec/byte-reader.ts";
import { ByteWriter } from "./codec/byte-writer.ts";
import {
  readEntry,
  readSnapshotMetadata,
  writeEntry,
  writeSnapshotMetadata,
} from "./codec/state-codec.ts";
import { CodecError } from "./errors.ts";
import {
  decode,
  decodeConfChange,
  decodeConfState,
  decodeMessage,
  encode,
  encodeConfChange,
  encodeConfState,
  encodeMessage,
} from "./codec.ts";
import { createMessage, LOCAL_APPEND_THREAD } from "./messages.ts";
import {
  confChanges,
  confStates,
  entries,
  peerMessages,
  snapshotMetadata,
} from "./testing/arbitraries.ts";

/** Returns a plain copy that compares equal for equal contents, regardless of the byte array or object type. */
function canonicalize(value: unknown): unknown {
  if (value instanceof Uint8Array) return [...value];
  if (Array.isArray(value)) return value.map(canonicalize);
  if (typeof value === "object" && value !== null) {
    return Object.fromEntries(
      Object.entries(value).map(([key, part]) => [key, canonicalize(part)]),
    );
  }
  return value;
}

function testRoundTrip<T>(
  name: string,
  values: fc.Arbitrary<T>,
  encode: (value: T) => Uint8Array,
  decode: (bytes: Uint8Array) => T,
): void {
  test(`${name} round-trips through encoding`, async () => {
    await fc.assert(
      fc.property(values, (value) => {
        assert.deepEqual(canonicalize(decode(encode(value))), canonicalize(value));
      }),
    );
  });

  test(`${name} that is truncated or has trailing bytes is rejected`, async () => {
    await fc.assert(
      fc.property(values, fc.nat(), (value, offset) => {
        const bytes = encode(value);
        assert.throws(() => decode(bytes.subarray(0, offset % bytes.length)), CodecError);
        assert.throws(() => decode(Buffer.concat([bytes, Buffer.of(0)])), CodecError);
      }),
    );
  });

  test(`decoding random bytes as ${name} yields a value or a CodecError`, async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 64 }), (input) => {
        try {
          decode(input);
        } catch (error) {
          assert.ok(error instanceof CodecError, String(error));
        }
      }),
      { numRuns: 1000 },
    );
  });

  test(`${name} with one byte flipped yields a value or a CodecError`, async () => {
    await fc.assert(
      fc.property(values, fc.nat(), fc.integer({ min: 1, max: 255 }), (value, offset, mask) => {
        const bytes = Buffer.from(encode(value));
        bytes[offset % bytes.length]! ^= mask;
        try {
          decode(bytes);
        } catch (error) {
          assert.ok(error instanceof CodecError, String(error));
        }
      }),
    );
  });
}

testRoundTrip(
  "an entry",
  entries,
  (entry) => encode(writeEntry, entry),
  (bytes) => decode(readEntry, bytes),
);
testRoundTrip("a ConfState", confStates, encodeConfState, decodeConfState);
testRoundTrip(
  "snapshot metadata",
  snapshotMetadata,
  (metadata) => encode(writeSnapshotMetadata, metadata),
  (bytes) => decode(readSnapshotMetadata, bytes),
);
testRoundTrip("a message", peerMessages, encodeMessage, decodeMessage);

test("a membership change round-trips through an entry", async () => {
  await fc.assert(
    fc.property(confChanges, (change) => {
      const { type, data } = encodeConfChange(change);
      const decoded = decodeConfChange({ term: 1, index: 1, type, data });
      assert.deepEqual(canonicalize(decoded), canonicalize(change));
    }),
  );
});

test("the change that leaves a joint configuration encodes to zero bytes", () => {
  const change = {
    transition: "ConfChangeTransitionAuto" as const,
    changes: [],
    context: new Uint8Array(0),
  };
  assert.equal(encodeConfChange(change).data.length, 0);
});

test("varints hold every safe integer", async () => {
  const edges = [0, 1, 127, 128, 2 ** 31 - 1, 2 ** 31, 2 ** 32, Number.MAX_SAFE_INTEGER];
  await fc.assert(
    fc.property(fc.oneof(fc.maxSafeNat(), fc.constantFrom(...edges)), (value) => {
      const writer = new ByteWriter(1);
      writer.varint(value);
      assert.equal(new ByteReader(writer.bytes()).varint(), value);
    }),
  );
});

test("an unsafe or unterminated varint is rejected", () => {
  const tooLarge = Buffer.from("ffffffffffffff7f", "hex");
  assert.throws(() => new ByteReader(tooLarge).varint(), CodecError);
  assert.throws(() => new ByteReader(Buffer.alloc(16, 0xff)).varint(), CodecError);
});

test("an item count that exceeds the remaining bytes is rejected before allocation", () => {
  const writer = new ByteWriter();
  writer.varint(Number.MAX_SAFE_INTEGER);
  assert.throws(() => decodeConfState(writer.bytes()), CodecError);
});

test("entry data is a view of the encoded bytes", () => {
  const bytes = encode(writeEntry, {
    term: 1,
    index: 2,
    type: "EntryNormal",
    data: Buffer.from("abc"),
  });
  const { data } = decode(readEntry, bytes);
  assert.equal(data.buffer, bytes.buffer);
  assert.equal(data.length, 3);
});

test("local messages have no encoding", () => {
  const local = createMessage("MsgHup", 2n);
  assert.throws(() => encodeMessage(local), InvariantError);
  const toDisk = createMessage("MsgApp", LOCAL_APPEND_THREAD);
  assert.throws(() => encodeMessage(toDisk), InvariantError);
});

test("a peer cannot impersonate the local storage", () => {
  const message = createMessage("MsgAppResp", 1n);
  message.from = 2n;
  const bytes = Buffer.from(encodeMessage(message));
  bytes.writeBigUInt64LE(LOCAL_APPEND_THREAD, 2 + 8);
  assert.throws(() => decodeMessage(bytes), CodecError);
});
