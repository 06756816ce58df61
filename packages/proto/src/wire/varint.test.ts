import assert from "node:assert/strict";
import { test } from "node:test";
import { VarintReader, varintLength, writeVarint } from "./varint.ts";

test("varints round-trip below and above 2^31", () => {
  const numbers = [
    0,
    127,
    128,
    2 ** 31 - 1,
    2 ** 31,
    2 ** 35 - 1,
    2 ** 35,
    Number.MAX_SAFE_INTEGER,
  ];
  for (const number of numbers) {
    const bytes = Buffer.alloc(9);
    const end = writeVarint(bytes, 1, number);
    assert.equal(end - 1, Math.max(1, Math.ceil(number.toString(2).length / 7)));
    assert.equal(varintLength(number), end - 1);
    const reader = new VarintReader(bytes, 1);
    assert.deepEqual([reader.next(), reader.pos], [number, end]);
  }
});

test("a truncated varint can be distinguished from an overlong one", () => {
  const truncated = new VarintReader(Buffer.alloc(7, 0x80));
  assert.deepEqual([truncated.next(), truncated.pos], [-1, 8]);
  const overlong = new VarintReader(Buffer.alloc(8, 0x80));
  assert.deepEqual([overlong.next(), overlong.pos], [-1, 8]);
});
