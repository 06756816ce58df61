/**
 * Checks that a torn write is recovered and a flipped bit is reported as corruption. Groups are random, with many zero
 * sectors.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { CorruptionError } from "../lib/corruption-error.ts";
import { crc32c } from "../lib/crc32c.ts";
import { Prng } from "../lib/prng.ts";
import { isZero } from "./record.ts";
import { SECTOR_BYTES } from "./segment-header.ts";
import { readSegment } from "./segment-reader.ts";
import { classifyTail } from "./tail.ts";
import { type Build, buildSegment, type BuiltSegment } from "./testing/built-segment.ts";

/** Returns data with runs of zeros, of random bytes, and of mostly zeros. */
function randomData(prng: Prng): Uint8Array {
  const chunks = Array.from({ length: 1 + prng.nextInt(4) }, () => {
    const length = prng.nextInt(prng.chance(0.3) ? 3000 : 300);
    const chunk = prng.chance(0.4) ? prng.bytes(length) : new Uint8Array(length);
    if (length > 0 && prng.chance(0.3)) chunk[prng.nextInt(length)] = prng.nextInt(256);
    return chunk;
  });
  return Buffer.concat(chunks);
}

function randomSegment(prng: Prng, build: Build): BuiltSegment {
  const groups = Array.from({ length: 1 + prng.nextInt(4) }, () =>
    Array.from({ length: 1 + prng.nextInt(4) }, () => randomData(prng)),
  );
  return buildSegment(groups, build);
}

/** Returns the number of entries read and the state of the tail, or the error. */
function read(bytes: Uint8Array): { count: number; tail: string } | CorruptionError {
  let count = 0;
  try {
    const { tail } = readSegment(bytes, { path: "log", chain: 0, last: true }, (record) => {
      count += record.kind === "entry" ? 1 : 0;
    });
    return { count, tail };
  } catch (error) {
    assert.ok(error instanceof CorruptionError, String(error));
    return error;
  }
}

for (const build of ["this", "released"] as const) {
  test(`the log opens with all earlier groups, whichever sectors a crash loses (${build} build)`, () => {
    let torn = 0;
    for (let seed = 0; seed < 1000; seed++) {
      const prng = new Prng(seed);
      const { bytes, lastGroup, end, entries, entriesBefore } = randomSegment(prng, build);
      const fraction = prng.nextFloat();
      for (let at = lastGroup; at < end; at += SECTOR_BYTES) {
        if (prng.chance(fraction)) bytes.fill(0, at, at + SECTOR_BYTES);
      }
      const found = read(bytes);
      if (found instanceof CorruptionError) assert.fail(`seed ${seed}: ${found.message}`);
      assert.ok(found.count >= entriesBefore && found.count <= entries, `seed ${seed}`);
      torn += found.tail === "torn" ? 1 : 0;
    }
    assert.ok(torn > 300, `only ${torn} torn`);
  });

  test(`a flipped bit never silently drops an entry (${build} build)`, () => {
    let lookedTorn = 0;
    for (let seed = 0; seed < 3000; seed++) {
      const prng = new Prng(seed);
      const { bytes, lastGroup, end, entries } = randomSegment(prng, build);
      const at = lastGroup + prng.nextInt(end - lastGroup);
      bytes[at]! ^= 1 << prng.nextInt(8);
      const found = read(bytes);
      if (found instanceof CorruptionError || found.count === entries) continue;
      // A sector whose only set bit was cleared looks like one that was never written.
      const sector = at - (at % SECTOR_BYTES);
      assert.ok(isZero(bytes, sector, sector + SECTOR_BYTES), `seed ${seed}: bit at ${at}`);
      lookedTorn += 1;
    }
    assert.ok(lookedTorn < 10, `${lookedTorn} sectors with one bit`);
  });
}

/** Generators of data that resembles many records, which only a checksum can rule out. */
const lookalikes: Record<string, (data: Uint8Array, at: number) => void> = {
  "pairs of numbers": (data, at) => {
    const view = new DataView(data.buffer);
    view.setUint32(at, data.length / 2);
    view.setUint32(at + 4, 8);
  },
  "headers of the released build": (data, at) => {
    if (at % 24 !== 0 || at + 24 > data.length) return;
    const view = new DataView(data.buffer);
    view.setUint32(at + 8, data.length / 2);
    // The data starts 40 bytes into the record, which starts after the header sector.
    view.setUint32(at + 12, (at + 40) % SECTOR_BYTES);
    data[at + 16] = 1;
  },
  "headers with a seal": (data, at) => {
    if (at % 24 !== 0 || at + 24 > data.length) return;
    const view = new DataView(data.buffer);
    view.setUint32(at + 8, data.length / 2);
    view.setUint32(at + 12, (at + 40) % SECTOR_BYTES);
    data.fill(1, at + 16, at + 24);
  },
};

test("the search after a torn write hashes at most a small multiple of the input size, for any content", () => {
  for (const [what, fill] of Object.entries(lookalikes)) {
    for (const size of [1 << 16, 1 << 18, 1 << 20]) {
      const data = new Uint8Array(size);
      for (let at = 0; at < size; at += 8) fill(data, at);
      const { bytes, lastGroup } = buildSegment([[data]], "released");
      bytes.fill(0, lastGroup, lastGroup + SECTOR_BYTES);
      let hashed = 0;
      const stop = { at: lastGroup, reason: "", goodEnd: lastGroup, chain: 0 };
      const tail = classifyTail(bytes, stop, (of, seed, start = 0, end = of.length) => {
        hashed += end - start;
        return crc32c(of, seed, start, end);
      });
      assert.equal(tail.kind, "torn", what);
      assert.ok(hashed < 8 * bytes.length, `${what}: ${hashed} bytes for ${bytes.length}`);
    }
  }
});
