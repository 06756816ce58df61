import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { ConnectionError, Http2Code } from "./error-codes.ts";
import { FrameReader, type FrameInfo } from "./frame-reader.ts";
import { encodeFrame } from "./frames.ts";

function read(chunks: readonly Uint8Array[], frameBytesMax = 100): string[] {
  const seen: string[] = [];
  const reader = new FrameReader(
    {
      onFrame({ type, flags, streamId }: FrameInfo, bytes, start, end) {
        seen.push(`${type} ${flags} ${streamId} ${bytes.toString("hex", start, end)}`);
      },
    },
    frameBytesMax,
  );
  try {
    for (const chunk of chunks) reader.push(Buffer.from(chunk));
  } catch (error) {
    assert.ok(error instanceof ConnectionError);
    seen.push(`error ${error.code}`);
  }
  return seen;
}

const frame = fc
  .tuple(fc.nat(255), fc.nat(255), fc.nat(0x7fff_ffff), fc.uint8Array({ maxLength: 100 }))
  .map(([type, flags, id, payload]) => encodeFrame(type, flags, id, payload));

function splitAt(bytes: Uint8Array, offsets: readonly number[]): Uint8Array[] {
  const ends = [...new Set(offsets.map((offset) => offset % (bytes.length + 1)))].sort(
    (a, b) => a - b,
  );
  return [0, ...ends].map((start, index) => bytes.subarray(start, ends[index] ?? bytes.length));
}

test("frames are parsed identically regardless of chunk boundaries", async () => {
  await fc.assert(
    fc.property(
      fc.array(frame, { maxLength: 6 }),
      fc.array(fc.nat(), { maxLength: 20 }),
      (frames, split) => {
        const bytes = Buffer.concat(frames);
        const expected = read([bytes]);
        assert.equal(expected.length, frames.length);
        assert.deepEqual(read(splitAt(bytes, split)), expected);
      },
    ),
    { numRuns: 300 },
  );
  const three = Buffer.concat([
    encodeFrame(0, 1, 1, Buffer.from("abc")),
    encodeFrame(4, 0, 0, Buffer.alloc(0)),
    encodeFrame(0, 0, 3, Buffer.from("defgh")),
  ]);
  const expected = read([three]);
  assert.deepEqual(read([...three].map((byte) => Uint8Array.of(byte))), expected);
  for (let split = 0; split <= three.length; split++) {
    assert.deepEqual(read([three.subarray(0, split), three.subarray(split)]), expected);
  }
});

test("random bytes are parsed identically up to the error, regardless of chunk boundaries", async () => {
  await fc.assert(
    fc.property(
      fc.uint8Array({ maxLength: 300 }),
      fc.array(fc.nat(), { maxLength: 8 }),
      (bytes, split) => {
        assert.deepEqual(read(splitAt(bytes, split)), read([bytes]));
      },
    ),
    { numRuns: 300 },
  );
});

test("the reserved bit of the stream id is ignored", () => {
  const bytes = encodeFrame(6, 0, 5, Buffer.alloc(0));
  bytes[5]! |= 0x80;
  assert.deepEqual(read([bytes]), ["6 0 5 "]);
});

test("an oversized frame is rejected as soon as its length is known", () => {
  const bytes = encodeFrame(0, 0, 1, Buffer.alloc(101));
  const rejected = [`error ${Http2Code.FRAME_SIZE_ERROR}`];
  assert.deepEqual(read([bytes.subarray(0, 9)]), rejected);
  assert.deepEqual(read([bytes.subarray(0, 4), bytes.subarray(4, 9)]), rejected);
});

test("a payload assembled from several chunks is not overwritten by later ones", () => {
  const retained: Buffer[] = [];
  const reader = new FrameReader(
    { onFrame: (_info, bytes, start, end) => retained.push(bytes.subarray(start, end)) },
    100,
  );
  for (const text of ["first", "other"]) {
    const bytes = encodeFrame(0, 0, 1, Buffer.from(text));
    reader.push(Buffer.from(bytes.subarray(0, 11)));
    reader.push(Buffer.from(bytes.subarray(11)));
  }
  assert.deepEqual(retained.map(String), ["first", "other"]);
});
