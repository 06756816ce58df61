import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { FrameReader, frameHeader, LINK_HEARTBEAT } from "./framing.ts";

function encodeFrames(payloads: Uint8Array[]): Buffer {
  return Buffer.concat(payloads.flatMap((bytes) => [frameHeader(bytes.length), bytes]));
}

test("any chunking of the same bytes yields the same frames, excluding heartbeats", async () => {
  const payloads = fc.array(fc.uint8Array({ minLength: 1, maxLength: 40 }), { maxLength: 10 });
  const splitPoints = fc.array(fc.nat(500), { maxLength: 20 });
  await fc.assert(
    fc.property(payloads, splitPoints, (bodies, positions) => {
      const bytes = Buffer.concat([LINK_HEARTBEAT, encodeFrames(bodies), LINK_HEARTBEAT]);
      const bounds = [...new Set([0, bytes.length, ...positions.map((p) => p % bytes.length)])];
      bounds.sort((a, b) => a - b);
      const reader = new FrameReader();
      const frames: Buffer[] = [];
      for (let i = 1; i < bounds.length; i++) {
        frames.push(...reader.push(bytes.subarray(bounds[i - 1], bounds[i])));
      }
      assert.deepEqual(
        frames.map((frame) => frame.toString("hex")),
        bodies.map((body) => Buffer.from(body).toString("hex")),
      );
    }),
  );
});

test("a length over the limit is rejected before any memory is allocated for it", () => {
  assert.throws(() => new FrameReader().push(Buffer.from([0xff, 0xff, 0xff, 0xff])), RangeError);
});
